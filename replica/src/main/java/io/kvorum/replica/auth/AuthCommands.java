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
import io.kvorum.replica.auth.RequiredAccess.KeyUse;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.replica.command.Execution;
import io.kvorum.replica.command.ProgramOutdated;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.Requester;
import io.kvorum.replica.proto.command.AuthChange;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.Login;
import io.kvorum.replica.proto.storage.AuthStatus;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/// Authorizes commands before they take effect, and applies changes to users, roles and permissions
/// (spec/api.md §3.7).
///
/// Confined to the `apply` thread.
public final class AuthCommands {
  private final SimpleTokens tokens;
  private final LeaseWriters leaseWriters = new LeaseWriters();
  private AuthState state; // as of the last command; may be ahead of what readers see

  public AuthCommands(AuthState state, SimpleTokens tokens) {
    this.state = state;
    this.tokens = tokens;
  }

  /// Returns whether auth is enabled.
  boolean isEnabled() {
    return state.isEnabled();
  }

  /// Returns a rejection if the command's principal is not authorized to run it.
  public Optional<Rejection> forbids(LogCommand command, ApplyBatch batch) {
    if (!state.isEnabled()) {
      return Optional.empty();
    }
    Requester requester = Requester.of(command);
    RequiredAccess access = RequiredAccess.of(command);
    LeasedKeys leased = (lease, condition) -> batch.allAttached(lease.value(), condition);
    Optional<AuthRefusal> refusal =
        access instanceof RequiredAccess.Keys keys
            ? refusal(requester, keys, leased)
            : state.refusal(requester, access, leased);
    return refusal.map(Rejection.Auth::new);
  }

  /// Authorizes a key-value command. Leases are only consulted when attaching keys to them, and
  /// [LeaseWriters] caches most of those checks.
  private Optional<AuthRefusal> refusal(
      Requester requester, RequiredAccess.Keys access, LeasedKeys leased) {
    String user = requester instanceof Requester.User(var name, var authRevision) ? name : "";
    Optional<AuthRefusal> refusal =
        state.refusal(
            requester,
            access,
            (lease, isWritable) ->
                leaseWriters.contains(lease, user, () -> leased.all(lease, isWritable)));
    if (refusal.isEmpty()) {
      for (KeyUse use : access.uses()) {
        if (use instanceof KeyUse.Attaching(var key, var lease)) {
          leaseWriters.attaching(key, lease, state);
        }
      }
    }
    return refusal;
  }

  /// Issues a token to an authenticated user. The response contains only the replicated portion of
  /// the token; the proposer adds the secret.
  public ApplyResult execute(Login login, Execution execution) {
    Optional<AuthRefusal> refusal = refusal(login);
    if (refusal.isPresent()) {
      return new ApplyResult.Rejected(new Rejection.Auth(refusal.get()));
    }
    long index = execution.entry().index();
    tokens.issued(login.getName(), login.getSecretHash(), index);
    return new ApplyResult.Applied(
        AuthenticateResponse.newBuilder().setToken(SimpleTokens.token("", index)).build(),
        execution.batch().head());
  }

  private Optional<AuthRefusal> refusal(Login login) {
    if (!state.isEnabled()) {
      return Optional.of(AuthRefusal.NOT_ENABLED);
    }
    return login.getAuthRevision() == state.revision()
        ? Optional.empty()
        : Optional.of(AuthRefusal.OLD_REVISION);
  }

