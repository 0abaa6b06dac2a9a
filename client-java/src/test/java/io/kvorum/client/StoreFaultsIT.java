package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.ClientException.Outcome.NOT_APPLIED;
import static io.kvorum.client.ClientException.Outcome.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.ClientException.Reason;
import io.kvorum.embedded.Fault;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

@KvorumTest
class StoreFaultsIT {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final TestCluster kvorum;
  private final TestMember member;
  @AutoClose private final KvorumClient client;
  private final AtomicInteger attempts = new AtomicInteger();

  StoreFaultsIT(TestCluster kvorum) {
    this.kvorum = kvorum;
    this.member = kvorum.members().get(0);
    this.client = KvorumClient.builder(kvorum.endpoints()).timeout(MINUTE).build();
  }

  /// Returns the lease that the server has stored for a key.
  private long storedLease(String key) {
    return ((DefaultKvorumClient) client).runtime.rpc().kv().get(key).join().getKvs(0).getLease();
  }

  @Test
  void keysWithATtl_read_doNotRevealTheLeaseThatTheyShare() {
    client.put("a", "v", Duration.ofHours(1));
    client.put("b", "v", Duration.ofHours(1));

    assertThat(storedLease("a")).isNotZero().isEqualTo(storedLease("b"));
    assertThat(client.scanPrefix("")).hasSize(2).allMatch(key -> key.leaseId().isEmpty());
  }

  @Test
  void sharedLeaseRevoked_putWithTtl_grantsAnother() {
    client.put("a", "v", Duration.ofHours(1));
    long gone = storedLease("a");
    var unused = ((DefaultKvorumClient) client).runtime.rpc().lease().revoke(gone).join();

    long revision = client.put("b", "v", Duration.ofHours(1));

    assertThat(client.get("a")).isEmpty();
    assertThat(client.get("b").orElseThrow().modRevision()).isEqualTo(revision);
    assertThat(storedLease("b")).isNotIn(0L, gone);
  }

  @Test
  void putsTimeOutWhileUnreachable_serverReturns_neverRevertLaterWrites() {
    List<String> keys = IntStream.range(0, 20).mapToObj(i -> "key/" + i).toList();
    stopServer();
    List<CompletableFuture<Long>> abandoned =
        keys.stream()
            .map(key -> client.async().put(key, "old").orTimeout(50, TimeUnit.MILLISECONDS))
            .toList();
    // These back off like the abandoned puts, so they show when those would have been sent.
    List<CompletableFuture<Long>> controls =
        keys.stream().map(key -> client.async().put("control/" + key, "")).toList();
    abandoned.forEach(
        put -> assertThatThrownBy(put::join).hasCauseInstanceOf(TimeoutException.class));

    member.restart();
    keys.forEach(key -> client.put(key, "new"));
    controls.forEach(CompletableFuture::join);

    assertThat(client.scanPrefix("key/"))
        .hasSize(20)
        .allMatch(keyValue -> keyValue.value().equals("new") && keyValue.version() == 1);
  }

  @Test
  void responseLost_anyWrite_reportsUnknownAndIsAppliedOnce() {
    List<Runnable> writes =
        List.of(
            () -> client.put("k", "v"),
            () -> client.async().put("k", "v").join(),
            () -> client.update("k", value -> value + attempts.incrementAndGet()),
            () -> client.putIfAbsent("other", "v"),
            () -> client.delete("other"));

    for (Runnable write : writes) {
      kvorum.loseNextResponse();
      assertFails(Reason.UNAVAILABLE, UNKNOWN, write::run);
    }

    assertThat(client.scanPrefix("")).extracting(KeyValue::value).containsExactly("v1");
    assertThat(client.get("k").orElseThrow().version()).isEqualTo(3);
  }

  @Test
  void grantResponseLost_putWithTtl_isNotApplied() {
    kvorum.loseNextResponse();

    assertFails(Reason.UNAVAILABLE, NOT_APPLIED, () -> client.put("k", "v", MINUTE));

    assertThat(client.get("k")).isEmpty();
  }

  @Test
  void compactionDuringScan_nextPage_throwsCompacted() {
    ScanContractIT.fill(client, 200, "v");
    Scan<String, String> scan = client.scanPrefix("");
    assertThat(scan.revision()).isPositive();

    client.put("later", "v");
    kvorum.compact();

    assertThat(scan.iterator().next().key()).isEqualTo("1000");
    assertFails(Reason.COMPACTED, NOT_APPLIED, () -> scan.forEach(keyValue -> {}));
  }

