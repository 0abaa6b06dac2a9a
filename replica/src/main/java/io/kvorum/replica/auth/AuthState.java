package io.kvorum.replica.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.auth.Role;
import io.kvorum.proto.auth.User;
import io.kvorum.replica.auth.RequiredAccess.AccessType;
import io.kvorum.replica.auth.RequiredAccess.KeyAccess;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.IncompatibleVersionException;
import io.kvorum.replica.command.KeySpans;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.proto.storage.AuthStatus;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/// An immutable snapshot of the auth store: users, roles, permissions, and whether auth is enabled.
///
/// All requests are authorized by [#authorize], which uses each user's permissions, precomputed
/// across all of the user's roles.
///
/// Storage layout (spec/mvcc.md §2):
///
/// ```
/// s          AuthStatus; absent in a new cluster
/// u ‖ name   authpb.User
/// r ‖ name   authpb.Role
/// ```
public final class AuthState {
  /// The name of the superuser and of its role.
  public static final String ROOT = "root";

  private static final int FORMAT_VERSION = 1;
  private static final int ENTRY_BYTES = 256;
  private static final int ELEMENT_BYTES = 96;
  private static final AuthStatus INITIAL_STATUS =
      AuthStatus.newBuilder().setVersion(FORMAT_VERSION).setRevision(1).build();
  private static final ByteString STATUS_KEY = ByteString.copyFromUtf8("s");
  private static final ByteString USER_PREFIX = ByteString.copyFromUtf8("u");
  private static final ByteString ROLE_PREFIX = ByteString.copyFromUtf8("r");

  /// Orders names by their UTF-8 bytes. Java's natural string order differs for some rare
  /// characters.
  public static final Comparator<String> BY_NAME =
      (a, b) -> {
        int i = 0;
        while (i < a.length() && i < b.length() && a.charAt(i) == b.charAt(i)) {
          i++;
        }
        return i < a.length() && i < b.length()
            ? Integer.compare(a.codePointAt(i), b.codePointAt(i))
            : Integer.compare(a.length(), b.length());
      };

  private final AuthStatus status;
  private final NavigableMap<String, Account> accounts;
  private final NavigableMap<String, Role> roles;

  /// A user with the merged permissions of all granted roles.
  private record Account(User user, boolean isRoot, KeySpans readable, KeySpans writable) {
    boolean hasPermission(AccessType accessType, ByteString key) {
      return (accessType == AccessType.READ ? readable : writable).contains(key);
    }
  }

  private static final Account NO_PERMISSIONS =
      new Account(User.getDefaultInstance(), false, new KeySpans(), new KeySpans());

  /// Provides access to the keys attached to a lease, in the state that the request runs against.
  @FunctionalInterface
  public interface LeasedKeys {
    /// Returns whether `condition` holds for every key attached to the lease.
    boolean allMatch(LeaseId lease, Predicate<ByteString> condition);
  }

  private AuthState(
      AuthStatus status, NavigableMap<String, Account> accounts, NavigableMap<String, Role> roles) {
    this.status = status;
    this.accounts = accounts;
    this.roles = roles;
  }

  /// Decodes the store's auth records. All store readers use this function
  /// ([io.kvorum.mvcc.ReadTxn#auth]).
  public static AuthState of(NavigableMap<ByteString, ByteString> records) {
    ByteString stored = records.get(STATUS_KEY);
    AuthStatus status = stored == null ? INITIAL_STATUS : parse(stored, AuthStatus.parser());
    if (status.getVersion() != FORMAT_VERSION) {
      throw new IncompatibleVersionException(
          "unsupported auth status format version: " + status.getVersion());
    }
    NavigableMap<String, Role> roles = new TreeMap<>(BY_NAME);
    records.forEach((key, bytes) -> {
      if (key.startsWith(ROLE_PREFIX)) {
        roles.put(key.substring(1).toStringUtf8(), parse(bytes, Role.parser()));
      }
    });
    NavigableMap<String, Account> accounts = new TreeMap<>(BY_NAME);
    records.forEach((key, bytes) -> {
      if (key.startsWith(USER_PREFIX)) {
        User user = parse(bytes, User.parser());
        accounts.put(key.substring(1).toStringUtf8(), buildAccount(user, roles));
      }
    });
    return new AuthState(status, accounts, roles);
  }

  /// Returns the number of permissions, counted once for each user who has them. The cost of [#of]
  /// grows with it, and it can be quadratic in the size of the records.
  public static long countGrants(NavigableMap<ByteString, ByteString> records) {
    NavigableMap<String, Integer> permissions = new TreeMap<>(BY_NAME);
    records.forEach((key, bytes) -> {
      if (key.startsWith(ROLE_PREFIX)) {
        permissions.put(
            key.substring(1).toStringUtf8(), parse(bytes, Role.parser()).getKeyPermissionCount());
      }
    });
    return records.entrySet().stream()
        .filter(record -> record.getKey().startsWith(USER_PREFIX))
        .flatMap(record -> parse(record.getValue(), User.parser()).getRolesList().stream())
        .mapToLong(role -> permissions.getOrDefault(role, 0))
        .sum();
  }

