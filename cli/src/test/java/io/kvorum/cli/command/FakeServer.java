package io.kvorum.cli.command;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Deadline;
import io.grpc.HandlerRegistry;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.core.RpcClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// An in-process gRPC server that responds to calls with stubs and records their requests.
public final class FakeServer implements AutoCloseable {
  private final Map<String, ServerMethodDefinition<?, ?>> methods = new ConcurrentHashMap<>();
  private final List<Object> requests = new CopyOnWriteArrayList<>();
  private final List<String> authorities = new CopyOnWriteArrayList<>();
  private final List<RpcClient> clients = new ArrayList<>();
  private final Server server;
  private final ManagedChannel channel;
  private volatile @Nullable Deadline lastDeadline;

  public FakeServer() {
    String name = InProcessServerBuilder.generateName();
    HandlerRegistry registry =
        new HandlerRegistry() {
          @Override
          public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
              String method, @Nullable String authority) {
            return methods.get(method);
          }
        };
    try {
      server =
          InProcessServerBuilder.forName(name).fallbackHandlerRegistry(registry).build().start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    channel = InProcessChannelBuilder.forName(name).build();
  }

  /// Handles each request to `method`, which may be unary or streaming, with one response. The
  /// handler fails the call by throwing a `StatusRuntimeException`.
  public <ReqT, R> void handle(MethodDescriptor<ReqT, R> method, Function<ReqT, R> handler) {
    boolean streaming = method.getType() == MethodDescriptor.MethodType.BIDI_STREAMING;
    handleStream(
        method,
        (request, responses) -> {
          responses.onNext(handler.apply(request));
          if (!streaming) {
            responses.onCompleted();
          }
        });
  }

  /// Handles each request to `method` with any number of responses.
  public <ReqT, R> void handleStream(
      MethodDescriptor<ReqT, R> method, BiConsumer<ReqT, StreamObserver<R>> handler) {
    ServerCalls.BidiStreamingMethod<ReqT, R> call =
        responses ->
            new StreamObserver<ReqT>() {
              @Override
              public void onNext(ReqT request) {
                requests.add(request);
                try {
                  handler.accept(request, responses);
                } catch (StatusRuntimeException e) {
                  responses.onError(e);
                }
              }

              @Override
              public void onError(Throwable error) {}

              @Override
              public void onCompleted() {}
            };
    methods.put(
        method.getFullMethodName(),
        ServerMethodDefinition.create(method, ServerCalls.asyncBidiStreamingCall(call)));
  }

  /// Responds to every call of `method` with the message that `text` describes.
  public <ReqT, R extends Message> void respond(MethodDescriptor<ReqT, R> method, String text) {
    R empty = method.parseResponse(InputStream.nullInputStream());
    R response = method.parseResponse(proto(empty.toBuilder(), text).toByteString().newInput());
    handle(method, _ -> response);
  }

  public <ReqT, R> void fail(MethodDescriptor<ReqT, R> method, Status.Code code, String message) {
    handle(
        method,
        _ -> {
          throw code.toStatus().withDescription(message).asRuntimeException();
        });
  }

  /// Builds a message from protobuf's text format.
  public static Message proto(Message.Builder builder, String text) {
    try {
      TextFormat.merge(text, builder);
      return builder.build();
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(e);
    }
  }

  public <T> List<T> requests(Class<T> type) {
    return requests.stream().filter(type::isInstance).map(type::cast).toList();
  }

  /// The `host:port` that each call was addressed to.
  public List<String> authorities() {
    return authorities;
  }

  /// The deadline of the latest call, which is not enforced.
  public Deadline lastDeadline() {
    return Objects.requireNonNull(lastDeadline);
  }

  /// Sends the client's calls to this server, whatever its endpoints are.
  public RpcClient.Builder route(RpcClient.Builder client) {
    return client.interceptor(
        new ClientInterceptor() {
          @Override
          public <ReqT, R> ClientCall<ReqT, R> interceptCall(
              MethodDescriptor<ReqT, R> method, CallOptions options, Channel next) {
            authorities.add(next.authority());
            lastDeadline = options.getDeadline();
            // Tests must not depend on the machine's speed.
            return channel.newCall(method, options.withDeadline(null));
          }
        });
  }

  /// A client that is closed with this server.
  public RpcClient newClient() {
    RpcClient client =
        route(RpcClient.builder("fake:2379")).callTimeout(Duration.ofMinutes(5)).build();
    clients.add(client);
    return client;
  }

  @Override
  public void close() {
    clients.forEach(RpcClient::close);
    channel.shutdownNow();
    server.shutdownNow();
  }
}
