package io.kvorum.server.pipeline.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.ManualClock;
import io.kvorum.server.pipeline.admission.ReadBudget.RejectionCause;
import io.kvorum.server.pipeline.admission.ReadBudget.Reservation;
import io.kvorum.server.pipeline.admission.ReadBudget.Size;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ReadBudgetTest {
  private static final ReadBudget.Limits LIMITS =
      new ReadBudget.Limits(100, 100, 50, 2, Duration.ofSeconds(10), Duration.ofSeconds(30), 10);

  private final ManualClock clock = new ManualClock();
  private final ReadBudget budget = new ReadBudget(LIMITS, clock);
  private final List<String> notifications = new ArrayList<>();
  private final ClientBudget clients = new ClientBudget(1L << 30, 100_000);
  private final CallAccount alice = callOf("alice");
  private final CallAccount bob = callOf("bob");

  @Test
  void oneClientHasBacklog_anotherArrives_isServedSecond() {
    Reservation first = reserve("first", 100);
    Reservation second = reserve("second", 100);
    Reservation other = reserve(bob, "other", 100);
    first.release();
    reserve("third", 100);
    reserve(bob, "last", 100).release();

    second.release();
    other.release();

    assertThat(notifications)
        .containsSubsequence("second granted", "other granted", "third granted");
  }

  @Test
  void watchBudget_oneTenantHoldsHalf_onlyOthersAreGrantedMore() {
    ReadBudget watches = new ReadBudget(ReadBudget.Limits.forWatches(100), clock);
    Reservation first = watches.reserve(alice, new Size(50, 0), new Listener("first"));
    watches.reserve(alice, new Size(50, 0), new Listener("second"));
    watches.reserve(bob, new Size(50, 0), new Listener("other"));
    assertThat(notifications).containsExactly("first granted", "other granted");

    clock.advance(Duration.ofSeconds(5));
    watches.tick();
    assertThat(notifications).contains("first overdue").doesNotContain("other overdue");

    first.release();
    assertThat(notifications).endsWith("second granted");
  }

  @Test
  void queueFull_anotherClientArrives_displacesTheLongestBacklog() {
    reserve("a", 100);
    reserve("b", 1);
    reserve("c", 1);

    reserve(bob, "other", 1);

    assertThat(notifications).containsExactly("a granted", "c refused Overloaded[]");
  }

  @Test
  void sortedResponses_heapExhausted_wait() {
    budget.reserve(alice, new Size(10, 30), new Listener("first"));

    budget.reserve(alice, new Size(10, 30), new Listener("second"));
    budget.reserve(alice, new Size(10, 51), new Listener("third"));

    assertThat(notifications)
        .containsExactly("first granted", "third refused TooLarge[bytes=51, limitBytes=50]");
  }

  @Test
  void unreadResponse_anotherWaitsForTwoSeconds_isPreempted() {
    reserve("unread", 100);
    alice.connection().chargeBuffer(1 << 20);
    reserve(bob, "other", 1);

    clock.advance(Duration.ofSeconds(2));
    budget.tick();

    assertThat(notifications).containsExactly("unread granted", "unread overdue");
  }

  @Test
  void hugeResponse_readerPauses_isPreemptedEarlyOnlyForAnotherTenant() {
    ReadBudget large = new ReadBudget(ReadBudget.Limits.ofBytes(400 << 20), clock);
    var _ = large.reserve(alice, new Size(200 << 20, 0), new Listener("paused"));
    alice.connection().chargeBuffer(1 << 20);
    var _ = large.reserve(alice, new Size(300 << 20, 0), new Listener("own"));

    clock.advance(Duration.ofSeconds(10));
    large.tick();
    assertThat(notifications).containsExactly("paused granted");
    var _ = large.reserve(bob, new Size(300 << 20, 0), new Listener("other"));
    large.tick();

    assertThat(notifications).containsExactly("paused granted", "paused overdue");
  }

  @Test
  void responseBeingRead_anotherWaits_isNotPreempted() {
    reserve("slow", 50);
    alice.connection().chargeBuffer(10 << 20);
    reserve(bob, "other", 51);

    for (int second = 0; second < 8; second++) {
      alice.connection().chargeBuffer(-(1 << 20));
      clock.advance(Duration.ofSeconds(1));
      budget.tick();
    }

    assertThat(notifications).containsExactly("slow granted");
  }

  @Test
  void queueHeadBlockedBySlowReader_anotherResponseFits_isGrantedFirst() {
    reserve("slow", 50);
    reserve("stuck", 80);
    reserve(bob, "other", 30);

    clock.advance(Duration.ofSeconds(1));
    budget.tick();

    assertThat(notifications).containsExactly("slow granted", "other granted");
  }

  @Test
  void oneResponseHoldsMostOfBudget_anotherClientWaitsFourSeconds_isPreempted() {
    reserve("huge", 95);
    reserve(bob, "other", 30);

    clock.advance(Duration.ofSeconds(4));
    budget.tick();

    assertThat(notifications).containsExactly("huge granted", "huge overdue");
  }

  @Test
  void oneUserHoldsEntireBudgetOnTwoConnections_anotherWaitsFourSeconds_oldestIsPreempted() {
    reserve("oldest", 50);
    reserve(callOf("alice"), "newest", 50);
    reserve(bob, "other", 1);

    clock.advance(Duration.ofSeconds(4));
    budget.tick();

    assertThat(notifications).containsExactly("oldest granted", "newest granted", "oldest overdue");
  }

  @Test
  void budgetExhausted_released_isGrantedToNextWaiter() {
    Reservation first = reserve("first", 60);
    Reservation second = reserve("second", 70);
    reserve("third", 30);
    assertThat(notifications)
        .as("the third must not be granted before the second")
        .containsExactly("first granted");

    first.release();
    assertThat(notifications).containsExactly("first granted", "second granted", "third granted");
    assertThat(budget.reservedBytes()).isEqualTo(100);

    second.release();
    assertThat(budget.reservedBytes()).isEqualTo(30);
  }

  @Test
  void responseLargerThanTheBudget_requested_isRejectedImmediately() {
    reserve("whole", 100);

    budget.reserve(alice, new Size(101, 1), new Listener("more"));

    assertThat(notifications)
        .containsExactly("whole granted", "more refused TooLarge[bytes=101, limitBytes=100]");
  }

  /// A 1,000-byte response can hold memory for 130 s: a 30 s grace period plus 100 s at 10 bytes
  /// per second.
  @Test
  void threeSlicedResponses_requested_thirdWaitsForFirstTwo() {
    for (String name : List.of("first", "second", "third")) {
      var _ = reserve(name, 1_000);
    }
    assertThat(notifications).containsExactly("first granted", "second granted");

    clock.advance(Duration.ofSeconds(129));
    budget.tick();

    assertThat(notifications)
        .containsExactly("first granted", "second granted", "third refused Overloaded[]");
  }

  @Test
  void queueFull_nextResponse_isRejected() {
    reserve("a", 100);
    reserve("b", 1);
    reserve("c", 1);

    reserve("d", 1);

    assertThat(notifications).containsExactly("a granted", "d refused Overloaded[]");
    assertThat(budget.waitingCount()).isEqualTo(2);
  }

  @Test
  void waitingRequest_timeoutElapses_isRejected() {
    reserve("holder", 100);
    reserve("early", 1);
    clock.advance(Duration.ofSeconds(4));
    reserve("late", 1);
    clock.advance(Duration.ofSeconds(6));

    budget.tick();

    assertThat(notifications).containsExactly("holder granted", "early refused Overloaded[]");
    assertThat(budget.waitingCount()).isEqualTo(1);
  }

  /// The small response fits as soon as the large one ahead of it is rejected.
  @Test
  void waitingRequest_previousOneTimesOut_isGranted() {
    reserve("holder", 60);
    reserve("large", 90);
    clock.advance(Duration.ofSeconds(5));
    reserve("small", 40);
    clock.advance(Duration.ofSeconds(5));

    budget.tick();

    assertThat(notifications)
        .containsExactly("holder granted", "large refused Overloaded[]", "small granted");
  }

  @Test
  void waitingRequest_released_leavesTheQueue() {
    Reservation holder = reserve("holder", 100);
    Reservation abandoned = reserve("gone", 80);
    reserve("next", 20);

    abandoned.release();
    assertThat(notifications).containsExactly("holder granted");
    holder.release();

    assertThat(notifications).containsExactly("holder granted", "next granted");
    assertThat(budget.reservedBytes()).isEqualTo(20);
  }

  @Test
  void reservation_releasedTwice_countsOnce() {
    Reservation twice = reserve("twice", 40);
    reserve("other", 50);

    twice.release();
    twice.release();

    assertThat(budget.reservedBytes()).isEqualTo(50);
  }

  /// A 100-byte response can hold memory for 40 s: a 30 s grace period plus 10 s at 10 bytes per
  /// second.
  @Test
  void heldReservation_graceAndSendTimeElapse_isOverdue() {
    reserve("slow", 100);

    clock.advance(Duration.ofSeconds(39));
    budget.tick();
    assertThat(notifications).containsExactly("slow granted");
    clock.advance(Duration.ofSeconds(1));
    budget.tick();

    assertThat(notifications).containsExactly("slow granted", "slow overdue");
    assertThat(budget.reservedBytes()).as("still reserved until its call completes").isEqualTo(100);
  }

  @Test
  void randomOperations_stayWithinBudgetAndLeakNothing() {
    ReadBudget wide =
        new ReadBudget(
            new ReadBudget.Limits(
                1000, 500, 0, 50, Duration.ofSeconds(10), Duration.ofSeconds(30), 10),
            clock);
    SplittableRandom random = new SplittableRandom(11);
    List<Reservation> open = new ArrayList<>();

    for (int step = 0; step < 20_000; step++) {
      if (open.isEmpty() || random.nextInt(5) < 3) {
        open.add(
            wide.reserve(
                callOf("user" + random.nextInt(4)),
                new Size(1 + random.nextInt(1000), 0),
                new Listener("r" + step)));
      } else {
        open.remove(random.nextInt(open.size())).release();
      }
      clock.advance(Duration.ofMillis(random.nextInt(200)));
      wide.tick();
      assertThat(wide.reservedBytes()).isBetween(0L, 1000L);
      assertThat(wide.waitingCount()).isLessThanOrEqualTo(50);
    }
    open.forEach(Reservation::release);

    assertThat(wide.reservedBytes()).isZero();
    assertThat(wide.waitingCount()).isZero();
  }

  private Reservation reserve(String name, long bytes) {
    return reserve(alice, name, bytes);
  }

  private Reservation reserve(CallAccount call, String name, long bytes) {
    return budget.reserve(call, new Size(bytes, 0), new Listener(name));
  }

  private CallAccount callOf(String user) {
    ConnectionAccount connection = clients.open("10.0.0.1", () -> {});
    connection.authenticate(user);
    return connection.openCall();
  }

  private final class Listener implements ReadBudget.Callback {
    private final String name;

    Listener(String name) {
      this.name = name;
    }

    @Override
    public void onGranted(Reservation reservation) {
      notifications.add(name + " granted");
    }

    @Override
    public void onRejected(RejectionCause rejectionCause) {
      notifications.add(name + " refused " + rejectionCause);
    }

    @Override
    public void onPreempted() {
      notifications.add(name + " overdue");
    }
  }
}
