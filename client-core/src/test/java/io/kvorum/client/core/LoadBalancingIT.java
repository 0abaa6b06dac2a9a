package io.kvorum.client.core;

import static io.kvorum.client.core.ScriptedServer.WAIT_SECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.InsecureServerCredentials;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberListResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests which member gets a call.
class LoadBalancingIT {
  private static final int CALLS = 30;

  private ScriptedServer first;
  private ScriptedServer second;
  private RpcClient client;

  @BeforeEach
  void start() throws Exception {
    first =
        new ScriptedServer(
            ScriptedServer.builderForPort(0, InsecureServerCredentials.create())
                .addService(new HealthOfFirst()));
    second = new ScriptedServer();
    client =
        RpcClient.builder(first.endpoint(), second.endpoint())
            .callTimeout(Duration.ofMinutes(10))
            .balanceLoad()
            .build();
    putUntilReceivedBy(first);
    putUntilReceivedBy(second);
    first.received.clear();
    second.received.clear();
  }

  @AfterEach
  void stop() {
    client.close();
    first.close();
    second.close();
  }

  /// Passes health checks unless the first server hangs.
  private final class HealthOfFirst extends ClusterGrpc.ClusterImplBase {
    @Override
    public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> observer) {
      if (!first.isUnresponsive) {
        observer.onNext(MemberListResponse.getDefaultInstance());
        observer.onCompleted();
      }
    }
  }

  private void putUntilReceivedBy(ScriptedServer server) throws Exception {
    long deadlineNanos = System.nanoTime() + SECONDS.toNanos(WAIT_SECONDS);
    server.received.clear();
    while (server.received.isEmpty()) {
      assertThat(deadlineNanos - System.nanoTime()).isPositive();
      client.kv().put("k", "v").get(WAIT_SECONDS, SECONDS);
    }
  }

  @Test
  void memberHangs_getsNoFurtherCalls() throws Exception {
    first.isUnresponsive = true;
    while (first.received.isEmpty()) {
      CompletableFuture<?> put = client.kv().put("k", "v");
      while (!put.isDone() && first.received.isEmpty()) {
        Thread.onSpinWait();
      }
    }

    for (int i = 0; i < CALLS; i++) {
      client.kv().put("k", "v").get(WAIT_SECONDS, SECONDS);
    }

    assertThat(first.received).hasSize(1);
  }

  @Test
  void memberHangs_read_failsOverAndLaterCallsAvoidIt() throws Exception {
    first.isUnresponsive = true;
    KvClient kv = client.kv().withTimeout(Duration.ofSeconds(3));

    while (first.received.isEmpty()) {
      assertThat(kv.get("k").get(WAIT_SECONDS, SECONDS).getCount()).isEqualTo(7);
    }
    for (int i = 0; i < CALLS; i++) {
      kv.put("k", "v").get(WAIT_SECONDS, SECONDS);
    }

    assertThat(first.received).hasSize(1);
  }

  @Test
  void memberFailedACall_passesHealthCheck_getsCallsAgain() throws Exception {
    first.failures.add(Status.UNAVAILABLE.withDescription("etcdserver: no leader"));
    putUntilReceivedBy(first);
    assertThat(first.failures).isEmpty();

    putUntilReceivedBy(first);
  }

  @Test
  void serializableReads_stayOnOneMember() throws Exception {
    for (int i = 0; i < CALLS; i++) {
      client.kv().get(Get.of("k").serializable()).get(WAIT_SECONDS, SECONDS);
    }

    assertThat(List.of(first.received.size(), second.received.size()))
        .containsExactlyInAnyOrder(0, CALLS);
  }
}
