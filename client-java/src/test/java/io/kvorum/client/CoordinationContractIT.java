package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.RecordingListener.eventually;
import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.coordination.LockHandle;
import io.kvorum.client.core.coordination.Session;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/// Locks, semaphores, and elections behave the same on Kvorum and on etcd.
class CoordinationContractIT {
  private static final Duration LONG = Duration.ofMinutes(2);

  private TestNamespace namespace;
  private KvorumClient client;
  private KvorumClient other;

  @BeforeEach
  void connect(TestNamespace namespace) {
    this.namespace = namespace;
    client = newClient();
    other = newClient();
  }

  private KvorumClient newClient() {
    return namespace.connect(
        builder -> builder.sessionTtl(Duration.ofHours(1)).namespace(namespace.prefix()));
  }

  private void awaitQueueLength(long length) {
    await()
        .pollInterval(Duration.ofMillis(5))
        .atMost(LONG)
        .until(() -> other.countPrefix("queue/") == length);
  }

  @ContractTest
  void heldLock_tryLockTimesOut_leavesTheQueueBeforeReturning() {
    Permit held = client.tryLock("queue", ZERO).orElseThrow();

    assertThat(client.tryLock("queue", ZERO)).isEmpty();
    assertThat(other.tryLock("queue", Duration.ofMillis(20))).isEmpty();

    assertThat(other.countPrefix("queue/")).isEqualTo(1);
    held.close();
    assertThat(held.isHeld()).isFalse();
    assertThat(other.countPrefix("queue/")).isZero();
  }

  @ContractTest
  void waiters_lockReleased_acquireInOrderWithIncreasingTokens() {
    Permit first = client.tryLock("queue", ZERO).orElseThrow();
    var second = Background.call(() -> other.tryLock("queue", LONG));
    awaitQueueLength(2);
    var third = Background.call(() -> client.tryLock("queue", LONG));
    awaitQueueLength(3);

    first.close();
    Permit secondPermit = second.join().orElseThrow();
    assertThat(third.result()).isNotDone();
    secondPermit.close();

    assertThat(List.of(first, secondPermit, third.join().orElseThrow()))
        .extracting(Permit::fencingToken)
        .isSorted()
        .doesNotHaveDuplicates();
    assertThat(first.lost().toCompletableFuture()).isNotDone();
  }

  @ContractTest
  void waiter_interrupted_leavesTheQueue() {
    assertThat(other.tryLock("queue", ZERO)).isPresent();
    var waiter = Background.call(() -> client.tryLock("queue", LONG));
    awaitQueueLength(2);

    waiter.thread().interrupt();

    assertFails(Reason.INTERRUPTED, Outcome.NOT_APPLIED, waiter::join);
    awaitQueueLength(1);
  }

