package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;

/// Locks, semaphores, and elections behave the same on Kvorum and on etcd.
class CoordinationContractIT {
  private static final Duration LONG = Duration.ofMinutes(2);

  private TestNamespace namespace;
  private KvorumClient owner; // closes `client`
  private KvorumClient client;
  private KvorumClient other;

  @BeforeEach
  void connect(TestNamespace namespace) {
    this.namespace = namespace;
    owner = namespace.connect(builder -> builder.sessionTtl(Duration.ofHours(1)));
    client = owner.namespace(namespace.prefix());
    other = newClient();
  }

  private KvorumClient newClient() {
    return namespace
        .connect(builder -> builder.sessionTtl(Duration.ofHours(1)))
        .namespace(namespace.prefix());
  }

  private void awaitQueueLength(long length) {
    await()
        .pollInterval(Duration.ofMillis(5))
        .atMost(LONG)
        .until(() -> other.count("queue/") == length);
  }

  @ContractTest
  void heldLock_tryLockTimesOut_leavesTheQueueBeforeReturning() {
    Permit held = client.tryLock("queue", ZERO).orElseThrow();

    assertThat(client.tryLock("queue", ZERO)).isEmpty();
    assertThat(other.tryLock("queue", Duration.ofMillis(20))).isEmpty();

    assertThat(other.count("queue/")).isEqualTo(1);
    held.close();
    assertThat(held.isHeld()).isFalse();
    assertThat(other.count("queue/")).isZero();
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

    owner.close();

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
      held.add(client.semaphore("queue", permits).tryAcquire(ZERO).orElseThrow());
    }
    DistributedSemaphore semaphore = other.semaphore("queue", permits);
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
    Permit held = client.semaphore("queue", 2).tryAcquire(ZERO).orElseThrow();
    DistributedSemaphore larger = other.semaphore("queue", 5);

    assertFails(Reason.INVALID_ARGUMENT, Outcome.NOT_APPLIED, () -> larger.tryAcquire(ZERO));

    assertThat(other.count("queue/")).isEqualTo(1);
    held.close();
    assertThat(larger.tryAcquire(ZERO)).isPresent();
  }

  @ContractTest
  void durablePermit_clientClosed_isHeldUntilReleased() {
    Permit held = client.semaphore("queue", 1).tryAcquireDurable("db-1", ZERO).orElseThrow();

    owner.close();

    DistributedSemaphore semaphore = other.semaphore("queue", 1);
    assertThat(semaphore.tryAcquire(ZERO)).isEmpty();
    assertThat(semaphore.tryAcquireDurable("db", ZERO)).isEmpty();
    assertThat(semaphore.releaseDurable("db")).isFalse();
    Permit found = semaphore.tryAcquireDurable("db-1", ZERO).orElseThrow();
    assertThat(found.fencingToken()).isEqualTo(held.fencingToken());
    assertThat(newClient().semaphore("queue", 1).releaseDurable("db-1")).isTrue();
    assertThat(found.lost().toCompletableFuture().join().reason()).isEqualTo(Reason.PERMIT_LOST);
    semaphore.tryAcquireDurable("db-2", ZERO).orElseThrow().close();
    assertThat(other.count("queue/")).isZero();
  }

  @ContractTest
  void durableWaiter_clientClosed_leavesTheQueue() {
    assertThat(other.semaphore("queue", 1).tryAcquire(ZERO)).isPresent();
    var waiter = Background.call(() -> client.semaphore("queue", 1).tryAcquireDurable("db", LONG));
    awaitQueueLength(2);

    owner.close();

    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, waiter::join);
    awaitQueueLength(1);
  }

  @ContractTest
  void twoCandidates_leaderInterrupted_resignsAndTheOtherLeads() throws Exception {
    assertThat(other.leader("queue")).isEmpty();
    CountDownLatch leading = new CountDownLatch(1);
    LeaderTask waitForever =
        leadership -> {
          leading.countDown();
          new CountDownLatch(1).await();
        };
    var first = Background.run(() -> client.lead("queue", "first", waitForever));
    leading.await();
    List<Optional<String>> seen = new CopyOnWriteArrayList<>();
    var second =
        Background.run(
            () -> other.lead("queue", "second", leadership -> seen.add(other.leader("queue"))));
    awaitQueueLength(2);
    assertThat(other.leader("queue")).contains("first");

    first.thread().interrupt();

    assertFails(Reason.INTERRUPTED, Outcome.NOT_APPLIED, first::join);
    second.join();
    assertThat(seen).containsExactly(Optional.of("second"));
    assertThat(other.leader("queue")).isEmpty();
  }

  @ContractTest
  void leader_taskThrows_resignsAndReportsTheCause() {
    IOException cause = new IOException("disk full");
    LeaderTask task =
        leadership -> {
          throw cause;
        };

    assertThatThrownBy(() -> client.lead("queue", task))
        .hasFieldOrPropertyWithValue("reason", Reason.CALLBACK_FAILED)
        .cause()
        .isSameAs(cause);

    assertThat(other.leader("queue")).isEmpty();
  }

  @ContractTest
  void leader_fencedWriteFails_campaignsAgain() {
    AtomicInteger terms = new AtomicInteger();

    client.lead(
        "queue",
        leadership -> {
          if (terms.incrementAndGet() == 1) {
            other.deletePrefix("queue/");
          }
          client.fencedBy(leadership).put("term", terms.toString());
        });

    assertThat(other.get("term").orElseThrow().value()).isEqualTo("2");
  }

  @ContractTest
  void leader_clientClosed_interruptsTheTaskAndWaitsForIt() throws Exception {
    CountDownLatch leading = new CountDownLatch(1);
    CountDownLatch exited = new CountDownLatch(1);
    LeaderTask task =
        leadership -> {
          try {
            leading.countDown();
            new CountDownLatch(1).await();
          } finally {
            exited.countDown();
          }
        };
    var leader = Background.run(() -> client.lead("queue", task));
    leading.await();

    owner.close();

    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, leader::join);
    assertThat(exited.getCount()).isZero();
  }
}
