package io.kvorum.e2e.scaling;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;

/// One user's gRPC connection, which can send any bytes to any method, and counts the bytes of the
/// responses.
final class Client implements AutoCloseable {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final int MAX_CONCURRENT_CALLS = 64;
  private static final long TIMEOUT_SECONDS = 120;

  private final int port;
  private final String token;
  private final ManagedChannel channel;
  private final AtomicLong receivedBytes = new AtomicLong();

  /// @param token empty for an anonymous client
  Client(int port, String token) {
    this.port = port;
    this.token = token;
    this.channel =
        Grpc.newChannelBuilder("127.0.0.1:" + port, InsecureChannelCredentials.create())
            .directExecutor()
            .disableRetry()
            .maxInboundMessageSize(64 << 20)
            .build();
  }

  int port() {
    return port;
  }

  String token() {
    return token;
  }

  long receivedBytes() {
    return receivedBytes.get();
  }

  /// Starts a call to a method, such as `etcdserverpb.KV/Range`.
  Call start(String method, Metadata headers) {
    if (!token.isEmpty()) {
      headers.put(TOKEN, token);
    }
    return new Call(method, headers);
  }

  Call start(MethodDescriptor<?, ?> method) {
    return start(method.getFullMethodName(), new Metadata());
  }

  /// Makes a unary call that must succeed, and returns its response.
  @CanIgnoreReturnValue
  <RespT> RespT call(MethodDescriptor<?, RespT> method, MessageLite.Builder request) {
    return method.parseResponse(start(method).sendLast(request).awaitOk().next().newInput());
  }

  /// Makes `count` unary calls that must succeed, many at a time.
  void callAll(MethodDescriptor<?, ?> method, int count, IntFunction<MessageLite.Builder> request) {
    Queue<Call> inFlight = new ArrayDeque<>();
    for (int i = 0; i < count; i++) {
      inFlight.add(start(method).sendLast(request.apply(i)));
      if (inFlight.size() == MAX_CONCURRENT_CALLS) {
        inFlight.remove().awaitOk();
      }
    }
    inFlight.forEach(Call::awaitOk);
  }

  /// Waits until what this client has sent has passed through all metered threads, by sending a put
  /// after it.
  void flush() {
    call(KVGrpc.getPutMethod(), PutRequest.newBuilder().setKey(copyFromUtf8("a-flush")));
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  /// A call of any type.
  final class Call {
    private final ClientCall<ByteString, ByteString> call;
    private final BlockingQueue<ByteString> responses = new LinkedBlockingQueue<>();
    private final CompletableFuture<Status> status = new CompletableFuture<>();

    private Call(String method, Metadata headers) {
      call =
          channel.newCall(
              MethodDescriptor.newBuilder(new RawBytes(), new RawBytes())
                  .setType(MethodDescriptor.MethodType.UNKNOWN)
                  .setFullMethodName(method)
                  .build(),
              CallOptions.DEFAULT);
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onMessage(ByteString response) {
              receivedBytes.addAndGet(response.size());
              responses.add(response);
            }

            @Override
            public void onClose(Status result, Metadata trailers) {
              status.complete(result);
            }
          },
          headers);
      call.request(Integer.MAX_VALUE);
    }

    @CanIgnoreReturnValue
    Call send(MessageLite.Builder request) {
      call.sendMessage(request.build().toByteString());
      return this;
    }

    /// Sends a request, and half-closes the call.
    Call sendLast(MessageLite.Builder request) {
      send(request).call.halfClose();
      return this;
    }

    /// Waits for the next response.
    @CanIgnoreReturnValue
    ByteString next() {
      try {
        return requireNonNull(
            responses.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS),
            () -> "no response; the status is " + status.getNow(null));
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }

    @CanIgnoreReturnValue
    Status awaitStatus() {
      return status.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }

    @CanIgnoreReturnValue
    Call awaitOk() {
      if (!awaitStatus().isOk()) {
        throw awaitStatus().asRuntimeException();
      }
      return this;
    }

    void cancel() {
      call.cancel("no longer needed", null);
    }
  }

  private static final class RawBytes implements MethodDescriptor.Marshaller<ByteString> {
    @Override
    public InputStream stream(ByteString message) {
      return message.newInput();
    }

    @Override
    public ByteString parse(InputStream stream) {
      try {
        return ByteString.readFrom(stream);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
