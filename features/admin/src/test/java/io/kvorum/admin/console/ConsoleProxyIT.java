package io.kvorum.admin.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.admin.AdminFeature;
import io.kvorum.admin.client.ForwardingClient;
import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.proto.admin.RevisionsResponse;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.SnapshotResponse;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.rpc.RpcTable;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the server of `kvorum console` against a cluster, and against a fake member that counts
/// its calls.
class ConsoleProxyIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String KEY = "{\"key\":\"aw==\"}";

  private final HttpClient browser =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<AutoCloseable> resources = new ArrayList<>();
  private final FakeMember fake = new FakeMember();
  private URI url = URI.create("");

  @AfterEach
  void close() throws Exception {
    browser.shutdownNow();
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  @Test
  void cluster_losesItsMembersOneByOne_isServedUntilOnlyDoctorWorks(@TempDir Path directory)
      throws Exception {
    List<KvorumServer> servers = startCluster(directory);
    List<URI> endpoints = servers.stream().map(KvorumServer::endpoint).toList();
    enableAuth(endpoints);
    RpcClient.Builder root =
        RpcClient.builder(endpoints).credentials("root", "secret").allowPlaintextCredentials();
    startProxy(root.callTimeout(TIMEOUT));
    String value = Base64.getEncoder().encodeToString(new byte[1 << 20]);
    assertThat(post("/v3/kv/put", "{\"key\":\"aw==\",\"value\":\"" + value + "\"}").statusCode())
        .isEqualTo(200);
    assertThat(post("/v3/kv/put", "{}").body())
        .isEqualTo("{\"code\":3,\"message\":\"etcdserver: key is not provided\"}");

    servers.get(0).close();

    for (int i = 0; i < 10; i++) { // each call goes to a random member
      assertThat(post("/v3/kv/range", KEY).body()).contains(value);
    }
    assertThat(post("/kvorum/v1/history", "{\"selector\":{\"keys\":[\"aw==\"]}}").body())
        .contains("{\"result\":", "root");

    servers.get(1).close();
    await()
        .atMost(TIMEOUT)
        .until(() -> post("/kvorum/v1/doctor", "{}").body().contains("CRITICAL"));
    startProxy(root); // has no token, and cannot obtain one

    assertThat(post("/kvorum/v1/doctor", "{}").body()).contains("CRITICAL");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "0123456789abcdef0123456789abcdef"})
  void missingOrWrongToken_callArrives_isNotForwarded(String token) throws Exception {
    startProxyToFake();
    HttpRequest.Builder request =
        HttpRequest.newBuilder(url.resolve("/v3/kv/put"))
            .POST(HttpRequest.BodyPublishers.ofString(KEY));
    if (!token.isEmpty()) {
      request.header("Authorization", token);
    }

    assertThat(send(request).statusCode()).isEqualTo(401);
    assertThat(fake.calls).hasValue(0);
  }

  @Test
  void foreignPageWithToken_callArrives_isNotForwarded() throws Exception {
    startProxyToFake();

    assertThat(send(request("/v3/kv/put", KEY).header("Origin", "http://evil")).statusCode())
        .isEqualTo(403);
    assertThat(fake.calls).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/v3/kv/put", "/kvorum/v1/rollback"})
  void write_failsWithUnknownOutcome_isNotRetried(String path) throws Exception {
    startProxyToFake();

    HttpResponse<String> response = post(path, "{}");

    assertThat(response.statusCode()).isEqualTo(503);
    assertThat(response.body()).contains("etcdserver: request timed out");
    assertThat(fake.calls).hasValue(1);
  }

  @Test
  void read_failsOnce_isRetried() throws Exception {
    startProxyToFake();

    assertThat(post("/v3/kv/range", KEY).statusCode()).isEqualTo(200);
    assertThat(fake.calls).hasValue(2);
  }

  @Test
  void endlessStream_browserStopsReadingAndLeaves_isPausedAndCanceled() throws Exception {
    startProxyToFake();
    HttpRequest request = request("/v3/maintenance/snapshot", "{}").build();

    try (InputStream body = browser.send(request, BodyHandlers.ofInputStream()).body()) {
      AtomicInteger previous = new AtomicInteger();
      await()
          .atMost(TIMEOUT)
          .during(Duration.ofMillis(300))
          .until(() -> previous.getAndSet(fake.sentChunks.get()) == fake.sentChunks.get());
      assertThat(fake.cancellation).isNotDone();
      assertThat(fake.sentChunks).hasValueLessThan(500); // socket buffers and flow-control windows

      body.skipNBytes(2L * fake.sentChunks.get() * FakeMember.CHUNK.getBlob().size());
    }

    assertThat(fake.cancellation).succeedsWithin(TIMEOUT);
  }

  @Test
  void wildcardAddress_started_isRejected() {
    try (RpcClient client = RpcClient.of("127.0.0.1:1")) {
      assertThatThrownBy(() ->
              ConsoleProxy.start(
                  ListenUrl.parse("http://0.0.0.0:0"),
                  new RpcTable(new AdminFeature().rpcs()),
                  new ForwardingClient(client)))
          .hasMessageEndingWith("not a loopback address");
    }
  }

  private List<KvorumServer> startCluster(Path directory) throws IOException {
    List<EmbeddedMember> members = new ArrayList<>();
    for (String name : List.of("n1", "n2", "n3")) {
      members.add(EmbeddedMember.in(directory, name));
    }
    List<Future<KvorumServer>> starts = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (EmbeddedMember member : members) {
        var builder =
            member
                .builder(members)
                .features(List.of(new AdminFeature()))
                .set("election-timeout", "1000")
                .set("bcrypt-cost", "4");
        starts.add(threads.submit(builder::start));
      }
    }
    List<KvorumServer> servers = starts.stream().map(Future::resultNow).toList();
    resources.addAll(servers);
    return servers;
  }

  private static void enableAuth(List<URI> endpoints) {
    try (RpcClient client = RpcClient.builder(endpoints).callTimeout(TIMEOUT).build()) {
      var _ = client.auth().addUser("root", "secret").join();
      var _ = client.auth().grantRole("root", "root").join();
      var _ = client.auth().enable().join();
    }
  }

  private void startProxyToFake() throws Exception {
    Server server = fake.start();
    resources.add(server::shutdownNow);
    startProxy(RpcClient.builder("127.0.0.1:" + server.getPort()).callTimeout(TIMEOUT));
  }

  private void startProxy(RpcClient.Builder builder) throws Exception {
    RpcClient client = builder.balanceLoad().build();
    resources.add(client);
    ConsoleProxy proxy =
        ConsoleProxy.start(
            ListenUrl.parse("http://127.0.0.1:0"),
            new RpcTable(new AdminFeature().rpcs()),
            new ForwardingClient(client));
    resources.add(proxy);
    url = URI.create(proxy.url());
  }

  private HttpRequest.Builder request(String path, String json) {
    return HttpRequest.newBuilder(url.resolve(path))
        .header("Authorization", url.getFragment().substring("token=".length()))
        .POST(HttpRequest.BodyPublishers.ofString(json));
  }

  private HttpResponse<String> post(String path, String json) throws Exception {
    return send(request(path, json));
  }

  private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return browser.send(request.build(), BodyHandlers.ofString());
  }

  /// Fails the first `Put`, `Range`, or `Rollback`, and streams a snapshot that never ends.
  private static final class FakeMember {
    static final SnapshotResponse CHUNK =
        SnapshotResponse.newBuilder().setBlob(ByteString.copyFrom(new byte[64 << 10])).build();

    final AtomicInteger calls = new AtomicInteger();
    final AtomicInteger sentChunks = new AtomicInteger();
    final CompletableFuture<@Nullable Void> cancellation = new CompletableFuture<>();

    Server start() throws IOException {
      return NettyServerBuilder.forAddress(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
          .addService(
              new KVGrpc.KVImplBase() {
                @Override
                public void put(PutRequest request, StreamObserver<PutResponse> observer) {
                  failOnce(observer, PutResponse.getDefaultInstance());
                }

                @Override
                public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
                  failOnce(observer, RangeResponse.getDefaultInstance());
                }
              })
          .addService(
              new AdminGrpc.AdminImplBase() {
                @Override
                public void revisions(
                    RevisionsRequest request, StreamObserver<RevisionsResponse> observer) {
                  respond(observer, RevisionsResponse.getDefaultInstance());
                }

                @Override
                public void rollback(
                    RollbackRequest request, StreamObserver<RollbackResponse> observer) {
                  failOnce(observer, RollbackResponse.getDefaultInstance());
                }
              })
          .addService(
              new MaintenanceGrpc.MaintenanceImplBase() {
                @Override
                public void snapshot(
                    SnapshotRequest request, StreamObserver<SnapshotResponse> observer) {
                  streamForever((ServerCallStreamObserver<SnapshotResponse>) observer);
                }
              })
          .build()
          .start();
    }

    private <R> void failOnce(StreamObserver<R> observer, R response) {
      if (calls.getAndIncrement() == 0) {
        observer.onError(
            Status.UNAVAILABLE.withDescription("etcdserver: request timed out").asException());
      } else {
        respond(observer, response);
      }
    }

    private static <R> void respond(StreamObserver<R> observer, R response) {
      observer.onNext(response);
      observer.onCompleted();
    }

    private void streamForever(ServerCallStreamObserver<SnapshotResponse> observer) {
      observer.setOnCancelHandler(() -> cancellation.complete(null));
      observer.setOnReadyHandler(() -> {
        while (observer.isReady()) {
          sentChunks.incrementAndGet();
          observer.onNext(CHUNK);
        }
      });
    }
  }
}
