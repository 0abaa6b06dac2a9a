package io.kvorum.server.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.ListenerSpec;
import io.kvorum.server.transport.net.NettyEventLoops;
import io.kvorum.server.transport.net.PortLimits;
import io.kvorum.server.transport.net.RawHttp2;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import io.kvorum.server.transport.net.TestPort;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainSocketAddress;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests client port startup, connection limits and shutdown (spec/operations.md §1.2, §5.10).
class ClientPortLifecycleIT {
  private static final HttpExchange.Handler OK =
      exchange -> exchange.send(SimpleHttpResponse.text(200, "ok\n"));
  private static final String GET = "GET / HTTP/1.1\r\nHost: h\r\n\r\n";
  private static final long TIMEOUT_SECONDS = 20;

  /// Captures the first response and final status of a watch.
  private static final class WatchObserver implements StreamObserver<WatchResponse> {
    private final CompletableFuture<WatchResponse> first = new CompletableFuture<>();
    private final CompletableFuture<Status> end = new CompletableFuture<>();

    @Override
    public void onNext(WatchResponse response) {
      first.complete(response);
    }

    @Override
    public void onError(Throwable failure) {
      end.complete(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
      end.complete(Status.OK);
    }
  }

  private static WatchObserver watch(ManagedChannel channel) throws Exception {
    WatchObserver watchObserver = new WatchObserver();
    WatchGrpc.newStub(channel).watch(watchObserver).onNext(WatchRequest.getDefaultInstance());
    watchObserver.first.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    return watchObserver;
  }

  private static Future<PutResponse> put(ManagedChannel channel, PutRequest request) {
    return CompletableFuture.supplyAsync(() -> KVGrpc.newBlockingStub(channel).put(request));
  }

  /// Sends a request on an open connection and returns the status line.
  private static String sendRequest(Socket socket) throws Exception {
    socket.getOutputStream().write(GET.getBytes(StandardCharsets.US_ASCII));
    StringBuilder response = new StringBuilder();
    while (!response.toString().endsWith("\r\n\r\nok\n")) {
      int next = socket.getInputStream().read();
      if (next < 0) {
        return response.toString();
      }
      response.append((char) next);
    }
    return response.toString();
  }

  @Test
  void addressInUse_opened_failsWithTheAddressAndTheReason() throws Exception {
    try (TestPort first = new TestPort(TestPort.LIMITS, OK)) {
      int usedPort = first.address().getPort();
      ListenUrl url =
          new ListenUrl(
              ListenUrl.Scheme.HTTP, "127.0.0.1", usedPort, "http://127.0.0.1:" + usedPort);

      assertThatThrownBy(() ->
              ClientPort.open(
                  TestPort.LIMITS,
                  first.loops(),
                  Optional.empty(),
                  List.of(new ListenerSpec(url, ListenerSpec.GrpcServices.none(), OK)),
                  _ -> {}))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("cannot listen on " + url)
          .hasMessageContaining("Address already in use");
    }
  }

  @Test
  void fileLimitTooLowForClients_validated_isRejected() throws Exception {
    assertThat(PortLimits.maxConnectionsForFileLimit(1_024)).isEqualTo(683);
    assertThat(PortLimits.maxConnectionsForFileLimit(300)).isEqualTo(150);
    assertThatThrownBy(() -> PortLimits.maxConnectionsForFileLimit(150))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("file descriptor limit of 150 is too low");
  }

  @Test
  void unixSocket_leftoverFile_isReplacedAndServes(@TempDir Path directory) throws Exception {
    Path file = directory.resolve("kv.sock");
    Files.createFile(file);
    ListenUrl url = new ListenUrl(ListenUrl.Scheme.UNIX, file.toString(), 0, "unix://" + file);
    var group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    try (TestPort port = new TestPort(TestPort.LIMITS, OK, url)) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress((DomainSocketAddress) port.port().addresses().getFirst())
              .channelType(EpollDomainSocketChannel.class, DomainSocketAddress.class)
              .eventLoopGroup(group)
              .usePlaintext()
              .build();

      assertThat(
              KVGrpc.newBlockingStub(channel)
                  .put(PutRequest.getDefaultInstance())
                  .getHeader()
                  .getRevision())
          .isZero();
      channel.shutdownNow();
    } finally {
      group.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
    }
  }

