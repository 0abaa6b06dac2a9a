package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.RecordingListener.awaitDone;
import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.embedded.Fault;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Locks, semaphores, and elections under lost responses, expired leases, and outages.
@Tag("slow")
@KvorumTest
@SuppressWarnings("try") // a fault is only opened and closed
class CoordinationFaultsIT {
  private static final Duration LONG = Duration.ofMinutes(2);

  private TestCluster kvorum;
  private KvorumClient client;
  private KvorumClient other;

  @BeforeEach
  void connect(TestCluster kvorum) {
    this.kvorum = kvorum;
    client = newClient(Duration.ofHours(1));
    other = newClient(Duration.ofHours(1));
    // Opens the session, so that the next write is the one that joins a queue.
    client.tryLock("warm-up", ZERO).orElseThrow().close();
  }

  @AfterEach
  void disconnect() {
    client.close();
    other.close();
  }

  private KvorumClient newClient(Duration sessionTtl) {
    return KvorumClient.builder(kvorum.endpoints()).timeout(LONG).sessionTtl(sessionTtl).build();
  }

  private List<KeyValue<String, String>> queue() {
    return other.scanPrefix("queue/").stream()
        .sorted(Comparator.comparingLong(KeyValue::createRevision))
        .toList();
  }

  private void awaitQueueLength(int length) {
    await().pollInterval(Duration.ofMillis(5)).atMost(LONG).until(() -> queue().size() == length);
  }

  private void expireLeaseAt(int position) {
    kvorum.expireLease(queue().get(position).leaseId().orElseThrow());
  }

  @Test
  void heldLock_enqueueResponseLost_timesOutWithoutLeavingAKey() {
    assertThat(other.tryLock("queue", ZERO)).isPresent();
    kvorum.loseNextResponse();

    assertThat(client.tryLock("queue", ZERO)).isEmpty();

    assertThat(queue()).hasSize(1);
  }

  @Test
  void noSession_grantResponseLost_acquiresTheLock() {
    kvorum.loseNextResponse();

    assertThat(other.tryLock("queue", ZERO)).isPresent();
  }

  @Test
  void enqueueAppliedButUnanswered_interrupted_leavesNoKey() {
    try (Fault ignored = kvorum.leader().blockClients()) {
      kvorum.loseNextResponse();
      var waiter = Background.call(() -> client.tryLock("queue", LONG));
      await().atMost(LONG).until(() -> waiter.thread().getState() == Thread.State.TIMED_WAITING);

      waiter.thread().interrupt();

      assertFails(Reason.INTERRUPTED, Outcome.NOT_APPLIED, waiter::join);
    }
    assertLockIsFree();
  }

  @Test
  void unresponsiveCluster_tryLockTimesOut_leavesNoKey() {
    DefaultKvorumClient patient = (DefaultKvorumClient) client;
    KvorumClient impatient =
        new DefaultKvorumClient(
            patient.runtime, patient.session, patient.keyspace, Duration.ofMillis(50));

    try (Fault ignored = kvorum.leader().blockClients()) {
      assertFails(Reason.TIMEOUT, Outcome.NOT_APPLIED, () -> impatient.tryLock("queue", ZERO));
    }

    assertLockIsFree();
  }

  /// An abandoned key would be ahead in the queue, and block this for the session's TTL.
  private void assertLockIsFree() {
    assertThat(client.tryLock("queue", LONG)).isPresent();
    awaitQueueLength(1);
  }

  @Test
  void holder_releaseResponseLost_doesNotReleaseTheNextAcquisition() {
    Permit first = client.tryLock("queue", ZERO).orElseThrow();
    kvorum.loseNextResponse();

    first.close();

    client.fencedBy(client.tryLock("queue", ZERO).orElseThrow()).put("key", "value");
  }

  @Test
  void holder_leaseExpires_losesTheLockAndOpensANewSession() {
    Permit first = client.tryLock("queue", ZERO).orElseThrow();

    expireLeaseAt(0);

    assertThat(first.lost().toCompletableFuture().join().reason()).isEqualTo(Reason.PERMIT_LOST);
    assertThat(first.isHeld()).isFalse();
    assertThat(client.tryLock("queue", ZERO).orElseThrow().fencingToken())
        .isGreaterThan(first.fencingToken());
  }

  @Test
  void waiter_leaseExpires_joinsTheQueueAgain() {
    Permit held = other.tryLock("queue", ZERO).orElseThrow();
    var waiter = Background.call(() -> client.tryLock("queue", LONG));
    awaitQueueLength(2);

    expireLeaseAt(1);
    held.close();

    client.fencedBy(waiter.join().orElseThrow()).put("key", "value");
  }

  @Test
  void waiter_memberCrashesAndHistoryIsCompacted_acquiresTheLock() {
    Permit held = other.tryLock("queue", ZERO).orElseThrow();
    var waiter = Background.call(() -> client.tryLock("queue", LONG));
    awaitQueueLength(2);

    kvorum.members().get(0).crash();
    kvorum.members().get(0).restart();
    held.close();
    kvorum.compact();

    assertThat(waiter.join()).isPresent();
  }

