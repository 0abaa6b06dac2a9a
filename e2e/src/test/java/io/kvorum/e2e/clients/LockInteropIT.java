package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.kvorum.client.Client;
import io.kvorum.client.Get;
import io.kvorum.client.coordination.LeaderObserver;
import io.kvorum.client.coordination.LockHandle;
import io.kvorum.client.coordination.Session;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.LockResponse;
import io.kvorum.proto.lock.UnlockRequest;
import java.io.BufferedReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Locks taken through the Go client (etcdctl), our client, and the `Lock` service are mutually
/// exclusive.
@Tag("slow")
class LockInteropIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private Path directory;
  private ExternalProgram etcdctl;
  private ServerProcess server;
  private Client client;
  private Session session;

  @BeforeEach
  void start() throws Exception {
    ExternalProgram program = ExternalProgram.etcdctl(directory);
    server = ServerProcess.kvorum(directory);
    etcdctl = program.with("ETCDCTL_ENDPOINTS", server.endpoint());
    client = Client.of(server.endpoint());
    session = Session.open(client, Duration.ofMinutes(10)).join();
  }

  @AfterEach
  void stop() {
    if (server != null) {
      session.close();
      client.close();
      server.close();
    }
  }

  private void awaitWaiters(String name, long count) throws InterruptedException {
    long startNanos = System.nanoTime();
    while (client.kv().get(Get.prefix(name + "/").countOnly()).join().getCount() != count) {
      assertThat(System.nanoTime() - startNanos).isLessThan(TIMEOUT.toNanos());
      TimeUnit.MILLISECONDS.sleep(10);
    }
  }

  private static void interrupt(Process process) throws Exception {
    new ProcessBuilder("kill", "-INT", Long.toString(process.pid())).start().onExit().join();
    assertThat(process.onExit()).succeedsWithin(TIMEOUT);
  }

  @Test
  void lock_contendedByThreeClientTypes_isAcquiredInOrder() throws Exception {
    Process first = etcdctl.startReadable(List.of("lock", "shared"));
    try (BufferedReader lines = first.inputReader(StandardCharsets.UTF_8)) {
      assertThat(lines.readLine()).startsWith("shared/");
    }
    awaitWaiters("shared", 1);
    CompletableFuture<LockHandle> second = session.lock("shared");
    awaitWaiters("shared", 2);
    Process third = etcdctl.startReadable(List.of("lock", "shared", "echo", "third"));
    awaitWaiters("shared", 3);
    ManagedChannel channel = server.newChannel();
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
    assertThat(session.lock("shared")).succeedsWithin(TIMEOUT);
    channel.shutdownNow();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  @Test
  void election_withTwoClientTypes_hasOneLeader() throws Exception {
    Process first = etcdctl.startReadable(List.of("elect", "office", "etcdctl"));
    try (BufferedReader lines = first.inputReader(StandardCharsets.UTF_8)) {
      assertThat(lines.readLine()).startsWith("office/");
    }
    CompletableFuture<LockHandle> second = session.campaign("office", "kvorum");
    awaitWaiters("office", 2);

    assertThat(leader()).isEqualTo("etcdctl");
    assertThat(second).isNotDone();
    interrupt(first);
    assertThat(second).succeedsWithin(TIMEOUT);
    assertThat(leader()).isEqualTo("kvorum");
  }

  private String leader() {
    return new LeaderObserver(client, "office").next().join().getKvs(0).getValue().toStringUtf8();
  }
}
