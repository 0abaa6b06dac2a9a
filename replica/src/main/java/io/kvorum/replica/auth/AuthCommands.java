package io.kvorum.replica.auth;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.auth.Role;
import io.kvorum.proto.auth.User;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthUserRevokeRoleRequest;
import io.kvorum.proto.etcd.AuthenticateResponse;
import io.kvorum.replica.auth.AuthState.LeasedKeys;
import io.kvorum.replica.auth.RequiredAccess.KeyAccess;
import io.kvorum.replica.command.ApplyContext;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.IncompatibleVersionException;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proto.command.AuthChange;
import io.kvorum.replica.proto.command.Authenticate;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.storage.AuthStatus;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;

/// Authorizes commands before they take effect, and applies changes to users, roles and permissions
/// (spec/api.md §3.7).
///
/// Confined to the `apply` thread.
public final class AuthCommands {
  private final SimpleTokenProvider tokens;
  private final LeaseWriterCache leaseWriterCache = new LeaseWriterCache();
  private final LeaseDenialCache leaseDenialCache = new LeaseDenialCache();
  private AuthState state; // as of the last command; may be ahead of what readers see

  public AuthCommands(AuthState state, SimpleTokenProvider tokens) {
    this.state = state;
    this.tokens = tokens;
  }

  /// Returns a rejection if the command's principal is not authorized to run it.
  public Optional<Rejection> authorize(LogCommand command, ApplyBatch batch) {
    if (!state.isEnabled()) {
      return Optional.empty();
    }
    Principal principal = Principal.of(command);
    RequiredAccess access = RequiredAccess.of(command);
    String user = principal instanceof Principal.User(var name, var authRevision) ? name : "";
    LeasedKeys leasedKeys =
        (lease, isAllowed) -> leaseDenialCache.allKeysAllowed(lease, user, isAllowed, batch);
    Optional<AuthError> rejection =
        access instanceof RequiredAccess.Keys keys
            ? checkAccess(principal, user, keys, leasedKeys)
            : state.authorize(principal, access, leasedKeys);
    return rejection.map(Rejection.Auth::new);
  }

  /// Authorizes a key-value command. A lease is checked only when a key is attached to it, and
  /// [LeaseWriterCache] caches most of those checks.
  private Optional<AuthError> checkAccess(
      Principal principal, String user, RequiredAccess.Keys access, LeasedKeys leasedKeys) {
    Optional<AuthError> rejection =
        state.authorize(
            principal,
            access,
            (lease, isWritable) ->
                leaseWriterCache.canWriteAll(
                    lease, user, () -> leasedKeys.allMatch(lease, isWritable)));
    if (rejection.isEmpty()) {
      for (KeyAccess keyAccess : access.accesses()) {
        if (keyAccess instanceof KeyAccess.AttachToLease(var key, var lease)) {
          leaseWriterCache.onAttach(key, lease, state);
        }
      }
    }
    return rejection;
  }

  /// Issues a token to an authenticated user. The response contains only the replicated portion of
  /// the token; the proposer adds the secret.
  public ApplyResult execute(Authenticate request, ApplyContext applyContext) {
    Optional<AuthError> rejection = checkAccess(request);
    if (rejection.isPresent()) {
      return new ApplyResult.Rejected(new Rejection.Auth(rejection.get()));
    }
    long index = applyContext.entry().index();
    tokens.register(request.getName(), request.getSecretHash(), index);
    return new ApplyResult.Applied(
        AuthenticateResponse.newBuilder().setToken(SimpleTokenProvider.token("", index)).build(),
        applyContext.batch().currentRevision());
  }

  private Optional<AuthError> checkAccess(Authenticate request) {
    if (!state.isEnabled()) {
      return Optional.of(AuthError.NOT_ENABLED);
    }
    return request.getAuthRevision() == state.revision()
        ? Optional.empty()
        : Optional.of(AuthError.OLD_REVISION);
  }

