package io.kvorum.cli.features;

import static io.kvorum.proto.auth.Permission.Type.READWRITE;
import static io.kvorum.replica.auth.AuthRecords.allow;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.HistoryUsageRequest;
import io.kvorum.proto.admin.PurgeRequest;
import io.kvorum.proto.admin.RevisionInfo;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.auth.UserAddOptions;
import io.kvorum.proto.etcd.AuthDisableRequest;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthGrpc.AuthBlockingStub;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.JsonChannel;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.TlsFlags;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.rpc.RpcTable;
import io.kvorum.server.transport.tls.TestCa;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// With `--client-cert-auth`, the certificate's common name is the user name (spec/api.md §3.7).
/// Alice can write key `a`.
@Tag("slow")
class ClientCertAuthIT {
  @TempDir private Path directory;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private TestCa ca;
  private EmbeddedMember embedded;
  private @Nullable KvorumServer member;

  @BeforeEach
  void createCa() throws Exception {
    ca = new TestCa(directory.resolve("certificates"));
    embedded = EmbeddedMember.in(directory, "alone");
  }

  /// Starts a member that trusts the CA.
  private void start() throws Exception {
    TlsConfig.KeyPair server = ca.issue("server", "127.0.0.1");
    TlsFlags tls = TlsFlags.of(server.certificate(), server.key()).withTrustedCa(ca.certificate());
    member =
        embedded
            .builder(List.of(embedded))
            .features(Features.ALL)
            .set("listen-client-urls", "https://127.0.0.1:" + embedded.clientPort())
            .setAll(tls.withClientCertAuth().forClients())
            .start();
    enableAuth(AuthGrpc.newBlockingStub(connect("root")));
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    if (member != null) {
      member.close();
    }
    assertThat(embedded.exitCodes()).isEmpty();
  }

  private static void enableAuth(AuthBlockingStub auth) {
    for (String name : List.of("root", "alice")) {
      var _ =
          auth.userAdd(
              AuthUserAddRequest.newBuilder()
                  .setName(name)
                  .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                  .build());
    }
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("writer").build());
    var _ =
        auth.roleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName("writer")
                .setPerm(allow(READWRITE, "a", ""))
                .build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("alice").setRole("writer").build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private Channel connect(String commonName) throws Exception {
    TlsConfig.KeyPair own = ca.issue(commonName);
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(
                "127.0.0.1",
                embedded.clientPort(),
                TlsChannelCredentials.newBuilder()
                    .trustManager(InsecureTrustManagerFactory.INSTANCE.getTrustManagers())
                    .keyManager(own.certificate().toFile(), own.key().toFile())
                    .build())
            .build();
    channels.add(channel);
    return channel;
  }

  private static void put(Channel channel, String key) {
    var _ =
        KVGrpc.newBlockingStub(channel)
            .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
  }

  private static String putError(Channel channel, String key) {
    return String.valueOf(
        catchThrowableOfType(StatusRuntimeException.class, () -> put(channel, key))
            .getStatus()
            .getDescription());
  }

  @Test
  void clients_withCertificates_haveTheirUsersPermissions() throws Exception {
    start();

    put(connect("root"), "b");
    put(connect("alice"), "a");

    assertThat(putError(connect("alice"), "b")).isEqualTo("etcdserver: permission denied");
    assertThat(putError(connect("stranger"), "a")).isEqualTo("etcdserver: permission denied");
  }

  @Test
  void authDisabled_keyWrittenAndPurged_hasTheCertificateAsItsAuthor() throws Exception {
    start();
    Channel root = connect("root");
    var _ = AuthGrpc.newBlockingStub(root).authDisable(AuthDisableRequest.getDefaultInstance());
    put(connect("kube-apiserver-etcd-client"), "a");
    put(root, "b");
    var admin = AdminGrpc.newBlockingStub(root);

    var _ =
        KVGrpc.newBlockingStub(root).compact(CompactionRequest.newBuilder().setRevision(3).build());
    var _ = admin.purge(PurgeRequest.newBuilder().setRevision(3).build());

    RevisionInfo modified =
        admin
            .show(ShowRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build())
            .getModified();
    assertThat(modified.getPrincipal()).isEqualTo("kube-apiserver-etcd-client");
    assertThat(modified.getTimeMillis()).isPositive();
  }

  @Test
  void userWithoutRoot_purgesOrAsksForTheHistoryUsage_isDenied() throws Exception {
    start();
    var admin = AdminGrpc.newBlockingStub(connect("alice"));

    assertThatThrownBy(() -> admin.purge(PurgeRequest.newBuilder().setRevision(1).build()))
        .hasMessageStartingWith("PERMISSION_DENIED");
    assertThatThrownBy(() -> admin.historyUsage(HistoryUsageRequest.getDefaultInstance()))
        .hasMessageStartingWith("PERMISSION_DENIED");
  }

  /// The certificate identifies the gateway, not its client.
  @Test
  void callThroughGateway_withGatewayCertificate_isAnonymous() throws Exception {
    start();
    Metadata gatewayHeaders = new Metadata();
    gatewayHeaders.put(
        Metadata.Key.of("grpcgateway-accept", Metadata.ASCII_STRING_MARSHALLER), "*/*");
    Channel gateway =
        ClientInterceptors.intercept(
            connect("root"), MetadataUtils.newAttachHeadersInterceptor(gatewayHeaders));

    assertThat(putError(gateway, "a")).isEqualTo("etcdserver: user name is empty");
  }

  /// The client must learn that the gateway does not authenticate by certificate.
  @Test
  void gateway_calledWithCertificate_rejectsCall() throws Exception {
    start();
    URI uri = URI.create("https://127.0.0.1:" + embedded.clientPort() + "/v3/kv/range");
    try (HttpClient http = HttpClient.newBuilder().sslContext(ca.clientContext("alice")).build()) {
      HttpResponse<String> response =
          http.send(
              HttpRequest.newBuilder(uri).POST(HttpRequest.BodyPublishers.noBody()).build(),
              HttpResponse.BodyHandlers.ofString());

      assertThat(response.version()).isEqualTo(HttpClient.Version.HTTP_2);
      assertThat(response.statusCode()).isEqualTo(400);
      assertThat(response.body())
          .startsWith("CommonName of client sending a request against gateway");
    }
  }

  /// Patroni and APISIX connect with such a certificate and authenticate with a password.
  @Test
  void gateway_certificateWithoutCommonName_authorizesByToken() throws Exception {
    start();
    AuthBlockingStub root = AuthGrpc.newBlockingStub(connect("root"));
    var _ = root.userAdd(AuthUserAddRequest.newBuilder().setName("bob").setPassword("pw").build());
    var _ =
        root.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("bob").setRole("writer").build());
    try (JsonChannel json =
        new JsonChannel(
            RpcTable.SERVER,
            HttpClient.newBuilder().sslContext(ca.clientContext("")).build(),
            "127.0.0.1:" + embedded.clientPort(),
            "s")) {
      Metadata headers = new Metadata();
      headers.put(
          Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
          AuthGrpc.newBlockingStub(json)
              .authenticate(
                  AuthenticateRequest.newBuilder().setName("bob").setPassword("pw").build())
              .getToken());
      Channel bob =
          ClientInterceptors.intercept(json, MetadataUtils.newAttachHeadersInterceptor(headers));

      put(bob, "a");

      assertThat(putError(bob, "b")).isEqualTo("etcdserver: permission denied");
      assertThat(putError(json, "a")).isEqualTo("etcdserver: user name is empty");
    }
  }
}