  @Test
  void durableWaiter_detachResponseLost_holdsOnePermitWithoutALease() {
    assertThat(other.getSemaphore("queue", 1).tryAcquire(ZERO)).isPresent();
    var waiter =
        Background.call(() -> client.getSemaphore("queue", 1).tryAcquireDurable("db", LONG));
    awaitQueueLength(2);
    long waiterLease = queue().get(1).leaseId().orElseThrow();
    kvorum.loseNextResponse();

    expireLeaseAt(0);

    Permit permit = waiter.join().orElseThrow();
    kvorum.expireLease(waiterLease);
    assertThat(queue()).extracting(KeyValue::createRevision).containsExactly(permit.fencingToken());
    assertThat(permit.isHeld()).isTrue();
  }

  @Test
  void durablePermit_releaseResponseLost_reportsThatItWasHeld() {
    DistributedSemaphore semaphore = client.getSemaphore("queue", 1);
    assertThat(semaphore.tryAcquireDurable("db", ZERO)).isPresent();
    kvorum.loseNextResponse();

    assertThat(semaphore.releaseDurable("db")).isTrue();

    assertThat(queue()).isEmpty();
  }

  @Test
  void leader_cutOffForTheSessionTtl_isInterruptedAndLeadsAgain() throws Exception {
    BlockingQueue<Permit> terms = new LinkedBlockingQueue<>();
    AtomicInteger running = new AtomicInteger();
    LeaderTask task =
        leadership -> {
          running.incrementAndGet();
          try {
            terms.add(leadership);
            new CountDownLatch(1).await();
          } finally {
            running.decrementAndGet();
          }
        };
    try (KvorumClient candidate = newClient(Duration.ofSeconds(1))) {
      candidate.lead("queue", "", task);
      Permit first = terms.take();

      try (Fault ignored = kvorum.leader().blockClients()) {
        await().atMost(LONG).until(() -> !first.isHeld() && running.get() == 0);
      }

      assertThat(terms.take().fencingToken()).isGreaterThan(first.fencingToken());
    }
  }

  @Test
  void durablePermit_acquiredRepeatedly_isTrackedOnce() {
    assertThat(other.getSemaphore("queue", 1).tryAcquireDurable("db", ZERO)).isPresent();
    List<String> calls = new CopyOnWriteArrayList<>();
    try (KvorumClient holder =
        KvorumClient.builder(kvorum.endpoints())
            .timeout(LONG)
            .callListener((method, latency, failure) -> calls.add(method))
            .build()) {
      List<Permit> permits =
          Stream.generate(() -> holder.getSemaphore("queue", 1).tryAcquireDurable("db", ZERO))
              .limit(5)
              .map(Optional::orElseThrow)
              .toList();

      other.getSemaphore("queue", 1).releaseDurable("db");

      permits.forEach(permit -> assertThat(permit.lost()).succeedsWithin(LONG));
      assertThat(calls)
          .as("one read before each watch, and one after it has fired")
          .filteredOn("etcdserverpb.KV/Range"::equals)
          .hasSizeLessThanOrEqualTo(2);
    }
  }

  @Test
  void noSpace_alarmCleared_candidateLeads() {
    AtomicInteger rejections = new AtomicInteger();
    try (KvorumClient candidate =
        KvorumClient.builder(kvorum.endpoints())
            .callListener((method, latency, failure) ->
                failure.ifPresent(reason -> rejections.incrementAndGet()))
            .build()) {
      Leadership leader;

      try (Fault ignored = kvorum.raiseNoSpace()) {
        leader = candidate.lead("queue", "", leadership -> {});
        await()
            .atMost(LONG)
            .until(() -> rejections.get() >= 2 || leader.done().toCompletableFuture().isDone());
      }

      awaitDone(leader);
    }
  }

  @Test
  void leader_clientClosed_leadsUntilItsTaskHasExited() throws Exception {
    CountDownLatch leading = new CountDownLatch(1);
    CompletableFuture<Boolean> heldDuringCleanup = new CompletableFuture<>();
    LeaderTask task =
        leadership -> {
          try {
            leading.countDown();
            new CountDownLatch(1).await();
          } catch (InterruptedException e) {
            heldDuringCleanup.complete(other.getLeader("queue").isPresent() && leadership.isHeld());
          }
        };
    client.lead("queue", "", task);
    leading.await();

    client.close();

    assertThat(heldDuringCleanup).succeedsWithin(LONG).isEqualTo(true);
    awaitQueueLength(0);
  }

  @Test
  void taskIgnoresInterrupts_clientClosed_releasesTheLeadershipAnyway() throws Exception {
    CountDownLatch leading = new CountDownLatch(1);
    LeaderTask task =
        leadership -> {
          leading.countDown();
          leadership.lost().toCompletableFuture().join();
        };
    var leader = client.lead("queue", "", task);
    leading.await();

    client.close();

    awaitDone(leader);
    awaitQueueLength(0);
  }
}