  public ApplyResult execute(AuthChange change, ApplyContext applyContext) {
    if (exceedsHeapLimit(change)) {
      return new ApplyResult.Rejected(new Rejection.Auth(AuthError.STORE_FULL));
    }
    ApplyBatch batch = applyContext.batch();
    Optional<AuthError> rejection =
        switch (change.getChangeCase()) {
          case ENABLE -> enable(batch);
          case DISABLE -> disable(batch);
          case USER_ADD -> addUser(change.getUserAdd(), batch);
          case USER_DELETE -> deleteUser(change.getUserDelete(), batch);
          case USER_CHANGE_PASSWORD -> changePassword(change.getUserChangePassword(), batch);
          case USER_GRANT_ROLE -> grantRole(change.getUserGrantRole(), batch);
          case USER_REVOKE_ROLE -> revokeRole(change.getUserRevokeRole(), batch);
          case ROLE_ADD -> addRole(change.getRoleAdd(), batch);
          case ROLE_DELETE -> deleteRole(change.getRoleDelete(), batch);
          case ROLE_GRANT_PERMISSION -> grantPermission(change.getRoleGrantPermission(), batch);
          case ROLE_REVOKE_PERMISSION -> revokePermission(change.getRoleRevokePermission(), batch);
          case CHANGE_NOT_SET ->
              throw new IncompatibleVersionException(
                  "entry " + applyContext.entry() + " contains an unknown auth change");
        };
    return rejection.isPresent()
        ? new ApplyResult.Rejected(new Rejection.Auth(rejection.get()))
        : new ApplyResult.Applied(AuthChange.getDefaultInstance(), batch.currentRevision());
  }

  /// Replaces all users and roles with those of another cluster.
  ///
  /// @param records the input of [AuthState#of]
  public void replaceAll(NavigableMap<ByteString, ByteString> records, ApplyBatch batch) {
    AuthState next = AuthState.of(records);
    for (User user : state.users()) {
      String name = user.getName().toStringUtf8();
      batch.removeAuth(AuthState.userKey(name));
      if (!next.user(name).map(User::getPassword).equals(Optional.of(user.getPassword()))) {
        tokens.invalidateUser(name);
      }
    }
    state
        .roles()
        .forEach(role -> batch.removeAuth(AuthState.roleKey(role.getName().toStringUtf8())));
    batch.removeAuth(AuthState.statusKey());
    if (!next.isEnabled()) {
      tokens.invalidateAll();
    }
    records.forEach(batch::putAuth);
    state = next;
    batch.cacheDecodedAuth(state);
    leaseWriterCache.invalidateAll();
  }

  /// Returns whether no user or role has ever been created.
  public boolean isUnused() {
    return state.revision() == 1;
  }

  /// Revoking access and changing a password always remain possible.
  private boolean exceedsHeapLimit(AuthChange change) {
    boolean grows =
        change.hasUserAdd()
            || change.hasUserGrantRole()
            || change.hasRoleAdd()
            || change.hasRoleGrantPermission();
    return grows
        && change.getMaxHeapBytes() > 0
        && state.heapBytes() + change.getSerializedSize() > change.getMaxHeapBytes();
  }

  private Optional<AuthError> enable(ApplyBatch batch) {
    if (state.isEnabled()) {
      return Optional.empty();
    }
    Optional<User> root = state.user(AuthState.ROOT);
    if (root.isEmpty()) {
      return Optional.of(AuthError.ROOT_USER_MISSING);
    }
    if (!root.get().getRolesList().contains(AuthState.ROOT)) {
      return Optional.of(AuthError.ROOT_ROLE_MISSING);
    }
    return commitChange(state.status().toBuilder().setEnabled(true).build(), batch);
  }

  private Optional<AuthError> disable(ApplyBatch batch) {
    if (!state.isEnabled()) {
      return Optional.empty();
    }
    tokens.invalidateAll();
    return commitChange(statusWithNextRevision().toBuilder().setEnabled(false).build(), batch);
  }

  private Optional<AuthError> addUser(AuthUserAddRequest request, ApplyBatch batch) {
    if (request.getName().isEmpty()) {
      return Optional.of(AuthError.USER_EMPTY);
    }
    if (state.user(request.getName()).isPresent()) {
      return Optional.of(AuthError.USER_EXISTS);
    }
    boolean hasPassword = !request.getOptions().getNoPassword();
    User user =
        User.newBuilder()
            .setName(request.getNameBytes())
            .setPassword(hasPassword ? decodeHash(request.getHashedPassword()) : ByteString.EMPTY)
            .setOptions(request.getOptions())
            .build();
    store(List.of(user), batch);
    return commitChange(statusWithNextRevision(), batch);
  }

