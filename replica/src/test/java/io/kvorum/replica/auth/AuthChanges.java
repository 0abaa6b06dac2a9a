package io.kvorum.replica.auth;

import com.google.protobuf.ByteString;
import io.kvorum.proto.auth.Permission;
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
import io.kvorum.proto.etcd.AuthUserRevokeRoleRequest;
import io.kvorum.replica.proto.command.AuthChange;
import io.kvorum.replica.proto.command.Authenticate;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.List;

/// Builds commands for users and roles.
public final class AuthChanges {
  private AuthChanges() {}

  /// Returns the commands that create `root` and enable auth.
  public static List<LogCommand.Builder> enableWithRoot() {
    return List.of(addUser("root"), grantRole("root", "root"), enable());
  }

  static LogCommand.Builder enable() {
    return change(AuthChange.newBuilder().setEnable(AuthEnableRequest.getDefaultInstance()));
  }

  static LogCommand.Builder disable() {
    return change(AuthChange.newBuilder().setDisable(AuthDisableRequest.getDefaultInstance()));
  }

  public static LogCommand.Builder addUser(String name) {
    return change(
        AuthChange.newBuilder()
            .setUserAdd(
                AuthUserAddRequest.newBuilder().setName(name).setHashedPassword("aGFzaA==")));
  }

  static LogCommand.Builder deleteUser(String name) {
    return change(
        AuthChange.newBuilder().setUserDelete(AuthUserDeleteRequest.newBuilder().setName(name)));
  }

  static LogCommand.Builder changePassword(String name) {
    return change(
        AuthChange.newBuilder()
            .setUserChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                    .setName(name)
                    .setHashedPassword("b3RoZXI=")));
  }

  public static LogCommand.Builder grantRole(String user, String role) {
    return change(
        AuthChange.newBuilder()
            .setUserGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role)));
  }

  static LogCommand.Builder revokeRole(String user, String role) {
    return change(
        AuthChange.newBuilder()
            .setUserRevokeRole(AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role)));
  }

  public static LogCommand.Builder addRole(String name) {
    return change(
        AuthChange.newBuilder().setRoleAdd(AuthRoleAddRequest.newBuilder().setName(name)));
  }

  static LogCommand.Builder deleteRole(String name) {
    return change(
        AuthChange.newBuilder().setRoleDelete(AuthRoleDeleteRequest.newBuilder().setRole(name)));
  }

  public static LogCommand.Builder grant(String role, Permission permission) {
    return change(
        AuthChange.newBuilder()
            .setRoleGrantPermission(
                AuthRoleGrantPermissionRequest.newBuilder().setName(role).setPerm(permission)));
  }

  public static LogCommand.Builder revoke(String role, String key, String rangeEnd) {
    return change(
        AuthChange.newBuilder()
            .setRoleRevokePermission(
                AuthRoleRevokePermissionRequest.newBuilder()
                    .setRole(role)
                    .setKey(ByteString.copyFromUtf8(key))
                    .setRangeEnd(ByteString.copyFromUtf8(rangeEnd))));
  }

  private static LogCommand.Builder change(AuthChange.Builder change) {
    return LogCommand.newBuilder().setAuthChange(change);
  }

  public static LogCommand.Builder authenticate(String user, long authRevision, String secret) {
    return LogCommand.newBuilder()
        .setAuthenticate(
            Authenticate.newBuilder()
                .setName(user)
                .setAuthRevision(authRevision)
                .setSecretHash(SimpleTokenProvider.hashSecret(secret)));
  }
}
