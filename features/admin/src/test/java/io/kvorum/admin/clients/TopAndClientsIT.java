package io.kvorum.admin.clients;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.kvorum.admin.AdminFeature;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.AdminGrpc.AdminBlockingStub;
import io.kvorum.proto.admin.ClientLoad;
import io.kvorum.proto.admin.ClientsRequest;
import io.kvorum.proto.admin.Connection;
import io.kvorum.proto.admin.DisconnectRequest;
import io.kvorum.proto.admin.MemberClients;
import io.kvorum.proto.admin.MemberLoad;
import io.kvorum.proto.admin.PrefixLoad;
import io.kvorum.proto.admin.TopRequest;
import io.kvorum.proto.admin.TopResponse;
import io.kvorum.proto.admin.WatchInfo;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.server.BlockingCall;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.JsonChannel;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.member.StartupException;
import io.kvorum.server.rpc.RpcTable;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpClient;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `Top`, `Clients` and `Disconnect` (spec/admin.md §5) on three members. The operator always
/// asks the first member, about clients of the other two.
class TopAndClientsIT {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private static final List<EmbeddedMember> members = new ArrayList<>();
  private static final List<KvorumServer> servers = new ArrayList<>();
  private static final Metadata asRoot = new Metadata();
  private static Path socket;
  private static ManagedChannel operator;
  private static AdminBlockingStub admin;

  private final List<ManagedChannel> channels = new ArrayList<>();

