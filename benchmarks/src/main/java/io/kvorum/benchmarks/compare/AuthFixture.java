package io.kvorum.benchmarks.compare;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AuthDisableRequest;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthGrpc.AuthBlockingStub;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import java.util.List;

/// Enables auth on a member and creates two users with read-write access to all keys. Closing it
/// disables auth and deletes all users.
final class AuthFixture implements AutoCloseable {
  private static final String USER = "bench";
  private static final String PASSWORD = "benchmark-password";
  private static final String NEIGHBOR = "neighbor";
  private static final String ROOT = "root";
  private static final ByteString NUL = ByteString.copyFrom(new byte[1]);

  private final ManagedChannel channel;
  private final AuthBlockingStub auth;
  private final String token;

  AuthFixture(ClusterMember member) {
    channel = member.process().newChannel();
    auth = AuthGrpc.newBlockingStub(channel);
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(USER).build());
    var _ =
        auth.roleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName(USER)
                .setPerm(
                    Permission.newBuilder()
                        .setPermType(Permission.Type.READWRITE)
                        .setKey(NUL)
                        .setRangeEnd(NUL))
                .build());
    for (String name : List.of(ROOT, USER, NEIGHBOR)) {
      var _ =
          auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD).build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder()
                  .setUser(name)
                  .setRole(name.equals(ROOT) ? ROOT : USER)
                  .build());
    }
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    token = authenticate(USER);
  }

  private String authenticate(String name) {
    return auth.authenticate(
            AuthenticateRequest.newBuilder().setName(name).setPassword(PASSWORD).build())
        .getToken();
  }

  /// The first user's token.
  String token() {
    return token;
  }

  /// Authenticates the second user and returns its token.
  String neighborToken() {
    return authenticate(NEIGHBOR);
  }

  @Override
  public void close() {
    Metadata rootHeaders = new Metadata();
    rootHeaders.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), authenticate(ROOT));
    var _ =
        auth.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(rootHeaders))
            .authDisable(AuthDisableRequest.getDefaultInstance());
    for (String name : List.of(ROOT, USER, NEIGHBOR)) {
      var _ = auth.userDelete(AuthUserDeleteRequest.newBuilder().setName(name).build());
    }
    var _ = auth.roleDelete(AuthRoleDeleteRequest.newBuilder().setRole(USER).build());
    channel.shutdownNow();
  }
}
