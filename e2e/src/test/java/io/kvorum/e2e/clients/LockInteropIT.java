package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.LeaderTask;
import io.kvorum.client.Permit;
import io.kvorum.embedded.TestCluster;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.LockResponse;
import io.kvorum.proto.lock.UnlockRequest;
import io.kvorum.testkit.KvorumTest;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Locks taken through the Go client (etcdctl), our client, and the `Lock` service are mutually
/// exclusive.
@Tag("full")
@KvorumTest
class LockInteropIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private Path directory;
  private ExternalProgram etcdctl;
  private String endpoint;
  private KvorumClient client;

  @BeforeEach
  void start(TestCluster kvorum) throws Exception {
    endpoint = kvorum.endpoints().getFirst().getAuthority();
    etcdctl = ExternalProgram.etcdctl(directory).with("ETCDCTL_ENDPOINTS", endpoint);
    client =
        KvorumClient.builder(endpoint).timeout(TIMEOUT).sessionTtl(Duration.ofMinutes(10)).build();
  }

  @AfterEach
  void stop() {
    if (client != null) {
      client.close();
    }
  }

  private void awaitWaiters(String name, long count) throws InterruptedException {
    long startNanos = System.nanoTime();
    while (client.countPrefix(name + "/") != count) {
      assertThat(System.nanoTime() - startNanos).isLessThan(TIMEOUT.toNanos());
      TimeUnit.MILLISECONDS.sleep(10);
    }
  }

  /// Reads both the key and the value. Closing the pipe earlier could kill etcdctl with `SIGPIPE`,
  /// which would leave its key in place until its lease expires.
  private static void awaitAcquired(Process process, String name) throws IOException {
    try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
      assertThat(lines.readLine()).startsWith(name + "/");
      assertThat(lines.readLine()).isNotNull();
    }
  }

  private static void interrupt(Process process) throws Exception {
    new ProcessBuilder("kill", "-INT", Long.toString(process.pid())).start().onExit().join();
    assertThat(process.onExit()).succeedsWithin(TIMEOUT);
  }

  @Test
  void lock_contendedByThreeClientTypes_isAcquiredInOrder() throws Exception {
    Process first = etcdctl.startReadable(List.of("lock", "shared"));
    awaitAcquired(first, "shared");
    awaitWaiters("shared", 1);
    CompletableFuture<Permit> second =
        CompletableFuture.supplyAsync(
            () -> client.tryLock("shared", TIMEOUT).orElseThrow(), Thread::startVirtualThread);
    awaitWaiters("shared", 2);
    Process third = etcdctl.startReadable(List.of("lock", "shared", "echo", "third"));
    awaitWaiters("shared", 3);
    ManagedChannel channel =
        Grpc.newChannelBuilder(endpoint, InsecureChannelCredentials.create()).build();
    LockGrpc.LockBlockingStub locks = LockGrpc.newBlockingStub(channel);
    CompletableFuture<LockResponse> fourth =
        CompletableFuture.supplyAsync(
            () -> locks.lock(LockRequest.newBuilder().setName(bytes("shared")).build()),
            Thread::startVirtualThread);
    awaitWaiters("shared", 4);

    assertThat(second).isNotDone();
    interrupt(first);
    assertThat(second).succeedsWithin(TIMEOUT);
    assertThat(third.isAlive()).isTrue();
    assertThat(fourth).isNotDone();
    second.join().close();
    try (BufferedReader lines = third.inputReader(StandardCharsets.UTF_8)) {
      assertThat(lines.readLine()).isEqualTo("third");
    }
    assertThat(fourth).succeedsWithin(TIMEOUT);
    var _ = locks.unlock(UnlockRequest.newBuilder().setKey(fourth.join().getKey()).build());
    assertThat(client.tryLock("shared", TIMEOUT)).isPresent();
    channel.shutdownNow();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  @Test
  void election_withTwoClientTypes_hasOneLeader() throws Exception {
    Process first = etcdctl.startReadable(List.of("elect", "office", "etcdctl"));
    awaitAcquired(first, "office");
    CompletableFuture<Permit> elected = new CompletableFuture<>();
    CountDownLatch resign = new CountDownLatch(1);
    LeaderTask task =
        leadership -> {
          elected.complete(leadership);
          resign.await();
        };
    client.lead("office", "kvorum", task);
    awaitWaiters("office", 2);
    Process third = etcdctl.startReadable(List.of("elect", "office", "third"));
    awaitWaiters("office", 3);

    assertThat(client.getLeader("office")).contains("etcdctl");
    assertThat(elected).isNotDone();
    interrupt(first);
    assertThat(elected).succeedsWithin(TIMEOUT);
    assertThat(client.getLeader("office")).contains("kvorum");
    resign.countDown();
    awaitAcquired(third, "office");
    assertThat(client.getLeader("office")).contains("third");
    interrupt(third);
  }
}
