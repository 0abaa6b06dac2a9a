package io.kvorum.client.core;

import com.google.protobuf.ByteString;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.auth.UserAddOptions;
import io.kvorum.proto.etcd.AuthDisableRequest;
import io.kvorum.proto.etcd.AuthDisableResponse;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthEnableResponse;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleAddResponse;
import io.kvorum.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.proto.etcd.AuthRoleDeleteResponse;
import io.kvorum.proto.etcd.AuthRoleGetRequest;
import io.kvorum.proto.etcd.AuthRoleGetResponse;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionResponse;
import io.kvorum.proto.etcd.AuthRoleListRequest;
import io.kvorum.proto.etcd.AuthRoleListResponse;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionResponse;
import io.kvorum.proto.etcd.AuthStatusRequest;
import io.kvorum.proto.etcd.AuthStatusResponse;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserAddResponse;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthUserChangePasswordResponse;
import io.kvorum.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.proto.etcd.AuthUserDeleteResponse;
import io.kvorum.proto.etcd.AuthUserGetRequest;
import io.kvorum.proto.etcd.AuthUserGetResponse;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleResponse;
import io.kvorum.proto.etcd.AuthUserListRequest;
import io.kvorum.proto.etcd.AuthUserListResponse;
import io.kvorum.proto.etcd.AuthUserRevokeRoleRequest;
import io.kvorum.proto.etcd.AuthUserRevokeRoleResponse;
import java.util.concurrent.CompletableFuture;

/// Manages users, roles and permissions. Users are granted roles, and roles are granted permissions
/// on key ranges. Permissions are enforced only while auth is enabled.
public final class AuthClient {
  private final CallExecutor callExecutor;

  AuthClient(CallExecutor callExecutor) {
    this.callExecutor = callExecutor;
  }

  /// Enables auth, after which every request requires an authorized user. A `root` user with the
  /// `root` role must exist.
  public CompletableFuture<AuthEnableResponse> enable() {
    return callExecutor.write(
        AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
  }

  /// Disables auth, which allows all requests.
  public CompletableFuture<AuthDisableResponse> disable() {
    return callExecutor.write(
        AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
  }

  /// Returns whether auth is enabled, and the auth revision.
  public CompletableFuture<AuthStatusResponse> status() {
    return callExecutor.read(
        AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
  }

  public CompletableFuture<AuthUserAddResponse> addUser(String name, String password) {
    return callExecutor.write(
        AuthGrpc.getUserAddMethod(),
        AuthUserAddRequest.newBuilder().setName(name).setPassword(password).build());
  }

  /// Adds a user who authenticates with a client certificate. The name must be the certificate's
  /// common name.
  public CompletableFuture<AuthUserAddResponse> addUserWithoutPassword(String name) {
    return callExecutor.write(
        AuthGrpc.getUserAddMethod(),
        AuthUserAddRequest.newBuilder()
            .setName(name)
            .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
            .build());
  }

  public CompletableFuture<AuthUserDeleteResponse> deleteUser(String name) {
    return callExecutor.write(
        AuthGrpc.getUserDeleteMethod(), AuthUserDeleteRequest.newBuilder().setName(name).build());
  }

  /// Changes a user's password. The user must then re-authenticate.
  public CompletableFuture<AuthUserChangePasswordResponse> changePassword(
      String name, String password) {
    return callExecutor.write(
        AuthGrpc.getUserChangePasswordMethod(),
        AuthUserChangePasswordRequest.newBuilder().setName(name).setPassword(password).build());
  }

  /// Returns a user's roles.
  public CompletableFuture<AuthUserGetResponse> user(String name) {
    return callExecutor.read(
        AuthGrpc.getUserGetMethod(), AuthUserGetRequest.newBuilder().setName(name).build());
  }

  public CompletableFuture<AuthUserListResponse> users() {
    return callExecutor.read(
        AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance());
  }

  public CompletableFuture<AuthUserGrantRoleResponse> grantRole(String user, String role) {
    return callExecutor.write(
        AuthGrpc.getUserGrantRoleMethod(),
        AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
  }

  public CompletableFuture<AuthUserRevokeRoleResponse> revokeRole(String user, String role) {
    return callExecutor.write(
        AuthGrpc.getUserRevokeRoleMethod(),
        AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role).build());
  }

  public CompletableFuture<AuthRoleAddResponse> addRole(String name) {
    return callExecutor.write(
        AuthGrpc.getRoleAddMethod(), AuthRoleAddRequest.newBuilder().setName(name).build());
  }

  /// Deletes a role and revokes it from all users.
  public CompletableFuture<AuthRoleDeleteResponse> deleteRole(String name) {
    return callExecutor.write(
        AuthGrpc.getRoleDeleteMethod(), AuthRoleDeleteRequest.newBuilder().setRole(name).build());
  }

  /// Returns a role's permissions.
  public CompletableFuture<AuthRoleGetResponse> role(String name) {
    return callExecutor.read(
        AuthGrpc.getRoleGetMethod(), AuthRoleGetRequest.newBuilder().setRole(name).build());
  }

  public CompletableFuture<AuthRoleListResponse> roles() {
    return callExecutor.read(
        AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance());
  }

  /// Grants a permission to a role, replacing any existing permission for the same range.
  public CompletableFuture<AuthRoleGrantPermissionResponse> grantPermission(
      String role, Permission permission) {
    return callExecutor.write(
        AuthGrpc.getRoleGrantPermissionMethod(),
        AuthRoleGrantPermissionRequest.newBuilder().setName(role).setPerm(permission).build());
  }

  /// Revokes a permission from a role. `key` and `rangeEnd` must match the grant exactly.
  public CompletableFuture<AuthRoleRevokePermissionResponse> revokePermission(
      String role, ByteString key, ByteString rangeEnd) {
    return callExecutor.write(
        AuthGrpc.getRoleRevokePermissionMethod(),
        AuthRoleRevokePermissionRequest.newBuilder()
            .setRole(role)
            .setKey(key)
            .setRangeEnd(rangeEnd)
            .build());
  }
}
