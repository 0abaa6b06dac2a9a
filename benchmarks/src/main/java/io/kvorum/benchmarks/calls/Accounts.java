package io.kvorum.benchmarks.calls;

import static io.kvorum.benchmarks.calls.Call.Scope.CONCURRENT;
import static io.kvorum.benchmarks.calls.Call.Scope.SERIAL;
import static io.kvorum.benchmarks.calls.Check.EXACT;
import static io.kvorum.benchmarks.calls.Check.SUCCESS;
import static io.kvorum.benchmarks.calls.Check.WITHOUT_REVISIONS;

import com.google.protobuf.ByteString;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.auth.UserAddOptions;
import io.kvorum.proto.etcd.AuthDisableRequest;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.proto.etcd.AuthRoleGetRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthRoleListRequest;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.proto.etcd.AuthStatusRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.proto.etcd.AuthUserGetRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthUserListRequest;
import io.kvorum.proto.etcd.AuthUserRevokeRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import java.util.List;
import java.util.random.RandomGenerator;

/// The users and roles of a server, and the calls that manage them.
final class Accounts {
  /// Has a role of the same name, with access to all keys.
  static final String USER = "bench";

  private static final String ROOT = "root";
  private static final String PASSWORD = "benchmark-password";
  private static final ByteString NUL = ByteString.copyFrom(new byte[1]);

  private Accounts() {}

  static void create(Client client) {
    addRole(client, USER);
    for (String name : List.of(ROOT, USER)) {
      client.call(
          AuthGrpc.getUserAddMethod(),
          AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD).build());
      grantRole(client, name, name);
    }
  }

  static void enable(Client client) {
    client.call(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
  }

  static GrpcClient authenticate(GrpcClient client, String user) {
    AuthenticateRequest request =
        AuthenticateRequest.newBuilder().setName(user).setPassword(PASSWORD).build();
    return client.withToken(
        client.call(AuthGrpc.getAuthenticateMethod(), request).parse().getToken());
  }

  static void disable(GrpcClient client) {
    authenticate(client, ROOT)
        .call(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
  }

  static List<Call> calls() {
    return List.of(
        Call.of(
            "AuthStatus",
            CONCURRENT,
            WITHOUT_REVISIONS,
            (client, _) ->
                List.of(
                    client.call(
                        AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance()))),
        Call.of(
            "UserList, UserGet, RoleList and RoleGet",
            CONCURRENT,
            EXACT,
            (client, _) -> read(client)),
        Call.of(
            "a user and a role are added, granted, revoked and deleted",
            SERIAL,
            EXACT,
            Accounts::addAndDelete),
        Call.of(
            "UserChangePassword",
            SERIAL,
            EXACT,
            (client, _) ->
                List.of(
                    client.call(
                        AuthGrpc.getUserChangePasswordMethod(),
                        AuthUserChangePasswordRequest.newBuilder()
                            .setName(USER)
                            .setPassword(PASSWORD)
                            .build()))),
        Call.of(
            "AuthEnable, Authenticate and AuthDisable",
            SERIAL,
            SUCCESS,
            (client, _) -> {
              enable(client);
              disable(client);
              return List.of();
            }));
  }

  private static List<Response<?>> read(Client client) {
    return List.of(
        client.call(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance()),
        client.call(
            AuthGrpc.getUserGetMethod(), AuthUserGetRequest.newBuilder().setName(USER).build()),
        client.call(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance()),
        client.call(
            AuthGrpc.getRoleGetMethod(), AuthRoleGetRequest.newBuilder().setRole(USER).build()));
  }

  private static List<Response<?>> addAndDelete(Client client, RandomGenerator random) {
    String name = Long.toHexString(random.nextLong());
    return List.of(
        addRole(client, name),
        client.call(
            AuthGrpc.getUserAddMethod(),
            AuthUserAddRequest.newBuilder()
                .setName(name)
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                .build()),
        grantRole(client, name, name),
        client.call(
            AuthGrpc.getUserRevokeRoleMethod(),
            AuthUserRevokeRoleRequest.newBuilder().setName(name).setRole(name).build()),
        client.call(
            AuthGrpc.getRoleRevokePermissionMethod(),
            AuthRoleRevokePermissionRequest.newBuilder()
                .setRole(name)
                .setKey(NUL)
                .setRangeEnd(NUL)
                .build()),
        client.call(
            AuthGrpc.getUserDeleteMethod(),
            AuthUserDeleteRequest.newBuilder().setName(name).build()),
        client.call(
            AuthGrpc.getRoleDeleteMethod(),
            AuthRoleDeleteRequest.newBuilder().setRole(name).build()));
  }

  private static Response<?> addRole(Client client, String name) {
    client.call(AuthGrpc.getRoleAddMethod(), AuthRoleAddRequest.newBuilder().setName(name).build());
    Permission.Builder all =
        Permission.newBuilder().setPermType(Permission.Type.READWRITE).setKey(NUL).setRangeEnd(NUL);
    return client.call(
        AuthGrpc.getRoleGrantPermissionMethod(),
        AuthRoleGrantPermissionRequest.newBuilder().setName(name).setPerm(all).build());
  }

  private static Response<?> grantRole(Client client, String user, String role) {
    return client.call(
        AuthGrpc.getUserGrantRoleMethod(),
        AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
  }
}