  private static <T> T parse(ByteString bytes, Parser<T> parser) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new InvariantViolationException("corrupt user or role record", e);
    }
  }

  private static Account buildAccount(User user, NavigableMap<String, Role> roles) {
    KeySpans readable = new KeySpans();
    KeySpans writable = new KeySpans();
    for (String name : user.getRolesList()) {
      Role role = roles.getOrDefault(name, Role.getDefaultInstance());
      for (Permission permission : role.getKeyPermissionList()) {
        switch (permission.getPermType()) {
          case READ -> readable.add(permission.getKey(), permission.getRangeEnd());
          case WRITE -> writable.add(permission.getKey(), permission.getRangeEnd());
          case READWRITE -> {
            readable.add(permission.getKey(), permission.getRangeEnd());
            writable.add(permission.getKey(), permission.getRangeEnd());
          }
          case UNRECOGNIZED -> {}
        }
      }
    }
    return new Account(user, user.getRolesList().contains(ROOT), readable, writable);
  }

  /// Returns whether auth is enabled.
  public boolean isEnabled() {
    return status.getEnabled();
  }

  /// Returns the auth revision, which increases with every change to users or roles.
  public long revision() {
    return status.getRevision();
  }

  public Optional<User> user(String name) {
    return Optional.ofNullable(accounts.get(name)).map(Account::user);
  }

  public Optional<Role> role(String name) {
    return Optional.ofNullable(roles.get(name));
  }

  /// Returns all users, sorted by name.
  public List<User> users() {
    return accounts.values().stream().map(Account::user).toList();
  }

  /// Returns all roles, sorted by name.
  public List<Role> roles() {
    return List.copyOf(roles.values());
  }

  /// Estimates the heap size of all users and roles. The result depends only on their content, so
  /// it is the same on every member.
  long heapBytes() {
    long bytes = 0;
    for (Role role : roles.values()) {
      bytes += heapBytes(role, role.getKeyPermissionCount());
    }
    for (Account account : accounts.values()) {
      int spans = account.readable().spanCount() + account.writable().spanCount();
      bytes += heapBytes(account.user(), account.user().getRolesCount() + spans);
    }
    return bytes;
  }

  /// A name is held as bytes and as a string, which can take two bytes per character.
  private static long heapBytes(MessageLite userOrRole, int elements) {
    return ENTRY_BYTES + 3L * userOrRole.getSerializedSize() + (long) ELEMENT_BYTES * elements;
  }

  /// Authorizes a request. Returns the reason if it is denied, or empty if it is allowed.
  public Optional<AuthError> authorize(
      Principal principal, RequiredAccess access, LeasedKeys leasedKeys) {
    if (!isEnabled() || principal instanceof Principal.ProposingMember) {
      return Optional.empty();
    }
    return switch (access) {
      case RequiredAccess.None() -> Optional.empty();
      case RequiredAccess.AnyUser() ->
          principal instanceof Principal.User
              ? Optional.empty()
              : Optional.of(AuthError.USER_EMPTY);
      case RequiredAccess.Root() -> checkRoot(principal);
      case RequiredAccess.MembersOnly() -> Optional.of(AuthError.PERMISSION_DENIED);
      case RequiredAccess.ReadUser(var target) ->
          userName(principal).equals(target) ? Optional.empty() : checkRoot(principal);
      case RequiredAccess.ReadRole(var target) ->
          user(userName(principal)).filter(user -> user.getRolesList().contains(target)).isPresent()
              ? Optional.empty()
              : checkRoot(principal);
      case RequiredAccess.Keys(var accesses) -> checkPermissions(principal, accesses, leasedKeys);
      case RequiredAccess.Leases(var accessType, var leases) ->
          checkPermissions(principal, accessType, leases, leasedKeys);
    };
  }

  /// Returns the principal's name, which is empty for anonymous clients and for some certificates.
  private static String userName(Principal principal) {
    return principal instanceof Principal.User(var name, var authRevision) ? name : "";
  }

  private Optional<AuthError> checkRoot(Principal principal) {
    String name = userName(principal);
    if (name.isEmpty()) {
      return Optional.of(AuthError.USER_EMPTY);
    }
    Account account = accounts.get(name);
    if (account == null) {
      return Optional.of(AuthError.USER_NOT_FOUND);
    }
    return account.isRoot() ? Optional.empty() : Optional.of(AuthError.PERMISSION_DENIED);
  }

  private Optional<AuthError> checkPermissions(
      Principal principal, List<KeyAccess> accesses, LeasedKeys leasedKeys) {
    if (!(principal instanceof Principal.User(var name, var authRevision))) {
      return accesses.isEmpty() ? Optional.empty() : Optional.of(AuthError.USER_EMPTY);
    }
    if (authRevision < revision()) {
      return Optional.of(AuthError.OLD_REVISION);
    }
    Account account = getAccount(name);
    return account.isRoot() || allowsAll(account, accesses, leasedKeys)
        ? Optional.empty()
        : Optional.of(AuthError.PERMISSION_DENIED);
  }

  /// Returns a user's permissions. An unknown name comes from a certificate or from a deleted
  /// user's token.
  private Account getAccount(String name) {
    return accounts.getOrDefault(name, NO_PERMISSIONS);
  }

  /// As in etcd, the auth revision is only checked if the leases have keys, and never for root.
  private Optional<AuthError> checkPermissions(
      Principal principal, AccessType accessType, List<LeaseId> leases, LeasedKeys leasedKeys) {
    if (!(principal instanceof Principal.User(var name, var authRevision))) {
      return Optional.of(AuthError.USER_EMPTY);
    }
    Account account = getAccount(name);
    boolean isCurrent = authRevision >= revision();
    if (account.isRoot()
        || leases.stream()
            .allMatch(lease ->
                leasedKeys.allMatch(
                    lease, key -> isCurrent && account.hasPermission(accessType, key)))) {
      return Optional.empty();
    }
    return Optional.of(isCurrent ? AuthError.PERMISSION_DENIED : AuthError.OLD_REVISION);
  }

  private static boolean allowsAll(
      Account account, List<KeyAccess> accesses, LeasedKeys leasedKeys) {
    for (KeyAccess keyAccess : accesses) { // hot path: avoid streams
      if (!allows(account, keyAccess, leasedKeys)) {
        return false;
      }
    }
    return true;
  }

  private static boolean allows(Account account, KeyAccess keyAccess, LeasedKeys leasedKeys) {
    return switch (keyAccess) {
      case KeyAccess.InRange(var accessType, var range) ->
          (accessType == AccessType.READ ? account.readable() : account.writable())
              .containsAll(range);
      case KeyAccess.AttachToLease(var attachedKey, var lease) ->
          leasedKeys.allMatch(lease, key -> account.hasPermission(AccessType.WRITE, key));
    };
  }

  /// Returns the parts of a non-empty range that a principal may read, in key order. The caller
  /// must already have authenticated the principal.
  public List<KeyRange> readableParts(Principal principal, KeyRange range) {
    Account account = getAccount(userName(principal));
    return !isEnabled() || account.isRoot() ? List.of(range) : account.readable().intersect(range);
  }

  /// Returns whether a user's roles permit writing a key.
  public boolean canWrite(String user, ByteString key) {
    Account account = getAccount(user);
    return account.isRoot() || account.hasPermission(AccessType.WRITE, key);
  }

  /// Returns the storage key of a user.
  public static ByteString userKey(String name) {
    return USER_PREFIX.concat(ByteString.copyFromUtf8(name));
  }

  /// Returns the storage key of a role.
  public static ByteString roleKey(String name) {
    return ROLE_PREFIX.concat(ByteString.copyFromUtf8(name));
  }

  /// Returns the storage key of [#status()].
  public static ByteString statusKey() {
    return STATUS_KEY;
  }

  public AuthStatus status() {
    return status;
  }

  /// Returns a copy with the given status.
  public AuthState with(AuthStatus updated) {
    return new AuthState(updated, accounts, roles);
  }

  /// Returns a copy with the given users added or replaced.
  public AuthState with(List<User> updated) {
    NavigableMap<String, Account> next = new TreeMap<>(accounts);
    updated.forEach(user -> next.put(user.getName().toStringUtf8(), buildAccount(user, roles)));
    return new AuthState(status, next, roles);
  }

  public AuthState withoutUser(String name) {
    NavigableMap<String, Account> next = new TreeMap<>(accounts);
    next.remove(name);
    return new AuthState(status, next, roles);
  }

  /// Returns a copy with the role added or replaced, and the permissions of its users updated.
  public AuthState with(Role updated) {
    NavigableMap<String, Role> next = new TreeMap<>(roles);
    next.put(updated.getName().toStringUtf8(), updated);
    return new AuthState(status, rebuildAccounts(updated.getName().toStringUtf8(), next), next);
  }

  /// Returns a copy without the role. Users that had the role still reference it by name.
  public AuthState withoutRole(String name) {
    NavigableMap<String, Role> next = new TreeMap<>(roles);
    next.remove(name);
    return new AuthState(status, rebuildAccounts(name, next), next);
  }

  private NavigableMap<String, Account> rebuildAccounts(
      String role, NavigableMap<String, Role> next) {
    NavigableMap<String, Account> merged = new TreeMap<>(accounts);
    merged.replaceAll((name, account) ->
        account.user().getRolesList().contains(role)
            ? buildAccount(account.user(), next)
            : account);
    return merged;
  }
}