  @BeforeAll
  static void startCluster(@TempDir Path directory) throws Exception {
    socket = directory.resolve("b.sock");
    for (String name : List.of("a", "b", "c")) {
      members.add(EmbeddedMember.in(directory, name));
    }
    members.stream()
        .map(member ->
            CompletableFuture.supplyAsync(() -> start(member), Thread.ofPlatform().daemon()::start))
        .toList()
        .forEach(server -> servers.add(server.join()));
    operator = open(0, "operator");
    var auth = AuthGrpc.newBlockingStub(operator);
    for (String user : List.of("root", "guest")) {
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(user).setPassword(user).build());
    }
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    asRoot.merge(authenticate("root"));
    admin = AdminGrpc.newBlockingStub(with(asRoot, operator));
  }

  private static KvorumServer start(EmbeddedMember member) {
    KvorumServer.Builder builder =
        member
            .builder(members)
            .features(List.of(new AdminFeature()))
            .set("bcrypt-cost", "4")
            .set("election-timeout", "1000");
    if (member.name().equals("b")) {
      builder.set(
          "listen-client-urls", "http://127.0.0.1:" + member.clientPort() + ",unix://" + socket);
    }
    try {
      return builder.start();
    } catch (StartupException e) {
      throw new AssertionError(e);
    }
  }

  @AfterEach
  void closeClients() {
    channels.forEach(ManagedChannel::shutdownNow);
  }

  @AfterAll
  static void stopCluster() {
    operator.shutdownNow();
    servers.forEach(KvorumServer::close);
    members.forEach(member -> assertThat(member.exitCodes()).isEmpty());
  }

  @Test
  void noisyClientOnTwoMembers_reconnectsOften_isRankedFirstWithItsPrefix() {
    eventually()
        .untilAsserted(() -> {
          for (int i = 0; i < 6; i++) {
            var kv = KVGrpc.newBlockingStub(connect(1 + i % 2, "noisy"));
            for (int j = 0; j < 20; j++) {
              var _ = kv.put(put("/registry/pods/ns" + j + "/x", 100));
            }
            channels.getLast().shutdownNow();
          }

          TopResponse top = admin.top(TopRequest.newBuilder().setLimit(1).build());

          assertThat(top.getClientsList()).hasSize(1);
          ClientLoad client = top.getClients(0);
          assertThat(client.getUserAgent()).startsWith("noisy");
          assertThat(client.getHost()).isEqualTo("127.0.0.1");
          assertThat(client.getPrincipal()).isEqualTo("root");
          assertThat(client.getLoad().getWrites()).isPositive();
          assertThat(client.getLoad().getReceivedBytes())
              .isGreaterThan(100 * client.getLoad().getWrites());
          assertThat(top.getPrefixesList())
              .extracting(PrefixLoad::getPrefix, PrefixLoad::getLoad)
              .containsExactly(tuple(copyFromUtf8("/registry/pods/"), client.getLoad()));
          assertThat(top.getMembersList())
              .allMatch(member -> member.getLoad().getWrites() < client.getLoad().getWrites());
          assertThat(top.getMembersList()).filteredOn(MemberLoad::getLeader).hasSize(1);
        });
  }

  @Test
  void rangesBuiltOffTheEventLoop_read_theirBytesAreCounted() {
    var writer = KVGrpc.newBlockingStub(connect(1, "writer"));
    var reader = KVGrpc.newBlockingStub(connect(1, "reader"));
    var _ = writer.put(put("large/medium", 100_000));
    var _ = writer.put(put("large/huge", 1_000_000));

    int bytes = 0;
    for (String key : List.of("large/medium", "large/huge")) {
      bytes +=
          reader
              .range(RangeRequest.newBuilder().setKey(copyFromUtf8(key)).build())
              .getSerializedSize();
    }

    long expected = bytes;
    eventually().until(() -> connection("reader").getLoad().getSentBytes() == expected);
    assertThat(connection("reader").getLoad().getReads()).isEqualTo(2);
  }

  @Test
  void rejectedCalls_made_areCounted() {
    var _ = connect(1, "rejected");
    var anonymous = AdminGrpc.newBlockingStub(channels.getLast());
    for (int i = 0; i < 3; i++) {
      assertThatThrownBy(() -> anonymous.top(TopRequest.getDefaultInstance()))
          .hasMessageContaining("user name is empty");
    }

    eventually().until(() -> connection("rejected").getLoad().getOther() == 3);
    assertThat(connection("rejected").getPrincipal()).isEmpty();
  }

  @Test
  void stalledWatcher_writesContinue_lagIsReportedUntilItReads() {
    ClientCall<WatchRequest, WatchResponse> watch =
        connect(1, "stalled").newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
    watch.start(new ClientCall.Listener<>() {}, new Metadata());
    watch.sendMessage(watch("queue/", "queue0"));
    eventually().until(() -> connection("stalled").getWatchCount() == 1);
    var kv = KVGrpc.newBlockingStub(connect(1, "producer"));

    eventually()
        .until(() -> {
          var _ = kv.put(put("queue/item", 500_000));
          return connection("stalled").getWatches(0).getLagRevisions() >= 3;
        });

    assertThat(connection("stalled").getWatchesList())
        .extracting(WatchInfo::getKey, WatchInfo::getRangeEnd)
        .containsExactly(tuple(copyFromUtf8("queue/"), copyFromUtf8("queue0")));
    watch.request(Integer.MAX_VALUE);
    eventually().until(() -> connection("stalled").getWatches(0).getLagRevisions() == 0);
  }

  @Test
  void leases_grantedAndRenewed_areListedWithTheirConnection() throws Exception {
    var granter = LeaseGrpc.newBlockingStub(connect(1, "granter"));
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
    long first = granter.leaseGrant(grant).getID();
    long second = granter.leaseGrant(grant).getID();

    try (var keepAlive =
        new BlockingCall<>(
            connect(2, "renewer"), LeaseGrpc.getLeaseKeepAliveMethod(), new Metadata())) {
      for (long id : List.of(first, 404L)) {
        keepAlive.send(LeaseKeepAliveRequest.newBuilder().setID(id).build());
        assertThat(keepAlive.next()).isPresent();
      }
    }

    assertThat(connection("granter").getLeasesList()).containsExactly(second, first);
    assertThat(connection("renewer").getLeasesList()).containsExactly(first);
    assertThat(connection("renewer").getLoad().getOther()).isEqualTo(2);
  }

  @Test
  void webSocketWithManyWatches_listed_watchesAndKeysAreBounded() throws Exception {
    String address = "127.0.0.1:" + members.get(1).clientPort();
    try (var json = new JsonChannel(RpcTable.SERVER, HttpClient.newHttpClient(), address, "");
        var watch = new BlockingCall<>(json, WatchGrpc.getWatchMethod(), asRoot)) {
      for (int i = 0; i < 12; i++) {
        watch.send(watch("k".repeat(1_000), ""));
        assertThat(watch.next()).isPresent();
      }

      Connection connection = connection("Java-http-client");

      assertThat(connection.getAddress()).matches("127\\.0\\.0\\.1:\\d+");
      assertThat(connection.getPrincipal()).isEqualTo("root");
      assertThat(connection.getWatchCount()).isEqualTo(12);
      assertThat(connection.getWatchesList())
          .hasSize(10)
          .containsOnly(WatchInfo.newBuilder().setKey(copyFromUtf8("k".repeat(128))).build());
      assertThat(admin.top(TopRequest.getDefaultInstance()).getMembersList())
          .anyMatch(member -> member.getWatches() >= 12 && member.getConnections() >= 1);
    }
  }

  @Test
  void jsonClientOnUnixSocket_listed_hasUserAgentAndLoad() throws IOException {
    try (SocketChannel client = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      String request =
          "POST /v3/kv/range HTTP/1.1\r\nHost: b\r\nUser-Agent: sidecar\r\nContent-Length: 14\r\n"
              + "\r\n{\"key\":\"YQ==\"}";
      client.write(ByteBuffer.wrap(request.getBytes(US_ASCII)));
      client.read(ByteBuffer.allocate(1));

      assertThat(connection("sidecar").getAddress()).isEqualTo("unix");
      assertThat(connection("sidecar").getLoad().getReads()).isEqualTo(1);
    }
  }

  @Test
  void clientOfAnotherMember_disconnected_onlyItsCallsFail() throws Exception {
    try (var victim = openWatch(connect(2, "victim"));
        var bystander = openWatch(connect(2, "bystander"))) {
      DisconnectRequest request =
          DisconnectRequest.newBuilder().setId(connection("victim").getId()).build();

      var _ = admin.disconnect(request);

      assertThat(victim.next()).isEmpty();
      assertThat(victim.closeStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
      bystander.send(watch("b", ""));
      assertThat(bystander.next()).isPresent();
      assertThatThrownBy(() -> admin.disconnect(request))
          .hasMessageStartingWith("NOT_FOUND: kvorum: connection not found");
    }
  }

  @Test
  void userWithoutRootRole_disconnectsClient_isDeniedAndClientStays() throws Exception {
    var guest = AdminGrpc.newBlockingStub(with(authenticate("guest"), operator));
    try (var _ = openWatch(connect(1, "protected"))) {
      long id = connection("protected").getId();

      assertThatThrownBy(() -> guest.disconnect(DisconnectRequest.newBuilder().setId(id).build()))
          .hasMessageStartingWith("PERMISSION_DENIED");

      assertThat(connection("protected").getId()).isEqualTo(id);
    }
  }

  @Test
  void negativeLimit_requested_isRejected() {
    assertThatThrownBy(() -> admin.top(TopRequest.newBuilder().setLimit(-1).build()))
        .hasMessage("INVALID_ARGUMENT: kvorum: the limit must not be negative");
    assertThatThrownBy(() -> admin.clients(ClientsRequest.newBuilder().setLimit(-1).build()))
        .hasMessage("INVALID_ARGUMENT: kvorum: the limit must not be negative");
  }

  @Test
  void memberIsDown_called_itIsReportedAsUnreachable() {
    servers.get(2).close();
    try {
      assertThat(admin.top(TopRequest.getDefaultInstance()).getMembersList())
          .extracting(member -> member.getMember().getName(), MemberLoad::getReachable)
          .containsExactlyInAnyOrder(tuple("a", true), tuple("b", true), tuple("c", false));
      assertThat(admin.clients(ClientsRequest.getDefaultInstance()).getMembersList())
          .extracting(member -> member.getMember().getName(), MemberClients::getReachable)
          .containsExactlyInAnyOrder(tuple("a", true), tuple("b", true), tuple("c", false));
      assertThatThrownBy(() -> admin.disconnect(DisconnectRequest.getDefaultInstance()))
          .hasMessage(
              "NOT_FOUND: kvorum: connection not found, but 1 of 3 members did not respond");
    } finally {
      servers.set(2, start(members.get(2)));
      eventually()
          .until(() ->
              admin.top(TopRequest.getDefaultInstance()).getMembersList().stream()
                  .allMatch(MemberLoad::getReachable));
      asRoot.discardAll(TOKEN); // a restart invalidates simple tokens on that member
      asRoot.merge(authenticate("root"));
    }
  }

  private static ConditionFactory eventually() {
    return await().pollDelay(Duration.ZERO).atMost(Duration.ofSeconds(60));
  }

  private static ManagedChannel open(int member, String userAgent) {
    return Grpc.newChannelBuilderForAddress(
            "127.0.0.1", members.get(member).clientPort(), InsecureChannelCredentials.create())
        .userAgent(userAgent)
        .build();
  }

  /// Opens a new connection whose calls are made as root.
  private Channel connect(int member, String userAgent) {
    channels.add(open(member, userAgent));
    return with(asRoot, channels.getLast());
  }

  private static Channel with(Metadata headers, Channel channel) {
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static Metadata authenticate(String user) {
    AuthenticateRequest request =
        AuthenticateRequest.newBuilder().setName(user).setPassword(user).build();
    Metadata headers = new Metadata();
    headers.put(TOKEN, AuthGrpc.newBlockingStub(operator).authenticate(request).getToken());
    return headers;
  }

  private static Optional<Connection> find(String userAgent) {
    return admin.clients(ClientsRequest.getDefaultInstance()).getMembersList().stream()
        .flatMap(member -> member.getConnectionsList().stream())
        .filter(connection -> connection.getUserAgent().startsWith(userAgent))
        .findAny();
  }

  private static Connection connection(String userAgent) {
    return eventually().until(() -> find(userAgent), Optional::isPresent).orElseThrow();
  }

  private static BlockingCall<WatchRequest, WatchResponse> openWatch(Channel channel)
      throws InterruptedException {
    var call = new BlockingCall<>(channel, WatchGrpc.getWatchMethod(), new Metadata());
    call.send(watch("a", ""));
    assertThat(call.next()).isPresent();
    return call;
  }

  private static WatchRequest watch(String key, String rangeEnd) {
    return WatchRequest.newBuilder()
        .setCreateRequest(
            WatchCreateRequest.newBuilder()
                .setKey(copyFromUtf8(key))
                .setRangeEnd(copyFromUtf8(rangeEnd)))
        .build();
  }

  private static PutRequest put(String key, int valueBytes) {
    return PutRequest.newBuilder()
        .setKey(copyFromUtf8(key))
        .setValue(ByteString.copyFrom(new byte[valueBytes]))
        .build();
  }
}
