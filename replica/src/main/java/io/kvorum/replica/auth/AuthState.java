package io.kvorum.replica.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.kvorum.invariant.InvariantViolation;
import io.kvorum.lease.LeaseId;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.auth.Role;
import io.kvorum.proto.auth.User;
import io.kvorum.replica.auth.RequiredAccess.KeyUse;
import io.kvorum.replica.auth.RequiredAccess.Right;
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.replica.command.KeySpans;
import io.kvorum.replica.command.ProgramOutdated;
import io.kvorum.replica.command.Requester;
import io.kvorum.replica.proto.storage.AuthStatus;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/// The users, roles and permissions of one state of the store, and whether they are in force.
/// Immutable.
///
/// [#refusal] is the only function that decides whether a request is allowed. For that, the
/// permissions of all roles of a user are merged beforehand.
///
/// The records in the store (spec/mvcc.md §2):
///
/// ```
/// s          AuthStatus; missing in a new cluster
/// u ‖ name   authpb.User
/// r ‖ name   authpb.Role
/// ```
public final class AuthState {
  /// The name of the user and of the role that may do everything.
  public static final String ROOT = "root";

  private static final int FORMAT = 1;
  private static final AuthStatus INITIAL =
      AuthStatus.newBuilder().setVersion(FORMAT).setRevision(1).build();
  private static final ByteString STATUS = ByteString.copyFromUtf8("s");
  private static final ByteString USERS = ByteString.copyFromUtf8("u");
  private static final ByteString ROLES = ByteString.copyFromUtf8("r");

  /// The order of names by their bytes in UTF-8. Java's own order differs for rare characters.
  public static final Comparator<String> BY_NAME =
      (a, b) -> {
        int at = 0;
        while (at < a.length() && at < b.length() && a.charAt(at) == b.charAt(at)) {
          at++;
        }
        return at < a.length() && at < b.length()
            ? Integer.compare(a.codePointAt(at), b.codePointAt(at))
            : Integer.compare(a.length(), b.length());
      };

  private final AuthStatus status;
  private final NavigableMap<String, Account> accounts;
  private final NavigableMap<String, Role> roles;

  /// A user with the merged permissions of his roles.
  private record Account(User user, boolean isRoot, KeySpans readable, KeySpans writable) {
    boolean has(Right right, ByteString key) {
      return (right == Right.READ ? readable : writable).contains(key);
    }
  }

  private static final Account WITHOUT_RIGHTS =
      new Account(User.getDefaultInstance(), false, new KeySpans(), new KeySpans());

  /// Examines keys in the state to which a request applies.
  @FunctionalInterface
  public interface LeasedKeys {
    /// Whether `condition` holds for all keys that are attached to a lease.
    boolean all(LeaseId lease, Predicate<ByteString> condition);
  }

  private AuthState(
      AuthStatus status, NavigableMap<String, Account> accounts, NavigableMap<String, Role> roles) {
    this.status = status;
    this.accounts = accounts;
    this.roles = roles;
  }

  /// Decodes the records that a store holds. All readers of the store use this function
  /// ([io.kvorum.mvcc.ReadTxn#auth]).
  public static AuthState of(NavigableMap<ByteString, ByteString> records) {
    ByteString stored = records.get(STATUS);
    AuthStatus status = stored == null ? INITIAL : parse(stored, AuthStatus.parser());
    if (status.getVersion() != FORMAT) {
      throw new ProgramOutdated("the stored auth status has format " + status.getVersion());
    }
    NavigableMap<String, Role> roles = new TreeMap<>(BY_NAME);
    records.forEach(
        (key, bytes) -> {
          if (key.startsWith(ROLES)) {
            roles.put(key.substring(1).toStringUtf8(), parse(bytes, Role.parser()));
          }
        });
    NavigableMap<String, Account> accounts = new TreeMap<>(BY_NAME);
    records.forEach(
        (key, bytes) -> {
          if (key.startsWith(USERS)) {
            User user = parse(bytes, User.parser());
            accounts.put(key.substring(1).toStringUtf8(), account(user, roles));
          }
        });
    return new AuthState(status, accounts, roles);
  }

