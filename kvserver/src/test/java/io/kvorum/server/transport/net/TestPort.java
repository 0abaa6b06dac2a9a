package io.kvorum.server.transport.net;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.rpc.RpcTable;
import io.kvorum.server.transport.grpc.ClientPort;
import io.kvorum.server.transport.tls.Tls;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;

/// A client port on an ephemeral address with stub services. `Put` returns the value length as the
/// revision, either immediately or, if [#blockingPut], once released. `Watch` sends an empty
/// response per request and never closes the stream.
public final class TestPort implements AutoCloseable {
  public static final PortLimits LIMITS =
      new PortLimits(
          1_000,
          64L << 20,
          64L << 20,
          1_000,
          2 << 20,
          new PortLimits.KeepAlive(Duration.ofSeconds(5), Duration.ofHours(2), Duration.ZERO),
          false,
          Duration.ofSeconds(10),
          Duration.ofMillis(300));
  private static final int READ_TIMEOUT_MILLIS = 20_000;

  private static final ByteString BLOCKING_KEY = ByteString.copyFromUtf8("held");

  private final NettyEventLoops loops = NettyEventLoops.start(1);
  private final StubKvService stubKvService = new StubKvService(loops);
  private final ClientPort port;
  private boolean isClosed;

  public TestPort(PortLimits limits, HttpExchange.Handler http) throws IOException {
    this(limits, http, new ListenUrl(ListenUrl.Scheme.HTTP, "127.0.0.1", 0, "http://127.0.0.1:0"));
  }

  /// Encrypts all connections.
  public TestPort(Tls tls, HttpExchange.Handler http) throws IOException {
    this(
        LIMITS,
        http,
        new ListenUrl(ListenUrl.Scheme.HTTPS, "127.0.0.1", 0, "https://127.0.0.1:0"),
        Optional.of(tls));
  }

  public TestPort(PortLimits limits, HttpExchange.Handler http, ListenUrl url) throws IOException {
    this(limits, http, url, Optional.empty());
  }

  private TestPort(PortLimits limits, HttpExchange.Handler http, ListenUrl url, Optional<Tls> tls)
      throws IOException {
    ListenerSpec.GrpcServices calls =
        new ListenerSpec.GrpcServices(
            RpcTable.SERVER,
            List.of(stubKvService.bindService(), new StubWatchService().bindService()),
            List.of(),
            List.of(),
            UnaryOperator.identity());
    port =
        ClientPort.open(limits, loops, tls, List.of(new ListenerSpec(url, calls, http)), _ -> {});
  }

  public void setServing(boolean isServing) {
    port.setServing(isServing);
  }

  /// Returns a put that blocks until [#release].
  public static PutRequest blockingPut(String value) {
    return PutRequest.newBuilder()
        .setKey(BLOCKING_KEY)
        .setValue(ByteString.copyFromUtf8(value))
        .build();
  }

  public void awaitBlockedPut() throws InterruptedException {
    stubKvService.putBlocked.await();
  }

  public void release() {
    stubKvService.released.countDown();
  }

  public static PortLimits withGrace(Duration grace) {
    return new PortLimits(
        LIMITS.maxConnections(),
        64L << 20,
        64L << 20,
        LIMITS.maxStreamsPerConnection(),
        LIMITS.maxMessageBytes(),
        LIMITS.keepAlive(),
        LIMITS.reusePort(),
        LIMITS.prefaceTimeout(),
        grace);
  }

  public static PortLimits withKeepAlive(PortLimits.KeepAlive keepAlive) {
    return new PortLimits(
        LIMITS.maxConnections(),
        64L << 20,
        64L << 20,
        LIMITS.maxStreamsPerConnection(),
        LIMITS.maxMessageBytes(),
        keepAlive,
        LIMITS.reusePort(),
        LIMITS.prefaceTimeout(),
        LIMITS.gracePeriod());
  }

  public static PortLimits withPrefaceTimeout(Duration timeout) {
    return new PortLimits(
        LIMITS.maxConnections(),
        64L << 20,
        64L << 20,
        LIMITS.maxStreamsPerConnection(),
        LIMITS.maxMessageBytes(),
        LIMITS.keepAlive(),
        LIMITS.reusePort(),
        timeout,
        LIMITS.gracePeriod());
  }

  public static PortLimits withConnections(int maxConnections) {
    return new PortLimits(
        maxConnections,
        64L << 20,
        64L << 20,
        LIMITS.maxStreamsPerConnection(),
        LIMITS.maxMessageBytes(),
        LIMITS.keepAlive(),
        LIMITS.reusePort(),
        LIMITS.prefaceTimeout(),
        LIMITS.gracePeriod());
  }

  public InetSocketAddress address() {
    return (InetSocketAddress) port.addresses().getFirst();
  }

  public ClientPort port() {
    return port;
  }

  public NettyEventLoops loops() {
    return loops;
  }

  public ManagedChannel grpc() {
    return NettyChannelBuilder.forAddress(address())
        .usePlaintext()
        .maxInboundMessageSize(Integer.MAX_VALUE)
        .build();
  }

  /// Sends `text` on a new connection and returns everything received until the server closes it.
  public String exchange(String text) throws IOException {
    try (Socket socket = connect()) {
      OutputStream out = socket.getOutputStream();
      out.write(text.getBytes(StandardCharsets.ISO_8859_1));
      out.flush();
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
    }
  }

  public Socket connect() throws IOException {
    Socket socket = new Socket(address().getAddress(), address().getPort());
    socket.setSoTimeout(READ_TIMEOUT_MILLIS);
    return socket;
  }

  /// Waits until the event loop has read all earlier input, by completing a round trip through it.
  public void awaitLoop() throws IOException {
    String response = exchange("GET /health HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");
    if (!response.startsWith("HTTP/1.1 200 ")) {
      throw new IOException(response);
    }
  }

  @Override
  public void close() {
    if (!isClosed) {
      isClosed = true;
      port.close();
      loops.close();
    }
  }

  private static final class StubKvService extends KVGrpc.KVImplBase {
    private final NettyEventLoops loops;
    private final CountDownLatch putBlocked = new CountDownLatch(1);
    private final CountDownLatch released = new CountDownLatch(1);

    StubKvService(NettyEventLoops loops) {
      this.loops = loops;
    }

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> responses) {
      PutResponse response =
          PutResponse.newBuilder()
              .setHeader(ResponseHeader.newBuilder().setRevision(request.getValue().size()))
              .build();
      Executor loop = loops.current();
      Runnable answering =
          () -> {
            responses.onNext(response);
            responses.onCompleted();
          };
      if (request.getKey().equals(BLOCKING_KEY)) {
        putBlocked.countDown();
        Thread.ofVirtual()
            .start(() -> {
              awaitRelease();
              loop.execute(answering);
            });
      } else {
        loop.execute(answering);
      }
    }

    private void awaitRelease() {
      try {
        released.await();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  private static final class StubWatchService extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest request) {
          responses.onNext(WatchResponse.getDefaultInstance());
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {
          responses.onCompleted();
        }
      };
    }
  }
}
