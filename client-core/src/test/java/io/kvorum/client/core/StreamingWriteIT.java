package io.kvorum.client.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Context;
import io.grpc.InsecureServerCredentials;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StreamingWriteIT {
  private final BlockingQueue<RollbackCall> calls = new LinkedBlockingQueue<>();
  private ScriptedServer server;
  private RpcClient client;

  private record RollbackCall(Context context, StreamObserver<RollbackResponse> responses) {}

  @BeforeEach
  void start() throws IOException {
    server =
        new ScriptedServer(
            ScriptedServer.builderForPort(0, InsecureServerCredentials.create())
                .addService(
                    new AdminGrpc.AdminImplBase() {
                      @Override
                      public void rollback(
                          RollbackRequest request, StreamObserver<RollbackResponse> responses) {
                        calls.add(new RollbackCall(Context.current(), responses));
                      }
                    }));
    client = RpcClient.of(server.endpoint());
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  private CompletableFuture<RollbackResponse> rollback() {
    return client
        .calls()
        .withTimeout(CallExecutor.NO_TIMEOUT)
        .writeStream(
            AdminGrpc.getRollbackMethod(), RollbackRequest.getDefaultInstance(), response -> {});
  }

  @Test
  void stream_started_isNotLimitedByTheCallTimeout() throws Exception {
    var unused = rollback();

    assertThat(ScriptedServer.take(calls).context().getDeadline().timeRemaining(TimeUnit.DAYS))
        .isPositive();
  }

  @Test
  void stream_canceled_isCanceledOnTheServer() throws Exception {
    CompletableFuture<RollbackResponse> result = rollback();
    CountDownLatch canceled = new CountDownLatch(1);
    ScriptedServer.take(calls)
        .context()
        .addListener(context -> canceled.countDown(), Runnable::run);

    result.cancel(false);

    assertThat(canceled.await(ScriptedServer.WAIT_SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void rollback_memberLosesItsLeader_hasAnUnknownOutcomeAndIsNotRetried() throws Exception {
    CompletableFuture<RollbackResponse> result = rollback();

    ScriptedServer.take(calls)
        .responses()
        .onError(Status.UNAVAILABLE.withDescription("etcdserver: no leader").asException());

    assertThatThrownBy(() -> result.get(ScriptedServer.WAIT_SECONDS, TimeUnit.SECONDS))
        .cause()
        .isInstanceOfSatisfying(
            RpcException.class,
            e -> assertThat(e.outcome()).isEqualTo(RpcException.Outcome.UNKNOWN));
    assertThat(calls).isEmpty();
  }
}