  /// Decodes the password hash encoded by the proposer. Invalid input yields a hash that matches no
  /// password.
  private static ByteString decodeHash(String base64) {
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException e) {
      return ByteString.EMPTY;
    }
  }

  private Optional<AuthError> deleteUser(AuthUserDeleteRequest request, ApplyBatch batch) {
    if (state.isEnabled() && request.getName().equals(AuthState.ROOT)) {
      return Optional.of(AuthError.INVALID_MANAGEMENT);
    }
    if (state.user(request.getName()).isEmpty()) {
      return Optional.of(AuthError.USER_NOT_FOUND);
    }
    batch.removeAuth(AuthState.userKey(request.getName()));
    state = state.withoutUser(request.getName());
    tokens.invalidateUser(request.getName());
    return commitChange(statusWithNextRevision(), batch);
  }

  private Optional<AuthError> changePassword(
      AuthUserChangePasswordRequest request, ApplyBatch batch) {
    Optional<User> user = state.user(request.getName());
    if (user.isEmpty()) {
      return Optional.of(AuthError.USER_NOT_FOUND);
    }
    if (!user.get().getOptions().getNoPassword()) {
      ByteString hash = decodeHash(request.getHashedPassword());
      store(List.of(user.get().toBuilder().setPassword(hash).build()), batch);
    }
    tokens.invalidateUser(request.getName());
    return commitChange(statusWithNextRevision(), batch);
  }

  private Optional<AuthError> grantRole(AuthUserGrantRoleRequest request, ApplyBatch batch) {
    Optional<User> user = state.user(request.getUser());
    if (user.isEmpty()) {
      return Optional.of(AuthError.USER_NOT_FOUND);
    }
    String role = request.getRole();
    if (!role.equals(AuthState.ROOT) && state.role(role).isEmpty()) {
      return Optional.of(AuthError.ROLE_NOT_FOUND);
    }
    if (user.get().getRolesList().contains(role)) {
      return Optional.empty();
    }
    List<String> roles = new ArrayList<>(user.get().getRolesList());
    roles.add(role);
    roles.sort(AuthState.BY_NAME);
    store(List.of(user.get().toBuilder().clearRoles().addAllRoles(roles).build()), batch);
    return commitChange(statusWithNextRevision(), batch);
  }

  private Optional<AuthError> revokeRole(AuthUserRevokeRoleRequest request, ApplyBatch batch) {
    String role = request.getRole();
    if (state.isEnabled()
        && request.getName().equals(AuthState.ROOT)
        && role.equals(AuthState.ROOT)) {
      return Optional.of(AuthError.INVALID_MANAGEMENT);
    }
    Optional<User> user = state.user(request.getName());
    if (user.isEmpty()) {
      return Optional.of(AuthError.USER_NOT_FOUND);
    }
    if (!user.get().getRolesList().contains(role)) {
      return Optional.of(AuthError.ROLE_NOT_GRANTED);
    }
    store(List.of(withoutRole(role, user.get())), batch);
    return commitChange(statusWithNextRevision(), batch);
  }

  private static User withoutRole(String role, User user) {
    return user.toBuilder()
        .clearRoles()
        .addAllRoles(
            user.getRolesList().stream().filter(candidate -> !candidate.equals(role)).toList())
        .build();
  }

  private Optional<AuthError> addRole(AuthRoleAddRequest request, ApplyBatch batch) {
    if (request.getName().isEmpty()) {
      return Optional.of(AuthError.ROLE_EMPTY);
    }
    if (state.role(request.getName()).isPresent()) {
      return Optional.of(AuthError.ROLE_EXISTS);
    }
    store(Role.newBuilder().setName(request.getNameBytes()).build(), batch);
    return commitChange(statusWithNextRevision(), batch);
  }

  private Optional<AuthError> deleteRole(AuthRoleDeleteRequest request, ApplyBatch batch) {
    String name = request.getRole();
    if (state.isEnabled() && name.equals(AuthState.ROOT)) {
      return Optional.of(AuthError.INVALID_MANAGEMENT);
    }
    if (state.role(name).isEmpty()) {
      return Optional.of(AuthError.ROLE_NOT_FOUND);
    }
    batch.removeAuth(AuthState.roleKey(name));
    state = state.withoutRole(name);
    store(
        state.users().stream()
            .filter(user -> user.getRolesList().contains(name))
            .map(user -> withoutRole(name, user))
            .toList(),
        batch);
    return commitChange(statusWithNextRevision(), batch);
  }

  private Optional<AuthError> grantPermission(
      AuthRoleGrantPermissionRequest request, ApplyBatch batch) {
    if (!request.hasPerm()) {
      return Optional.of(AuthError.PERMISSION_NOT_GIVEN);
    }
    Permission newPermission = request.getPerm();
    if (newPermission.getKey().isEmpty()
        || KeyRange.of(newPermission.getKey(), newPermission.getRangeEnd()).isEmpty()) {
      return Optional.of(AuthError.INVALID_MANAGEMENT);
    }
    Optional<Role> role = state.role(request.getName());
    if (role.isEmpty()) {
      return Optional.of(AuthError.ROLE_NOT_FOUND);
    }
    store(withPermission(newPermission, role.get()), batch);
    return commitChange(statusWithNextRevision(), batch);
  }

  /// Returns a copy of the role with the permission added. It replaces an existing permission for
  /// the same range, or is otherwise inserted after those with an equal or smaller key.
  private static Role withPermission(Permission newPermission, Role role) {
    List<Permission> permissions = new ArrayList<>(role.getKeyPermissionList());
    int position = 0;
    while (position < permissions.size()
        && KEY_ORDER.compare(permissions.get(position).getKey(), newPermission.getKey()) <= 0) {
      if (matchesRange(
          newPermission.getKey(), newPermission.getRangeEnd(), permissions.get(position))) {
        permissions.remove(position);
        break;
      }
      position++;
    }
    permissions.add(position, newPermission);
    return role.toBuilder().clearKeyPermission().addAllKeyPermission(permissions).build();
  }

  private Optional<AuthError> revokePermission(
      AuthRoleRevokePermissionRequest request, ApplyBatch batch) {
    Optional<Role> role = state.role(request.getRole());
    if (role.isEmpty()) {
      return Optional.of(AuthError.ROLE_NOT_FOUND);
    }
    List<Permission> remaining = new ArrayList<>(role.get().getKeyPermissionList());
    if (!remaining.removeIf(
        candidate -> matchesRange(request.getKey(), request.getRangeEnd(), candidate))) {
      return Optional.of(AuthError.PERMISSION_NOT_GRANTED);
    }
    store(
        role.get().toBuilder().clearKeyPermission().addAllKeyPermission(remaining).build(), batch);
    return commitChange(statusWithNextRevision(), batch);
  }

  private static boolean matchesRange(ByteString key, ByteString rangeEnd, Permission permission) {
    return permission.getKey().equals(key) && permission.getRangeEnd().equals(rangeEnd);
  }

  private void store(List<User> users, ApplyBatch batch) {
    for (User user : users) {
      batch.putAuth(AuthState.userKey(user.getName().toStringUtf8()), user.toByteString());
    }
    state = state.with(users);
  }

  private void store(Role role, ApplyBatch batch) {
    batch.putAuth(AuthState.roleKey(role.getName().toStringUtf8()), role.toByteString());
    state = state.with(role);
  }

  private AuthStatus statusWithNextRevision() {
    return state.status().toBuilder().setRevision(state.revision() + 1).build();
  }

  /// Completes a change. Readers see the new state atomically with this batch's keys.
  private Optional<AuthError> commitChange(AuthStatus status, ApplyBatch batch) {
    state = state.with(status);
    batch.putAuth(AuthState.statusKey(), status.toByteString());
    batch.cacheDecodedAuth(state);
    leaseWriterCache.invalidateAll();
    return Optional.empty();
  }
}