  @Test
  void compactionDuringTransaction_functionThrowsOrSwallowsIt_startsOver() {
    client.put("b", "v");

    client.transaction(txn -> {
      txn.get("a");
      if (attempts.incrementAndGet() <= 2) {
        client.put("unrelated", "v");
        kvorum.compact();
      }
      try {
        txn.put("copy", txn.get("b").orElseThrow());
      } catch (ClientException e) {
        assertThat(e.reason()).isEqualTo(Reason.COMPACTED);
        if (attempts.get() == 1) {
          throw e;
        }
        txn.put("copy", "a fallback");
      }
      return "done";
    });

    assertThat(client.get("copy").orElseThrow().value()).isEqualTo("v");
  }

  @Test
  void everyAttemptConflicts_timeoutElapses_failsWithConflict() {
    KeyValueStore<String, String> impatient = client.withTimeout(Duration.ofMillis(300));
    UnaryOperator<@Nullable String> conflicting = value -> "after " + client.put("k", "rival");

    // A stall can make a single request time out instead.
    await()
        .atMost(MINUTE)
        .untilAsserted(() ->
            assertFails(Reason.CONFLICT, NOT_APPLIED, () -> impatient.update("k", conflicting)));
  }

  @Test
  void noSpace_writes_areRejectedButDeletesSucceed() {
    client.put("k", "v");

    kvorum.raiseNoSpace();

    assertFails(Reason.NO_SPACE, UNKNOWN, () -> client.put("k", "new"));
    assertFails(Reason.NO_SPACE, UNKNOWN, () -> client.update("k", value -> "new"));
    assertFails(Reason.NO_SPACE, NOT_APPLIED, () -> client.openLease(MINUTE));
    assertThat(client.delete("k")).isTrue();
  }

  @Test
  void unresponsiveServer_timeoutElapses_readIsNotApplied() {
    client.put("k", "v");
    member.blockClients();

    assertFails(
        Reason.TIMEOUT, NOT_APPLIED, () -> client.withTimeout(Duration.ofMillis(50)).get("k"));
  }

  @Test
  void threadAlreadyInterrupted_put_isNotSent() {
    Thread.currentThread().interrupt();

    assertFails(Reason.INTERRUPTED, NOT_APPLIED, () -> client.put("k", "v"));

    assertThat(Thread.interrupted()).isTrue();
    assertThat(client.get("k")).isEmpty();
  }

  @Test
  void putInFlight_threadIsInterrupted_reportsUnknownAndKeepsTheStatus() throws Exception {
    client.put("k", "v");
    member.blockClients();
    FutureTask<Boolean> interrupted =
        new FutureTask<>(() -> {
          assertFails(Reason.INTERRUPTED, UNKNOWN, () -> client.put("k", "new"));
          return Thread.interrupted();
        });
    Thread caller = new Thread(interrupted);
    caller.start();
    await().atMost(MINUTE).until(() -> caller.getState() == Thread.State.WAITING);

    caller.interrupt();

    assertThat(interrupted.get()).isTrue();
  }

  @Test
  void putIsRetrying_clientCloses_failsWithClosed() {
    stopServer();
    CompletableFuture<Long> put = client.async().put("k", "v");

    client.close();

    assertFails(Reason.CLOSED, NOT_APPLIED, put::join);
  }

  @Test
  void readInFlight_clientCloses_failsWithClosed() {
    client.put("k", "v");
    member.blockClients();
    CompletableFuture<Long> count = client.async().countPrefix("");

    client.close();

    assertFails(Reason.CLOSED, NOT_APPLIED, count::join);
  }

  @Test
  void unresponsiveServer_leaseClosedInCallback_returnsAndRevokesInTheBackground() {
    Duration hour = Duration.ofHours(1);
    Lease lease = DefaultLease.open(((DefaultKvorumClient) client).runtime, hour, hour);
    client.put("k", "v", lease);
    Fault unresponsive = member.blockClients();

    CompletableFuture.runAsync(lease::close, new CallbackExecutor(null)).join();

    unresponsive.close();
    await().atMost(MINUTE).until(() -> client.get("k").isEmpty());
  }

  @Test
  void leaseExpires_nextKeepAlive_reportsItLost() {
    Lease lease = client.openLease(Duration.ofSeconds(3));

    try {
      kvorum.expireLease(lease.id());
    } catch (IllegalArgumentException e) {
      // It has already expired during a stall.
    }

    assertThat(lease.lost().toCompletableFuture().join().reason()).isEqualTo(Reason.LEASE_LOST);
    assertThat(lease.isAlive()).isFalse();
  }

  /// Stops the server, and waits until the client has noticed, so that it sends nothing more.
  private void stopServer() {
    member.stop();
    await().atMost(MINUTE).until(() -> client.connectionState() == ConnectionState.DISCONNECTED);
  }
}
