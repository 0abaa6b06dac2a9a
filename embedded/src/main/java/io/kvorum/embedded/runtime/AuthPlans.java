package io.kvorum.embedded.runtime;

import static io.kvorum.replica.auth.AuthState.ROOT;

import com.google.protobuf.ByteString;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.auth.Role;
import io.kvorum.proto.auth.User;
import io.kvorum.proto.etcd.AuthDisableRequest;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.proto.command.AuthChange;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.ServerAdmin;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/// Plans for [ClusterAdmin#update] that change users, roles, or tokens. Like [StorePlans], they are
/// safe to repeat.
final class AuthPlans {
  private AuthPlans() {}

  /// Enables authentication with the user `root`, unless it is already enabled. An earlier attempt
  /// may have been interrupted after any step.
  static List<LogCommand.Builder> enable(ServerAdmin server, ByteString rootPasswordHash) {
    AuthState auth = server.store().auth(AuthState::of);
    if (auth.isEnabled()) {
      return List.of();
    }
    List<AuthChange.Builder> changes = new ArrayList<>();
    if (auth.user(ROOT).isPresent()) {
      changes.add(deleteUser(ROOT));
    }
    if (auth.role(ROOT).isEmpty()) {
      changes.add(change().setRoleAdd(AuthRoleAddRequest.newBuilder().setName(ROOT)));
    }
    String hash = encode(rootPasswordHash);
    changes.add(
        change().setUserAdd(AuthUserAddRequest.newBuilder().setName(ROOT).setHashedPassword(hash)));
    changes.add(
        change()
            .setUserGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT)));
    changes.add(change().setEnable(AuthEnableRequest.getDefaultInstance()));
    return toCommands(changes);
  }

  /// Disables authentication, and deletes all users and roles. If `root` is still set up as
  /// [#enable] left it, it is spared instead, so that its tokens remain valid.
  static List<LogCommand.Builder> reset(ServerAdmin server, Optional<ByteString> rootPasswordHash) {
    AuthState auth = server.store().auth(AuthState::of);
    boolean keepsRoot = rootPasswordHash.filter(hash -> isRootUnchanged(auth, hash)).isPresent();
    List<AuthChange.Builder> changes = new ArrayList<>();
    if (auth.isEnabled() && !keepsRoot) {
      changes.add(change().setDisable(AuthDisableRequest.getDefaultInstance()));
    }
    for (User user : auth.users()) {
      String name = user.getName().toStringUtf8();
      if (!(keepsRoot && name.equals(ROOT))) {
        changes.add(deleteUser(name));
      }
    }
    for (Role role : auth.roles()) {
      String name = role.getName().toStringUtf8();
      if (!(keepsRoot && name.equals(ROOT))) {
        changes.add(change().setRoleDelete(AuthRoleDeleteRequest.newBuilder().setRole(name)));
      }
    }
    return toCommands(changes);
  }

  /// Sets each user's password to its current value, because a password change revokes the user's
  /// tokens.
  ///
  /// @throws IllegalStateException if authentication is disabled
  static List<LogCommand.Builder> invalidateTokens(ServerAdmin server) {
    AuthState auth = server.store().auth(AuthState::of);
    if (!auth.isEnabled()) {
      throw new IllegalStateException("authentication is disabled; see rootPassword()");
    }
    return toCommands(auth.users().stream().map(AuthPlans::rewritePassword).toList());
  }

  /// Adds a user with a role of the same name, unless they exist.
  static List<LogCommand.Builder> addUser(
      ServerAdmin server, String name, ByteString passwordHash) {
    AuthState auth = server.store().auth(AuthState::of);
    List<AuthChange.Builder> changes = new ArrayList<>();
    if (auth.role(name).isEmpty()) {
      changes.add(change().setRoleAdd(AuthRoleAddRequest.newBuilder().setName(name)));
    }
    if (auth.user(name).isEmpty()) {
      changes.add(
          change()
              .setUserAdd(
                  AuthUserAddRequest.newBuilder()
                      .setName(name)
                      .setHashedPassword(encode(passwordHash))));
    }
    changes.add(
        change()
            .setUserGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name)));
    return toCommands(changes);
  }

  static List<LogCommand.Builder> grant(ServerAdmin server, String name, Permission permission) {
    var request = AuthRoleGrantPermissionRequest.newBuilder().setName(name).setPerm(permission);
    return roleOf(server, name).getKeyPermissionList().contains(permission)
        ? List.of()
        : toCommands(List.of(change().setRoleGrantPermission(request)));
  }

  static List<LogCommand.Builder> revoke(ServerAdmin server, String name, Permission permission) {
    var request =
        AuthRoleRevokePermissionRequest.newBuilder()
            .setRole(name)
            .setKey(permission.getKey())
            .setRangeEnd(permission.getRangeEnd());
    return roleOf(server, name).getKeyPermissionList().contains(permission)
        ? toCommands(List.of(change().setRoleRevokePermission(request)))
        : List.of();
  }

  static List<LogCommand.Builder> changePassword(ServerAdmin server, String name, ByteString hash) {
    User user = server.store().auth(AuthState::of).user(name).orElseThrow(() -> missing(name));
    return toCommands(List.of(rewritePassword(user.toBuilder().setPassword(hash).build())));
  }

  private static Role roleOf(ServerAdmin server, String name) {
    return server.store().auth(AuthState::of).role(name).orElseThrow(() -> missing(name));
  }

  private static IllegalStateException missing(String name) {
    return new IllegalStateException("the user " + name + " no longer exists");
  }

  private static boolean isRootUnchanged(AuthState auth, ByteString passwordHash) {
    return auth.isEnabled()
        && auth.user(ROOT).filter(user -> user.getPassword().equals(passwordHash)).isPresent()
        && auth.role(ROOT).filter(role -> role.getKeyPermissionCount() == 0).isPresent();
  }

  private static AuthChange.Builder deleteUser(String name) {
    return change().setUserDelete(AuthUserDeleteRequest.newBuilder().setName(name));
  }

  private static AuthChange.Builder rewritePassword(User user) {
    return change()
        .setUserChangePassword(
            AuthUserChangePasswordRequest.newBuilder()
                .setNameBytes(user.getName())
                .setHashedPassword(encode(user.getPassword())));
  }

  private static String encode(ByteString passwordHash) {
    return Base64.getEncoder().encodeToString(passwordHash.toByteArray());
  }

  private static AuthChange.Builder change() {
    return AuthChange.newBuilder();
  }

  private static List<LogCommand.Builder> toCommands(List<AuthChange.Builder> changes) {
    return changes.stream().map(change -> LogCommand.newBuilder().setAuthChange(change)).toList();
  }
}
