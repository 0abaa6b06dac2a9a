package io.kvorum.client.core;

import static io.kvorum.client.core.ScriptedServer.WAIT_SECONDS;
import static io.kvorum.client.core.ScriptedServer.take;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors.CheckedForwardingClientCall;
import io.grpc.Context;
import io.grpc.InsecureServerCredentials;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests that a call whose future has been completed by the caller is canceled and never sent
/// again.
class AbandonedCallIT {
  private static final Duration LONG = Duration.ofMinutes(10);

  @SuppressWarnings("ImmutableEnumChecker") // the lambdas are stateless
  enum Abandonment {
    CANCEL(call -> call.cancel(false)),
    OR_TIMEOUT(call -> call.orTimeout(1, MILLISECONDS).exceptionally(error -> null).join()),
    COMPLETE_ON_TIMEOUT(call -> call.completeOnTimeout(null, 1, MILLISECONDS).join());

    private final Consumer<CompletableFuture<?>> action;

    Abandonment(Consumer<CompletableFuture<?>> action) {
      this.action = action;
    }
  }

  @SuppressWarnings("ImmutableEnumChecker") // the lambdas are stateless
  enum Rpc {
    PUT(client -> client.kv().put("k", "v")),
    GET_STREAMED(client -> client.kv().getStreamed(Get.of("k"))),
    SNAPSHOT(client -> client.maintenance().snapshot(chunk -> {})),
    GRANT_AND_KEEP_ALIVE(client -> client.lease().grantAndKeepAlive(LONG));

    private final Function<RpcClient, CompletableFuture<?>> start;

    Rpc(Function<RpcClient, CompletableFuture<?>> start) {
      this.start = start;
    }
  }

  @ParameterizedTest
  @EnumSource
  void putBufferedWhileConnecting_abandoned_isNeverSent(Abandonment abandonment) throws Exception {
    EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    CompletableFuture<Boolean> mayConnect = new CompletableFuture<>();
    loop.execute(mayConnect::join);
    try (ScriptedServer server = new ScriptedServer(serverBuilder().directExecutor());
        RpcClient client =
            RpcClient.builder(server.endpoint())
                .callTimeout(LONG)
                .eventLoops(loop, NioSocketChannel.class)
                .build()) {
      abandonment.action.accept(client.kv().put("k", "old"));

      mayConnect.complete(true);
      client.kv().put("k", "new").get(WAIT_SECONDS, SECONDS);
      client.kv().put("k", "newer").get(WAIT_SECONDS, SECONDS);

      assertThat(server.received)
          .containsExactly(Put.of("k", "new").request(), Put.of("k", "newer").request());
    } finally {
      mayConnect.complete(true);
      var unused = loop.shutdownGracefully(0, WAIT_SECONDS, SECONDS);
    }
  }

  /// The timer starts only after the put is abandoned. The read's backoffs outlast that of the put.
  @ParameterizedTest
  @EnumSource
  void putAwaitingRetry_abandoned_isNotRetried(Abandonment abandonment) throws Exception {
    Duration backoff = Duration.ofMillis(100);
    RejectingInterceptor network = new RejectingInterceptor();
    CompletableFuture<Boolean> mayRetry = new CompletableFuture<>();
    try (RpcClient client =
        RpcClient.builder("unused:1")
            .callTimeout(LONG)
            .retryPolicy(new RetryPolicy(backoff, backoff))
            .interceptor(network)
            .executor(Runnable::run)
            .threadFactory(task ->
                new Thread(() -> {
                  mayRetry.join();
                  task.run();
                }))
            .build()) {
      CompletableFuture<?> put = client.kv().put("k", "old");
      abandonment.action.accept(put);
      network.attempts.clear();

      mayRetry.complete(true);
      var unused = client.kv().get("k");

      List<String> attempts = new ArrayList<>();
      while (Collections.frequency(attempts, "Range") < 4) {
        attempts.add(take(network.attempts));
      }
      assertThat(attempts).doesNotContain("Put");
    }
  }

  @ParameterizedTest
  @EnumSource
  void callInFlight_timesOut_isCanceledOnServer(Rpc rpc) throws Exception {
    SilentInterceptor calls = new SilentInterceptor();
    try (ScriptedServer server = new ScriptedServer(calls.serverBuilder());
        RpcClient client = RpcClient.builder(server.endpoint()).callTimeout(LONG).build()) {
      CompletableFuture<?> call = rpc.start.apply(client);
      CompletableFuture<Context> canceled = take(calls.cancellations);

      Abandonment.OR_TIMEOUT.action.accept(call);

      assertThat(canceled).succeedsWithin(WAIT_SECONDS, SECONDS);
    }
  }

  @Test
  void callInFlight_canceledWithBlockingCallback_isCanceledFirst() throws Exception {
    SilentInterceptor calls = new SilentInterceptor();
    try (ScriptedServer server = new ScriptedServer(calls.serverBuilder());
        RpcClient client = RpcClient.builder(server.endpoint()).callTimeout(LONG).build()) {
      CompletableFuture<?> call = client.kv().put("k", "v");
      CompletableFuture<Context> canceled = take(calls.cancellations);
      CompletableFuture<Context> callback =
          call.handle((response, error) -> canceled.orTimeout(WAIT_SECONDS, SECONDS).join());

      call.cancel(false);

      assertThat(callback).isCompleted();
    }
  }

  private static NettyServerBuilder serverBuilder() {
    return ScriptedServer.builderForPort(0, InsecureServerCredentials.create());
  }

  /// Fails every attempt before it is sent, and records its method.
  private static final class RejectingInterceptor implements ClientInterceptor {
    final BlockingQueue<String> attempts = new LinkedBlockingQueue<>();

    @Override
    public <ReqT, R> ClientCall<ReqT, R> interceptCall(
        MethodDescriptor<ReqT, R> method, CallOptions options, Channel next) {
      attempts.add(String.valueOf(method.getBareMethodName()));
      return new CheckedForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        protected void checkedStart(Listener<R> listener, Metadata headers) throws Exception {
          throw Status.UNAVAILABLE.asException();
        }
      };
    }
  }

  /// Never responds. Has a future for each call, which completes when the call is canceled.
  private static final class SilentInterceptor implements ServerInterceptor {
    final BlockingQueue<CompletableFuture<Context>> cancellations = new LinkedBlockingQueue<>();

    NettyServerBuilder serverBuilder() {
      return AbandonedCallIT.serverBuilder()
          .addService(new MaintenanceGrpc.MaintenanceImplBase() {})
          .intercept(this);
    }

    @Override
    public <ReqT, R> ServerCall.Listener<ReqT> interceptCall(
        ServerCall<ReqT, R> call, Metadata headers, ServerCallHandler<ReqT, R> next) {
      CompletableFuture<Context> canceled = new CompletableFuture<>();
      Context.current().addListener(canceled::complete, Runnable::run);
      cancellations.add(canceled);
      return new ServerCall.Listener<>() {};
    }
  }
}
