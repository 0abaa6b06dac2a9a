package io.kvorum.e2e.bounds;

import static io.kvorum.e2e.bounds.LimitsClient.MAX_PAYLOAD_BYTES;
import static io.kvorum.e2e.bounds.LimitsClient.attempt;
import static io.kvorum.e2e.bounds.LimitsClient.burst;
import static io.kvorum.e2e.bounds.LimitsClient.bytes;
import static io.kvorum.e2e.bounds.LimitsClient.countToExceedHeap;
import static io.kvorum.e2e.bounds.LimitsClient.inParallel;
import static io.kvorum.e2e.bounds.LimitsClient.padded;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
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
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/// Drives the Auth service for [LimitsIT]. Leaves as many roles as the members accept, with auth
/// disabled.
final class AuthLimits {
  private static final String ROOT = "root";
  private static final String SHARED_ROLE = "shared";
  private static final int LARGE_ITEMS = countToExceedHeap(MAX_PAYLOAD_BYTES);

  private final LimitsClient client;

  AuthLimits(LimitsClient client) {
    this.client = client;
  }

  void run() {
    auth().userAdd(AuthUserAddRequest.newBuilder().setName(ROOT).setPassword(ROOT).build());
    auth().userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT).build());
    auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(SHARED_ROLE).build());
    addLongNames();
    grantLongPermissions();
    shareManyPermissions();
    authenticate();
    inParallel(LARGE_ITEMS, i -> addRole(padded("", i, 64 << 10).toStringUtf8()));
    burst(() -> auth().roleList(AuthRoleListRequest.getDefaultInstance()));
  }

  private AuthGrpc.AuthBlockingStub auth() {
    return AuthGrpc.newBlockingStub(client.channel());
  }

  private boolean addUser(String name) {
    AuthUserAddRequest request =
        AuthUserAddRequest.newBuilder()
            .setName(name)
            .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
            .build();
    return attempt(() -> auth().userAdd(request)).isPresent();
  }

  private boolean addRole(String name) {
    return attempt(() -> auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build()))
        .isPresent();
  }

  private void grantRole(String user, String role) {
    AuthUserGrantRoleRequest request =
        AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build();
    attempt(() -> auth().userGrantRole(request));
  }

  private boolean grantPermission(ByteString key) {
    AuthRoleGrantPermissionRequest request =
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName(SHARED_ROLE)
            .setPerm(Permission.newBuilder().setKey(key).setPermType(Permission.Type.READWRITE))
            .build();
    return attempt(() -> auth().roleGrantPermission(request)).isPresent();
  }

  /// Calls `add` with strings that together exceed the heap, and returns those that it accepted.
  private static Set<String> addLongStrings(Predicate<String> add) {
    Set<String> accepted = ConcurrentHashMap.newKeySet();
    inParallel(
        2 * LARGE_ITEMS,
        i -> {
          String text = padded("", i, MAX_PAYLOAD_BYTES / 2).toStringUtf8();
          if (add.test(text)) {
            accepted.add(text);
          }
        });
    return accepted;
  }

  private void addLongNames() {
    Set<String> users = addLongStrings(this::addUser);
    burst(() -> auth().userList(AuthUserListRequest.getDefaultInstance()));
    for (String user : users) {
      auth().userGet(AuthUserGetRequest.newBuilder().setName(user).build());
      auth().userDelete(AuthUserDeleteRequest.newBuilder().setName(user).build());
    }
    for (String role : addLongStrings(this::addRole)) {
      grantRole(ROOT, role);
      auth().roleDelete(AuthRoleDeleteRequest.newBuilder().setRole(role).build());
    }
  }

  private void grantLongPermissions() {
    Set<String> keys = addLongStrings(key -> grantPermission(bytes(key)));
    burst(() -> auth().roleGet(AuthRoleGetRequest.newBuilder().setRole(SHARED_ROLE).build()));
    for (String key : keys) {
      auth()
          .roleRevokePermission(
              AuthRoleRevokePermissionRequest.newBuilder()
                  .setRole(SHARED_ROLE)
                  .setKey(bytes(key))
                  .build());
    }
  }

  /// A copy of the permissions for each user would exceed the heap.
  private void shareManyPermissions() {
    inParallel(700, i -> assertThat(grantPermission(bytes("key" + i))).isTrue());
    inParallel(
        700,
        i -> {
          if (addUser("user" + i)) {
            grantRole("user" + i, SHARED_ROLE);
          }
        });
    auth()
        .userRevokeRole(
            AuthUserRevokeRoleRequest.newBuilder().setName("user0").setRole(SHARED_ROLE).build());
  }

  private void authenticate() {
    String password = padded("", 0, 72).toStringUtf8(); // bcrypt's limit
    auth()
        .userChangePassword(
            AuthUserChangePasswordRequest.newBuilder().setName(ROOT).setPassword(password).build());
    auth().authEnable(AuthEnableRequest.getDefaultInstance());
    AuthenticateRequest request =
        AuthenticateRequest.newBuilder().setName(ROOT).setPassword(password).build();
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        auth().authenticate(request).getToken());
    auth()
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .authDisable(AuthDisableRequest.getDefaultInstance());
    assertThat(auth().authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled()).isFalse();
  }
}