  @Test
  void connectionLimitReached_probesKeepArriving_establishedClientStays() throws Exception {
    try (TestPort port = new TestPort(TestPort.withConnections(2), OK);
        Socket established = port.connect()) {
      assertThat(sendRequest(established)).startsWith("HTTP/1.1 200");

      try (Socket first = port.connect()) {
        assertThat(sendRequest(first)).startsWith("HTTP/1.1 200");
        try (Socket second = port.connect()) {
          assertThat(sendRequest(second)).startsWith("HTTP/1.1 200");
        }
        assertThat(first.getInputStream().read()).isNegative();
      }

      assertThat(sendRequest(established)).startsWith("HTTP/1.1 200");
    }
  }

  @Test
  void pipelinedHttp1Requests_completedAsynchronously_respondInOrder() throws Exception {
    HttpExchange.Handler late =
        exchange ->
            Thread.ofVirtual()
                .start(() ->
                    exchange.send(SimpleHttpResponse.text(200, exchange.request().path() + ";")));
    try (TestPort port = new TestPort(TestPort.LIMITS, late)) {
      String responses =
          port.exchange(
              "GET /1 HTTP/1.1\r\nHost: h\r\n\r\n"
                  + "POST /2 HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n\r\nHello"
                  + "HEAD /3 HTTP/1.1\r\nHost: h\r\n\r\n"
                  + "GET /4 HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");

      assertThat(responses.split("HTTP/1.1 200 OK")).hasSize(5);
      assertThat(responses).containsSubsequence("/1;", "/2;", "/4;").doesNotContain("/3;");
    }
  }

  @Test
  void portClosed_idleConnections_closeImmediatelyAndNewOnesAreRefused() throws Exception {
    TestPort port = new TestPort(TestPort.LIMITS, OK);
    ManagedChannel channel = port.grpc();
    KVGrpc.newBlockingStub(channel).put(PutRequest.getDefaultInstance());
    InetSocketAddress address = port.address();
    try (Socket persistent = port.connect()) {
      sendRequest(persistent);

      port.close();

      assertThat(persistent.getInputStream().read()).isNegative();
      assertThatThrownBy(() -> new Socket(address.getAddress(), address.getPort()).close())
          .isInstanceOf(IOException.class);
      assertThat(channel.getState(false)).isNotEqualTo(ConnectivityState.READY);
    } finally {
      channel.shutdownNow();
    }
  }

  /// A late ping or window update must not cause the client to lose unread responses.
  @Test
  void connectionClosedByServer_clientKeepsSending_isNotReset() throws Exception {
    TestPort port = new TestPort(TestPort.LIMITS, OK);
    try (RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      client.readUntil(RawHttp2.SETTINGS);
      Thread closing = Thread.ofVirtual().start(port::close);
      client.readUntil(RawHttp2.GOAWAY);
      client.acknowledge(client.readUntil(RawHttp2.PING));
      client.readUntil(RawHttp2.GOAWAY);
      assertThatThrownBy(client::read).isInstanceOf(EOFException.class);

      client.ping(1);
      client.ping(1);

      closing.join();
    }
  }

  /// Clients resume streams on another member, so shutdown does not wait for them.
  @Test
  void portClosed_openStream_isAbortedWellBeforeGracePeriodEnds() throws Exception {
    TestPort port = new TestPort(TestPort.withGrace(Duration.ofHours(1)), OK);
    ManagedChannel channel = port.grpc();
    WatchObserver watchObserver = watch(channel);

    port.close();

    assertThat(watchObserver.end.get(TIMEOUT_SECONDS, TimeUnit.SECONDS).getCode())
        .isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(port.port().openConnections()).isZero();
    channel.shutdownNow();
  }