  public ApplyResult execute(AuthChange change, Execution execution) {
    ApplyBatch batch = execution.batch();
    Optional<AuthRefusal> refusal =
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
              throw new ProgramOutdated(
                  "entry " + execution.entry() + " contains an unknown auth change");
        };
    return refusal.isPresent()
        ? new ApplyResult.Rejected(new Rejection.Auth(refusal.get()))
        : new ApplyResult.Applied(AuthChange.getDefaultInstance(), batch.head());
  }

  private Optional<AuthRefusal> enable(ApplyBatch batch) {
    if (state.isEnabled()) {
      return Optional.empty();
    }
    Optional<User> root = state.user(AuthState.ROOT);
    if (root.isEmpty()) {
      return Optional.of(AuthRefusal.ROOT_USER_MISSING);
    }
    if (!root.get().getRolesList().contains(AuthState.ROOT)) {
      return Optional.of(AuthRefusal.ROOT_ROLE_MISSING);
    }
    return changed(state.status().toBuilder().setEnabled(true).build(), batch);
  }

  private Optional<AuthRefusal> disable(ApplyBatch batch) {
    if (!state.isEnabled()) {
      return Optional.empty();
    }
    tokens.endAll();
    return changed(nextRevision().toBuilder().setEnabled(false).build(), batch);
  }

  private Optional<AuthRefusal> addUser(AuthUserAddRequest request, ApplyBatch batch) {
    if (request.getName().isEmpty()) {
      return Optional.of(AuthRefusal.USER_EMPTY);
    }
    if (state.user(request.getName()).isPresent()) {
      return Optional.of(AuthRefusal.USER_EXISTS);
    }
    boolean hasPassword = !request.getOptions().getNoPassword();
    User user =
        User.newBuilder()
            .setName(request.getNameBytes())
            .setPassword(hasPassword ? hashIn(request.getHashedPassword()) : ByteString.EMPTY)
            .setOptions(request.getOptions())
            .build();
    store(List.of(user), batch);
    return changed(nextRevision(), batch);
  }

  /// Decodes the password hash encoded by the proposer. Invalid input yields a hash that matches no
  /// password.
  private static ByteString hashIn(String base64) {
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException e) {
      return ByteString.EMPTY;
    }
  }

  private Optional<AuthRefusal> deleteUser(AuthUserDeleteRequest request, ApplyBatch batch) {
    if (state.isEnabled() && request.getName().equals(AuthState.ROOT)) {
      return Optional.of(AuthRefusal.INVALID_MANAGEMENT);
    }
    if (state.user(request.getName()).isEmpty()) {
      return Optional.of(AuthRefusal.USER_NOT_FOUND);
    }
    batch.removeAuth(AuthState.keyOfUser(request.getName()));
    state = state.withoutUser(request.getName());
    tokens.endAllOf(request.getName());
    return changed(nextRevision(), batch);
  }

  private Optional<AuthRefusal> changePassword(
      AuthUserChangePasswordRequest request, ApplyBatch batch) {
    Optional<User> user = state.user(request.getName());
    if (user.isEmpty()) {
      return Optional.of(AuthRefusal.USER_NOT_FOUND);
    }
    if (!user.get().getOptions().getNoPassword()) {
      ByteString hash = hashIn(request.getHashedPassword());
      store(List.of(user.get().toBuilder().setPassword(hash).build()), batch);
    }
    tokens.endAllOf(request.getName());
    return changed(nextRevision(), batch);
  }

  private Optional<AuthRefusal> grantRole(AuthUserGrantRoleRequest request, ApplyBatch batch) {
    Optional<User> user = state.user(request.getUser());
    if (user.isEmpty()) {
      return Optional.of(AuthRefusal.USER_NOT_FOUND);
    }
    String role = request.getRole();
    if (!role.equals(AuthState.ROOT) && state.role(role).isEmpty()) {
      return Optional.of(AuthRefusal.ROLE_NOT_FOUND);
    }
    if (user.get().getRolesList().contains(role)) {
      return Optional.empty();
    }
    List<String> roles = new ArrayList<>(user.get().getRolesList());
    roles.add(role);
    roles.sort(AuthState.BY_NAME);
    store(List.of(user.get().toBuilder().clearRoles().addAllRoles(roles).build()), batch);
    return changed(nextRevision(), batch);
  }

  private Optional<AuthRefusal> revokeRole(AuthUserRevokeRoleRequest request, ApplyBatch batch) {
    String role = request.getRole();
    if (state.isEnabled()
        && request.getName().equals(AuthState.ROOT)
        && role.equals(AuthState.ROOT)) {
      return Optional.of(AuthRefusal.INVALID_MANAGEMENT);
    }
    Optional<User> user = state.user(request.getName());
    if (user.isEmpty()) {
      return Optional.of(AuthRefusal.USER_NOT_FOUND);
    }
    if (!user.get().getRolesList().contains(role)) {
      return Optional.of(AuthRefusal.ROLE_NOT_GRANTED);
    }
    store(List.of(without(role, user.get())), batch);
    return changed(nextRevision(), batch);
  }

  private static User without(String role, User user) {
    return user.toBuilder()
        .clearRoles()
        .addAllRoles(user.getRolesList().stream().filter(each -> !each.equals(role)).toList())
        .build();
  }

  private Optional<AuthRefusal> addRole(AuthRoleAddRequest request, ApplyBatch batch) {
    if (request.getName().isEmpty()) {
      return Optional.of(AuthRefusal.ROLE_EMPTY);
    }
    if (state.role(request.getName()).isPresent()) {
      return Optional.of(AuthRefusal.ROLE_EXISTS);
    }
    store(Role.newBuilder().setName(request.getNameBytes()).build(), batch);
    return changed(nextRevision(), batch);
  }

  private Optional<AuthRefusal> deleteRole(AuthRoleDeleteRequest request, ApplyBatch batch) {
    String name = request.getRole();
    if (state.isEnabled() && name.equals(AuthState.ROOT)) {
      return Optional.of(AuthRefusal.INVALID_MANAGEMENT);
    }
    if (state.role(name).isEmpty()) {
      return Optional.of(AuthRefusal.ROLE_NOT_FOUND);
    }
    batch.removeAuth(AuthState.keyOfRole(name));
    state = state.withoutRole(name);
    store(
        state.users().stream()
            .filter(user -> user.getRolesList().contains(name))
            .map(user -> without(name, user))
            .toList(),
        batch);
    return changed(nextRevision(), batch);
  }

  private Optional<AuthRefusal> grantPermission(
      AuthRoleGrantPermissionRequest request, ApplyBatch batch) {
    if (!request.hasPerm()) {
      return Optional.of(AuthRefusal.PERMISSION_NOT_GIVEN);
    }
    Permission granted = request.getPerm();
    if (granted.getKey().isEmpty()
        || KeyRange.of(granted.getKey(), granted.getRangeEnd()).isEmpty()) {
      return Optional.of(AuthRefusal.INVALID_MANAGEMENT);
    }
    Optional<Role> role = state.role(request.getName());
    if (role.isEmpty()) {
      return Optional.of(AuthRefusal.ROLE_NOT_FOUND);
    }
    store(with(granted, role.get()), batch);
    return changed(nextRevision(), batch);
  }

  /// Returns a copy of the role with the permission added. It replaces an existing permission for
  /// the same range, or is otherwise inserted after those with an equal or smaller key.
  private static Role with(Permission granted, Role role) {
    List<Permission> all = new ArrayList<>(role.getKeyPermissionList());
    int at = 0;
    while (at < all.size() && KEY_ORDER.compare(all.get(at).getKey(), granted.getKey()) <= 0) {
      if (isFor(granted.getKey(), granted.getRangeEnd(), all.get(at))) {
        all.remove(at);
        break;
      }
      at++;
    }
    all.add(at, granted);
    return role.toBuilder().clearKeyPermission().addAllKeyPermission(all).build();
  }

  private Optional<AuthRefusal> revokePermission(
      AuthRoleRevokePermissionRequest request, ApplyBatch batch) {
    Optional<Role> role = state.role(request.getRole());
    if (role.isEmpty()) {
      return Optional.of(AuthRefusal.ROLE_NOT_FOUND);
    }
    List<Permission> rest = new ArrayList<>(role.get().getKeyPermissionList());
    if (!rest.removeIf(each -> isFor(request.getKey(), request.getRangeEnd(), each))) {
      return Optional.of(AuthRefusal.PERMISSION_NOT_GRANTED);
    }
    store(role.get().toBuilder().clearKeyPermission().addAllKeyPermission(rest).build(), batch);
    return changed(nextRevision(), batch);
  }

  private static boolean isFor(ByteString key, ByteString rangeEnd, Permission permission) {
    return permission.getKey().equals(key) && permission.getRangeEnd().equals(rangeEnd);
  }

  private void store(List<User> users, ApplyBatch batch) {
    for (User user : users) {
      batch.putAuth(AuthState.keyOfUser(user.getName().toStringUtf8()), user.toByteString());
    }
    state = state.with(users);
  }

  private void store(Role role, ApplyBatch batch) {
    batch.putAuth(AuthState.keyOfRole(role.getName().toStringUtf8()), role.toByteString());
    state = state.with(role);
  }

  private AuthStatus nextRevision() {
    return state.status().toBuilder().setRevision(state.revision() + 1).build();
  }

  /// Completes a change. Readers see the new state atomically with this batch's keys.
  private Optional<AuthRefusal> changed(AuthStatus status, ApplyBatch batch) {
    state = state.with(status);
    batch.putAuth(AuthState.keyOfStatus(), status.toByteString());
    batch.decodedAuth(state);
    leaseWriters.forgetAll();
    return Optional.empty();
  }
}
