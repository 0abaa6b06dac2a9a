package io.kvorum.benchmarks.calls;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.kvorum.benchmarks.load.RawResponses;
import io.netty.handler.ssl.SslContext;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// A gRPC connection, which also has streams.
final class GrpcClient implements Client, AutoCloseable {
  private static final int FLOW_CONTROL_WINDOW = 4 << 20;
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private final ManagedChannel connection;
  private final Channel channel;

  private GrpcClient(ManagedChannel connection, Channel channel) {
    this.connection = connection;
    this.channel = channel;
  }

  static GrpcClient connect(int port, Optional<SslContext> tls) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .directExecutor()
            .disableRetry()
            .flowControlWindow(FLOW_CONTROL_WINDOW)
            .maxInboundMessageSize(Integer.MAX_VALUE);
    tls.ifPresentOrElse(builder::sslContext, builder::usePlaintext);
    ManagedChannel connection = builder.build();
    return new GrpcClient(connection, connection);
  }

  /// Returns a client that shares this one's connection.
  GrpcClient withToken(String token) {
    Metadata headers = new Metadata();
    headers.put(TOKEN, token);
    return new GrpcClient(
        connection,
        ClientInterceptors.intercept(
            connection, MetadataUtils.newAttachHeadersInterceptor(headers)));
  }

  @Override
  public <Q extends Message, R extends Message> Response<R> call(
      MethodDescriptor<Q, R> method, Q request) {
    return callForAll(method, request).getFirst();
  }

  /// Makes a call with one request, and waits for all of its responses.
  <Q extends Message, R extends Message> List<Response<R>> callForAll(
      MethodDescriptor<Q, R> method, Q request) {
    Exchange<Q, R> exchange = open(method, request);
    exchange.halfClose();
    exchange.awaitEnd();
    return List.copyOf(exchange.responses);
  }

  /// Makes a call, and does not wait for its outcome.
  <Q extends Message, R extends Message> void send(MethodDescriptor<Q, R> method, Q request) {
    open(method, request).halfClose();
  }

  <Q extends Message, R extends Message> Exchange<Q, R> open(
      MethodDescriptor<Q, R> method, Q first) {
    Exchange<Q, R> exchange =
        new Exchange<>(method, channel.newCall(RawResponses.of(method), CallOptions.DEFAULT));
    exchange.call.start(exchange, new Metadata());
    exchange.call.request(Integer.MAX_VALUE);
    exchange.send(first);
    return exchange;
  }

  @Override
  public void close() {
    connection.shutdownNow();
  }

  /// A call in progress, for one thread.
  static final class Exchange<Q, R extends Message> extends ClientCall.Listener<byte[]>
      implements AutoCloseable {
    private final MethodDescriptor<Q, R> method;
    private final ClientCall<Q, byte[]> call;
    private final BlockingQueue<Response<R>> responses = new LinkedBlockingQueue<>();
    private final CompletableFuture<Status> end = new CompletableFuture<>();

    private Exchange(MethodDescriptor<Q, R> method, ClientCall<Q, byte[]> call) {
      this.method = method;
      this.call = call;
    }

    void send(Q request) {
      call.sendMessage(request);
    }

    void halfClose() {
      call.halfClose();
    }

    Response<R> receive() throws InterruptedException {
      Response<R> response = responses.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      if (response == null) {
        throw new IllegalStateException(
            method.getBareMethodName() + " sent nothing: " + end.getNow(null));
      }
      return response;
    }

    private void awaitEnd() {
      Status status = end.join();
      if (!status.isOk()) {
        throw status.asRuntimeException();
      }
    }

    @Override
    public void onMessage(byte[] message) {
      responses.add(() -> method.parseResponse(new ByteArrayInputStream(message)));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end.complete(status);
    }

    @Override
    public void close() {
      call.cancel("the measurement has ended", null);
    }
  }
}