  private static <T> T parse(ByteString bytes, Parser<T> parser) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new InvariantViolation("a stored user or role is damaged", e);
    }
  }

  private static Account account(User user, NavigableMap<String, Role> roles) {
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

  /// Whether requests need permission at all.
  public boolean isEnabled() {
    return status.getEnabled();
  }

  /// A number that grows with every change of users and roles.
  public long revision() {
    return status.getRevision();
  }

  public Optional<User> user(String name) {
    return Optional.ofNullable(accounts.get(name)).map(Account::user);
  }

  public Optional<Role> role(String name) {
    return Optional.ofNullable(roles.get(name));
  }

  /// All users, ordered by name.
  public List<User> users() {
    return accounts.values().stream().map(Account::user).toList();
  }

  /// All roles, ordered by name.
  public List<Role> roles() {
    return List.copyOf(roles.values());
  }

  /// Returns why a request is not allowed, or nothing if it is.
  public Optional<AuthRefusal> refusal(
      Requester requester, RequiredAccess access, LeasedKeys leased) {
    if (!isEnabled() || requester instanceof Requester.ProposingMember) {
      return Optional.empty();
    }
    return switch (access) {
      case RequiredAccess.Nothing() -> Optional.empty();
      case RequiredAccess.AnyUser() ->
          requester instanceof Requester.User
              ? Optional.empty()
              : Optional.of(AuthRefusal.USER_EMPTY);
      case RequiredAccess.Root() -> unlessRoot(requester);
      case RequiredAccess.MembersOnly() -> Optional.of(AuthRefusal.PERMISSION_DENIED);
      case RequiredAccess.ShowUser(var shown) ->
          nameOf(requester).equals(shown) ? Optional.empty() : unlessRoot(requester);
      case RequiredAccess.ShowRole(var shown) ->
          user(nameOf(requester)).filter(user -> user.getRolesList().contains(shown)).isPresent()
              ? Optional.empty()
              : unlessRoot(requester);
      case RequiredAccess.Keys(var uses) -> unlessAllowed(requester, uses, leased);
      case RequiredAccess.Leases(var right, var leases) ->
          unlessAllowed(requester, right, leases, leased);
    };
  }

  /// The name of a requester. Nobody has none, and neither have some certificates.
  private static String nameOf(Requester requester) {
    return requester instanceof Requester.User(var name, var authRevision) ? name : "";
  }

  private Optional<AuthRefusal> unlessRoot(Requester requester) {
    String name = nameOf(requester);
    if (name.isEmpty()) {
      return Optional.of(AuthRefusal.USER_EMPTY);
    }
    Account account = accounts.get(name);
    if (account == null) {
      return Optional.of(AuthRefusal.USER_NOT_FOUND);
    }
    return account.isRoot() ? Optional.empty() : Optional.of(AuthRefusal.PERMISSION_DENIED);
  }

  private Optional<AuthRefusal> unlessAllowed(
      Requester requester, List<KeyUse> uses, LeasedKeys leased) {
    if (!(requester instanceof Requester.User(var name, var authRevision))) {
      return uses.isEmpty() ? Optional.empty() : Optional.of(AuthRefusal.USER_EMPTY);
    }
    if (authRevision < revision()) {
      return Optional.of(AuthRefusal.OLD_REVISION);
    }
    Account account = accountOf(name);
    return account.isRoot() || allowsAll(account, uses, leased)
        ? Optional.empty()
        : Optional.of(AuthRefusal.PERMISSION_DENIED);
  }

  /// Returns the rights of a user. If no user has the name, it comes from a certificate, or from
  /// the token of a deleted user.
  private Account accountOf(String name) {
    return accounts.getOrDefault(name, WITHOUT_RIGHTS);
  }

  /// As in etcd, the revision only matters if there are keys, and never for root.
  private Optional<AuthRefusal> unlessAllowed(
      Requester requester, Right right, List<LeaseId> leases, LeasedKeys leased) {
    if (!(requester instanceof Requester.User(var name, var authRevision))) {
      return Optional.of(AuthRefusal.USER_EMPTY);
    }
    Account account = accountOf(name);
    boolean isCurrent = authRevision >= revision();
    if (account.isRoot()
        || leases.stream()
            .allMatch(lease -> leased.all(lease, key -> isCurrent && account.has(right, key)))) {
      return Optional.empty();
    }
    return Optional.of(isCurrent ? AuthRefusal.PERMISSION_DENIED : AuthRefusal.OLD_REVISION);
  }

  private static boolean allowsAll(Account account, List<KeyUse> uses, LeasedKeys leased) {
    for (KeyUse use : uses) { // a loop, because this runs for every write
      if (!allows(account, use, leased)) {
        return false;
      }
    }
    return true;
  }

  private static boolean allows(Account account, KeyUse use, LeasedKeys leased) {
    return switch (use) {
      case KeyUse.InRange(var right, var range) ->
          (right == Right.READ ? account.readable() : account.writable()).containsAll(range);
      case KeyUse.Attaching(var attached, var lease) ->
          leased.all(lease, key -> account.has(Right.WRITE, key));
    };
  }

  /// Whether a user may write a key, because of his roles.
  public boolean mayWrite(String user, ByteString key) {
    Account account = accountOf(user);
    return account.isRoot() || account.has(Right.WRITE, key);
  }

  /// The key of a user's record.
  public static ByteString keyOfUser(String name) {
    return USERS.concat(ByteString.copyFromUtf8(name));
  }

  /// The key of a role's record.
  public static ByteString keyOfRole(String name) {
    return ROLES.concat(ByteString.copyFromUtf8(name));
  }

  /// The key of the record [#status()].
  public static ByteString keyOfStatus() {
    return STATUS;
  }

  public AuthStatus status() {
    return status;
  }

  /// Returns this state with other switches.
  public AuthState with(AuthStatus changed) {
    return new AuthState(changed, accounts, roles);
  }

  /// Returns this state with new or changed users.
  public AuthState with(List<User> changed) {
    NavigableMap<String, Account> next = new TreeMap<>(accounts);
    changed.forEach(user -> next.put(user.getName().toStringUtf8(), account(user, roles)));
    return new AuthState(status, next, roles);
  }

  public AuthState withoutUser(String name) {
    NavigableMap<String, Account> next = new TreeMap<>(accounts);
    next.remove(name);
    return new AuthState(status, next, roles);
  }

  /// Returns this state with a new or a changed role. The permissions of the users who have it
  /// change as well.
  public AuthState with(Role changed) {
    NavigableMap<String, Role> next = new TreeMap<>(roles);
    next.put(changed.getName().toStringUtf8(), changed);
    return new AuthState(status, merged(changed.getName().toStringUtf8(), next), next);
  }

  /// Returns this state without a role. The users who had it keep its name in their records.
  public AuthState withoutRole(String name) {
    NavigableMap<String, Role> next = new TreeMap<>(roles);
    next.remove(name);
    return new AuthState(status, merged(name, next), next);
  }

  private NavigableMap<String, Account> merged(String role, NavigableMap<String, Role> next) {
    NavigableMap<String, Account> merged = new TreeMap<>(accounts);
    merged.replaceAll(
        (name, account) ->
            account.user().getRolesList().contains(role) ? account(account.user(), next) : account);
    return merged;
  }
}
