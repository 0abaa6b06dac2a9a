package io.kvorum.server.http.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.rpc.RpcTable;
import io.kvorum.server.transport.grpc.ClientPort;
import io.kvorum.server.transport.net.ListenerSpec;
import io.kvorum.server.transport.net.NettyEventLoops;
import io.kvorum.server.transport.net.PortLimits;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests how errors and cancellation propagate between a gateway client and the handler.
class GatewayCallIT {
  private static final int TIMEOUT_SECONDS = 30;

  private final NettyEventLoops loops = NettyEventLoops.start(1);
  private final CompletableFuture<Long> sentBeforeCancel = new CompletableFuture<>();
  private ClientPort port;

  private static final class FailingKvService extends KVGrpc.KVImplBase {
    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> responses) {
      throw new IllegalStateException("a fault for a test");
    }
  }

  /// Sends responses while the call is ready.
  private final class EndlessWatchService extends WatchGrpc.WatchImplBase {
    private long sent; // owned by the event loop

    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
      var call = (ServerCallStreamObserver<WatchResponse>) responses;
      call.setOnCancelHandler(() -> sentBeforeCancel.complete(sent));
      call.setOnReadyHandler(() -> {
        while (call.isReady()) {
          call.onNext(WatchResponse.newBuilder().setWatchId(sent++).build());
        }
      });
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest request) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  @BeforeEach
  void open() throws Exception {
    ListenerSpec.GrpcServices calls =
        new ListenerSpec.GrpcServices(
            RpcTable.SERVER,
            List.of(new FailingKvService().bindService(), new EndlessWatchService().bindService()),
            List.of(),
            List.of(),
            UnaryOperator.identity());
    PortLimits limits =
        new PortLimits(
            100,
            64L << 20,
            64L << 20,
            100,
            1 << 20,
            new PortLimits.KeepAlive(Duration.ofSeconds(5), Duration.ofHours(2), Duration.ZERO),
            false,
            Duration.ofSeconds(10),
            Duration.ofMillis(300));
    ListenUrl url = new ListenUrl(ListenUrl.Scheme.HTTP, "127.0.0.1", 0, "http://127.0.0.1:0");
    port =
        ClientPort.open(
            limits,
            loops,
            Optional.empty(),
            List.of(new ListenerSpec(url, calls, new Gateway(calls, () -> false))),
            _ -> {});
  }

  @AfterEach
  void close() {
    port.close();
    loops.close();
  }

  private Socket post(String path) throws IOException {
    InetSocketAddress address = (InetSocketAddress) port.addresses().getFirst();
    Socket socket = new Socket(address.getAddress(), address.getPort());
    String request =
        "POST " + path + " HTTP/1.1\r\nHost: h\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    return socket;
  }

  @Test
  void handler_fails_clientGetsAnError() throws Exception {
    try (Socket socket = post("/v3/kv/put")) {
      assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
          .startsWith("HTTP/1.1 500 ")
          .contains("{\"code\":13,\"message\":\"kvorum: the call failed unexpectedly;");
    }
  }

  /// The handler pauses under backpressure and stops when the client disconnects.
  @Test
  void client_readsBrieflyAndDisconnects_handlerIsNotified() throws Exception {
    try (Socket socket = post("/v3/watch")) {
      InputStream responses = socket.getInputStream();
      responses.skipNBytes(100_000);
    }

    assertThat(sentBeforeCancel.get(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isPositive();
  }
}