  @Test
  void portClosed_healthWatch_isAbortedWellBeforeGracePeriodEnds() throws Exception {
    TestPort port = new TestPort(TestPort.withGrace(Duration.ofHours(1)), OK);
    ManagedChannel channel = port.grpc();
    Iterator<HealthCheckResponse> health =
        HealthGrpc.newBlockingStub(channel).watch(HealthCheckRequest.getDefaultInstance());
    assertThat(health.next().getStatus()).isEqualTo(ServingStatus.SERVING);

    port.close();

    assertThat(health.next().getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
    assertThatThrownBy(health::hasNext).isInstanceOf(StatusRuntimeException.class);
    channel.shutdownNow();
  }

  @Test
  void portClosed_inFlightRequestAlongsideStream_stillCompletes() throws Exception {
    TestPort port = new TestPort(TestPort.withGrace(Duration.ofHours(1)), OK);
    ManagedChannel channel = port.grpc();
    WatchObserver watchObserver = watch(channel);
    Future<PutResponse> response = put(channel, TestPort.blockingPut("late response"));
    port.awaitBlockedPut();

    Thread closing = Thread.ofVirtual().start(port::close);
    assertThat(closing.join(Duration.ofMillis(600))).isFalse();
    assertThat(watchObserver.end).isNotDone();
    port.release();

    assertThat(response.get(TIMEOUT_SECONDS, TimeUnit.SECONDS).getHeader().getRevision())
        .isPositive();
    closing.join();
    assertThat(watchObserver.end.get(TIMEOUT_SECONDS, TimeUnit.SECONDS).getCode())
        .isEqualTo(Status.Code.UNAVAILABLE);
    channel.shutdownNow();
  }

  @Test
  void portClosed_requestNeverCompletes_isAbortedAfterGracePeriod() throws Exception {
    TestPort port = new TestPort(TestPort.LIMITS, OK);
    ManagedChannel channel = port.grpc();
    Future<PutResponse> response = put(channel, TestPort.blockingPut("no response"));
    port.awaitBlockedPut();

    port.close();

    assertThatThrownBy(() -> response.get(TIMEOUT_SECONDS, TimeUnit.SECONDS))
        .hasMessageContaining("UNAVAILABLE");
    channel.shutdownNow();
  }

  @Test
  void portClosed_inFlightHttp1Request_stillCompletes() throws Exception {
    CompletableFuture<HttpExchange> requested = new CompletableFuture<>();
    TestPort port = new TestPort(TestPort.LIMITS, requested::complete);
    CompletableFuture<String> response =
        CompletableFuture.supplyAsync(() -> {
          try {
            return port.exchange(GET);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
    HttpExchange exchange = requested.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);

    Thread closing = Thread.ofVirtual().start(port::close);
    exchange.send(SimpleHttpResponse.text(200, "late\n"));

    assertThat(response.get(TIMEOUT_SECONDS, TimeUnit.SECONDS)).endsWith("late\n");
    closing.join();
  }

  @Test
  void current_calledOutsideEventLoop_throws() throws Exception {
    try (NettyEventLoops loops = NettyEventLoops.start(2)) {
      AtomicReference<Executor> seen = new AtomicReference<>();
      var loop = loops.group().next();
      loop.submit(() -> seen.set(loops.current())).sync();

      assertThat(seen.get()).isSameAs(loop);
      assertThatThrownBy(loops::current).isInstanceOf(InvariantViolationException.class);
      assertThat(List.of(1, 2, 4, 32).stream().map(NettyEventLoops::loopCountFor))
          .containsExactly(1, 1, 2, 8);
    }
  }
}