  @ContractTest
  void holderAndWaiter_clientClosed_areNotifiedAndLeaveTheQueue() {
    Permit held = client.tryLock("queue", ZERO).orElseThrow();
    var waiter = Background.call(() -> client.tryLock("queue", LONG));
    awaitQueueLength(2);

    client.close();

    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, waiter::join);
    assertThat(held.lost().toCompletableFuture().join().reason()).isEqualTo(Reason.CLOSED);
    awaitQueueLength(0);
  }

  @ContractTest
  void holderAndWaiter_keysDeleted_holderIsFencedAndWaiterRejoins() {
    Permit held = client.tryLock("queue", ZERO).orElseThrow();
    var waiter = Background.call(() -> other.tryLock("queue", LONG));
    awaitQueueLength(2);

    other.deletePrefix("queue/");

    assertThat(held.lost().toCompletableFuture().join().reason()).isEqualTo(Reason.PERMIT_LOST);
    assertFails(Reason.PERMIT_LOST, Outcome.NOT_APPLIED, () -> client.fencedBy(held).put("k", "v"));
    other.fencedBy(waiter.join().orElseThrow()).put("k", "v");
  }

  @ContractTest
  void fullSemaphore_anyHolderReleases_admitsOneWaiter() {
    admitsOneWaiterPerRelease(3);
  }

  /// Waiters of a large semaphore watch the queue instead of their predecessors.
  @ContractTest
  void fullLargeSemaphore_anyHolderReleases_admitsOneWaiter() {
    admitsOneWaiterPerRelease(17);
  }

  private void admitsOneWaiterPerRelease(int permits) {
    List<Permit> held = new ArrayList<>();
    for (int i = 0; i < permits; i++) {
      held.add(client.getSemaphore("queue", permits).tryAcquire(ZERO).orElseThrow());
    }
    DistributedSemaphore semaphore = other.getSemaphore("queue", permits);
    assertThat(semaphore.tryAcquire(ZERO)).isEmpty();
    var first = Background.call(() -> semaphore.tryAcquire(LONG));
    awaitQueueLength(permits + 1);
    var second = Background.call(() -> semaphore.tryAcquire(LONG));
    awaitQueueLength(permits + 2);

    held.get(0).close();
    assertThat(first.join()).isPresent();
    assertThat(second.result()).isNotDone();
    held.get(permits - 1).close();

    assertThat(second.join()).isPresent();
    assertThat(held.get(1).isHeld()).isTrue();
  }

  @ContractTest
  void semaphoreInUse_differentSize_isRejectedUntilTheQueueIsEmpty() {
    Permit held = client.getSemaphore("queue", 2).tryAcquire(ZERO).orElseThrow();
    DistributedSemaphore larger = other.getSemaphore("queue", 5);

    assertFails(Reason.INVALID_ARGUMENT, Outcome.NOT_APPLIED, () -> larger.tryAcquire(ZERO));

    assertThat(other.countPrefix("queue/")).isEqualTo(1);
    held.close();
    assertThat(larger.tryAcquire(ZERO)).isPresent();
  }

  @ContractTest
  void durablePermit_clientClosed_isHeldUntilReleased() {
    Permit held = client.getSemaphore("queue", 1).tryAcquireDurable("db-1", ZERO).orElseThrow();

    client.close();

    DistributedSemaphore semaphore = other.getSemaphore("queue", 1);
    assertThat(semaphore.tryAcquire(ZERO)).isEmpty();
    assertThat(semaphore.tryAcquireDurable("db", ZERO)).isEmpty();
    assertThat(semaphore.releaseDurable("db")).isFalse();
    Permit found = semaphore.tryAcquireDurable("db-1", ZERO).orElseThrow();
    assertThat(found.fencingToken()).isEqualTo(held.fencingToken());
    assertThat(newClient().getSemaphore("queue", 1).releaseDurable("db-1")).isTrue();
    assertThat(found.lost().toCompletableFuture().join().reason()).isEqualTo(Reason.PERMIT_LOST);
    semaphore.tryAcquireDurable("db-2", ZERO).orElseThrow().close();
    assertThat(other.countPrefix("queue/")).isZero();
  }

  @ContractTest
  void durableWaiter_clientClosed_leavesTheQueue() {
    assertThat(other.getSemaphore("queue", 1).tryAcquire(ZERO)).isPresent();
    var waiter =
        Background.call(() -> client.getSemaphore("queue", 1).tryAcquireDurable("db", LONG));
    awaitQueueLength(2);

    client.close();

    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, waiter::join);
    awaitQueueLength(1);
  }

  /// If a poller left the queue whenever it had seen an older key, all of them could fail because
  /// of keys that are on their way out.
  @ContractTest
  void manyPollers_lockReleasedMeanwhile_oneOfThemAcquiresIt() {
    for (int round = 0; round < 10; round++) {
      Permit held = other.tryLock("queue", ZERO).orElseThrow();
      AtomicInteger attempts = new AtomicInteger();
      CompletableFuture<Permit> winner = new CompletableFuture<>();
      AtomicBoolean isFree = new AtomicBoolean();
      Runnable poller =
          () -> {
            // Each poller makes one attempt that starts after the release.
            boolean isLast = false;
            while (!isLast && !winner.isDone()) {
              isLast = isFree.get();
              attempts.incrementAndGet();
              client.tryLock("queue", ZERO).ifPresent(winner::complete);
            }
          };
      List<Background<Boolean>> pollers =
          Stream.generate(() -> Background.run(poller)).limit(16).toList();
      eventually().until(() -> attempts.get() >= 32);

      held.close();
      isFree.set(true);

      pollers.forEach(Background::join);
      assertThat(winner).as("round %d", round).isDone();
      winner.join().close();
    }
  }

  @ContractTest
  void dataUnderTheName_nextContenders_ignoreIt() {
    Permit first = client.tryLock("queue", ZERO).orElseThrow();
    client.put("queue/last-run", "monday");
    client.put("queue/status", "ok", Duration.ofHours(1));
    assertThat(client.tryLock("queue/nested", ZERO)).isPresent();
    assertThat(other.tryLock("queue", ZERO)).isEmpty();

    first.close();

    assertThat(other.getLeader("queue")).isEmpty();
    eventually().until(other.campaign("queue", "second")::isLeader);
    assertThat(client.getLeader("queue")).contains("second");
    assertThat(client.tryLock("queue", ZERO)).isEmpty();
  }

  @ContractTest
  void dataNamedLikeALease_contenders_ignoreIt() {
    client.put("queue/17", "1");
    client.put("queue/18", "1", Duration.ofHours(1));
    client.put("queue/1735689600000", "0");
    client.put("queue/1735689600000", "1");

    assertThat(client.getLeader("queue")).isEmpty();
    client.getSemaphore("queue", 1).tryAcquire(ZERO).orElseThrow().close();
    assertThat(client.tryLock("queue", ZERO)).isPresent();
    assertThat(other.tryLock("queue", ZERO)).isEmpty();
  }

  @ContractTest
  void holdersKey_detachedFromItsLease_holderIsFencedAndWaiterAcquires() {
    Permit held = client.tryLock("queue", ZERO).orElseThrow();
    var waiter = Background.call(() -> other.tryLock("queue", LONG));
    awaitQueueLength(2);

    namespace.connect().put(held.key().toString(), "data");

    assertFails(Reason.PERMIT_LOST, Outcome.NOT_APPLIED, () -> client.fencedBy(held).put("k", "v"));
    assertThat(held.lost().toCompletableFuture().join().reason()).isEqualTo(Reason.PERMIT_LOST);
    assertThat(waiter.join()).isPresent();
  }

  /// That is what Go's `ResumeElection` and `Proclaim` do.
  @ContractTest
  void leadersKey_movedToAnotherLease_stillLeads() {
    String key = "queue/694d7a1b2c3d4e5f";
    other.put(key, "first");

    other.put(key, "resumed", other.openLease(Duration.ofHours(1)));

    assertThat(client.getLeader("queue")).contains("resumed");
    assertThat(client.tryLock("queue", ZERO)).isEmpty();
  }

  @ContractTest
  void permitIsSlowToEnd_clientClosed_revokesTheLeaseFirst() {
    Session session = ((DefaultKvorumClient) client).session.get(LONG);
    LockHandle handle = session.lock(namespace.prefix() + "queue").join();
    CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    var unused = handle.lost().thenRun(resumed::join);
    client.get("lets the I/O thread finish acquiring");

    var closing = Background.run(client::close);

    try {
      await().atMost(Duration.ofSeconds(20)).until(() -> other.countPrefix("queue/") == 0);
      assertThat(handle.isHeld()).isFalse();
    } finally {
      resumed.complete(true);
    }
    closing.join();
  }

  @Tag("full")
  @ContractTest
  void tenThousandLocks_clientClosed_areAllReleased() {
    List<Permit> permits = Collections.synchronizedList(new ArrayList<>());
    Runnable locker =
        () -> {
          for (int i = 0; i < 100; i++) {
            permits.add(client.tryLock(UUID.randomUUID().toString(), ZERO).orElseThrow());
          }
        };
    Stream.generate(() -> Background.run(locker)).limit(100).toList().forEach(Background::join);

    client.close();

    assertThat(permits).noneMatch(Permit::isHeld);
    assertThat(other.countPrefix("")).isZero();
  }

  @ContractTest
  void lockView_reentered_isReleasedByTheLastUnlock() {
    DistributedLock lock = client.getLock("queue");
    assertThat(lock.tryLock()).isTrue();
    long token = lock.permit().fencingToken();

    assertThat(client.getLock("queue").tryLock()).isTrue();
    assertThat(lock.permit().fencingToken()).isEqualTo(token);
    assertThat(Background.call(lock::tryLock).join()).isFalse();
    assertThatThrownBy(Background.run(lock::unlock)::join)
        .hasCauseInstanceOf(IllegalMonitorStateException.class);
    lock.unlock();
    assertThat(lock.isHeldByCurrentThread()).isTrue();
    assertThat(other.tryLock("queue", ZERO)).isEmpty();
    lock.unlock();

    assertThat(lock.isHeldByCurrentThread()).isFalse();
    assertThatThrownBy(lock::permit).isInstanceOf(IllegalMonitorStateException.class);
    assertThat(other.tryLock("queue", ZERO)).isPresent();
  }

  @ContractTest
  void lockView_lost_failsReentryAndUnlockAndCanBeLockedAgain() {
    DistributedLock lock = client.getLock("queue");
    assertThat(lock.tryLock()).isTrue();

    other.deletePrefix("queue/");

    eventually().pollInSameThread().until(() -> !lock.isHeldByCurrentThread());
    assertFails(Reason.PERMIT_LOST, Outcome.NOT_APPLIED, lock::tryLock);
    assertFails(Reason.PERMIT_LOST, Outcome.NOT_APPLIED, lock::unlock);
    assertThat(lock.tryLock()).isTrue();
  }

  @ContractTest
  void lockViewWaiters_interrupted_onlyTheInterruptibleOneGivesUp() {
    Permit held = other.tryLock("queue", ZERO).orElseThrow();
    DistributedLock lock = client.getLock("queue");
    var interruptible = Background.call(() -> catchThrowable(lock::lockInterruptibly));
    var uninterruptible =
        Background.call(() -> {
          lock.lock();
          return Thread.interrupted() && lock.isHeldByCurrentThread();
        });
    awaitQueueLength(3);

    interruptible.thread().interrupt();
    uninterruptible.thread().interrupt();

    assertThat(interruptible.join()).isInstanceOf(InterruptedException.class);
    held.close();
    assertThat(uninterruptible.join()).isTrue();
  }
}
