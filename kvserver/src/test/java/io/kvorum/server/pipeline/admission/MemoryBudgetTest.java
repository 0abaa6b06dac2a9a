package io.kvorum.server.pipeline.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.ManualClock;
import io.kvorum.server.pipeline.admission.MemoryBudget.Reservation;
import io.kvorum.server.pipeline.admission.MemoryBudget.Size;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
  private static final Duration TICK = Duration.ofMillis(100);

  private final ManualClock clock = new ManualClock();
  private final MemoryBudget budget = new MemoryBudget(new Size(100, 50), clock);
  private final ClientBudget clients = new ClientBudget(1 << 20, 1_000);
  private final List<String> granted = new ArrayList<>();
  private final List<String> preempted = new ArrayList<>();

  @Test
  void tenantHoldsMoreThanHalf_asksForMore_waitsWhileOthersProceed() {
    CallAccount alice = user("alice");
    Reservation first = reserve(alice, "first", 51);
    var _ = reserve(alice, "second", 1);
    var _ = reserve(user("bob"), "other", 40);
    assertThat(granted).containsExactly("first", "other");

    first.release();

    assertThat(granted).endsWith("second");
  }

  @Test
  void heapIsExhausted_buffersAreNot_waits() {
    var _ = budget.reserve(user("alice"), new Size(10, 30), () -> {}, () -> {});

    var _ = budget.reserve(user("bob"), new Size(10, 30), () -> granted.add("bob"), () -> {});

    assertThat(granted).isEmpty();
  }

  @Test
  void largeMessageWaits_smallerOneFits_overtakesOnlyOnceItIsStarved() {
    List.of("a", "b", "c", "d").forEach(name -> reserve(user(name), "held", 20));
    var _ = reserve(user("bob"), "large", 25);
    var _ = reserve(user("carol"), "small", 10);

    pass(MemoryBudget.STARVATION_TIMEOUT.minus(TICK));
    assertThat(granted).containsOnly("held");
    pass(TICK);

    assertThat(granted).containsOnly("held", "small");
    assertThat(preempted).isEmpty();
  }

  @Test
  void messageWaits_untilItIsStarved_isReportedOnce() {
    List.of("a", "b", "c", "d").forEach(name -> reserve(user(name), "held", 25));
    var _ = reserve(user("bob"), "waiting", 25);

    pass(MemoryBudget.STARVATION_TIMEOUT.minus(TICK));
    assertThat(clients.refusals().summaries()).isEmpty();
    pass(MemoryBudget.STARVATION_TIMEOUT);

    assertThat(clients.refusals().count(Refusals.Reason.STARVED)).isOne();
  }

  @Test
  void hugeMessageWaits_blocksNobody_andIsServedOnceItFits() {
    Reservation held = reserve(user("alice"), "held", 10);
    var _ = reserve(user("bob"), "huge", 95);
    reserve(user("carol"), "small", 10).release();
    assertThat(granted).containsExactly("held", "small");

    held.release();
    pass(TICK);

    assertThat(granted).endsWith("huge");
  }

  @Test
  void twoTenantsHoldOneHugeMessageEach_thirdIsStarved_preemptsOne() {
    var _ = reserve(user("alice"), "alice", 49);
    var _ = reserve(user("bob"), "bob", 48);
    var _ = reserve(user("carol"), "carol", 10);

    pass(MemoryBudget.STARVATION_TIMEOUT);

    assertThat(granted).endsWith("carol");
    assertThat(preempted).containsExactly("alice");
  }

  @Test
  void oneMessageEach_neverRead_rotateEveryMinuteExceptForTheOldestHalf() {
    for (int i = 0; i < 30; i++) {
      var _ = reserve(anonymous("10.0.0." + i), i < 5 ? "oldest" : "other", 10);
    }

    pass(MemoryBudget.MAX_HOLD_TIME.minus(TICK));
    assertThat(preempted).isEmpty();
    pass(MemoryBudget.MAX_HOLD_TIME.multipliedBy(4));

    assertThat(budget.waitingCount()).isZero();
    assertThat(preempted).hasSize(20).containsOnly("other");
  }

  @Test
  void twoTenantsHoldEverything_thirdIsStarved_takesOnlyWhatItNeeds() {
    for (int i = 0; i < 20; i++) {
      var _ = reserve(user("alice"), "alice", 10);
      var _ = reserve(user("bob"), "bob", 10);
    }
    var _ = reserve(user("carol"), "carol", 15);

    pass(MemoryBudget.STARVATION_TIMEOUT.minus(TICK));
    assertThat(preempted).isEmpty();
    pass(Duration.ofSeconds(30));

    assertThat(granted).contains("carol");
    assertThat(preempted).hasSize(2);
  }

  @Test
  void twoTenantsHoldEverythingInTinyPieces_othersAreStarved_areServed() {
    CallAccount alice = user("alice");
    CallAccount bob = user("bob");
    for (int i = 0; i < 2_000; i++) {
      var _ = reserve(i % 2 == 0 ? alice : bob, "hog", 1);
    }
    var _ = reserve(user("carol"), "carol", 12);
    var _ = reserve(user("dave"), "dave", 12);

    pass(MemoryBudget.STARVATION_TIMEOUT);

    assertThat(granted).contains("carol", "dave");
  }

  @Test
  void oneConnectionHoldsItsTenantsShare_anotherIsStarved_preemptsIt() {
    ConnectionAccount frozen = user("alice").connection();
    for (int i = 0; i < 6; i++) {
      var _ = reserve(frozen.openCall(), "frozen", 10);
    }
    var _ = reserve(user("alice"), "sibling", 20);

    pass(Duration.ofMinutes(1));

    assertThat(granted).contains("sibling");
    assertThat(preempted).containsExactly("frozen");
  }

  @Test
  void oneConnectionHoldsItsTenantsShare_anotherNeedsLittle_neitherWaitsNorPreempts() {
    ConnectionAccount busy = user("alice").connection();
    for (int i = 0; i < 10; i++) {
      var _ = reserve(busy.openCall(), "busy", 10);
    }

    var _ = reserve(user("alice"), "sibling", 10);
    assertThat(granted).hasSize(7).endsWith("sibling");
    pass(Duration.ofMinutes(1));

    assertThat(preempted).isEmpty();
  }

  @Test
  void anonymousClientsHoldEverything_userAsks_displacesThemAtOnce() {
    for (int i = 0; i < 20; i++) {
      var _ = reserve(anonymous("10.0.0." + i), "anonymous", 10);
    }
    var _ = reserve(user("alice"), "alice", 20);

    pass(TICK);

    assertThat(granted).endsWith("alice");
    assertThat(preempted).containsExactly("anonymous", "anonymous");
  }

  @Test
  void usersHoldEverything_anonymousClientIsStarved_displacesNobody() {
    for (int i = 0; i < 5; i++) {
      var _ = reserve(user("alice"), "alice", 10);
      var _ = reserve(user("bob"), "bob", 10);
    }
    var _ = reserve(anonymous("10.0.0.1"), "anonymous", 1);

    pass(Duration.ofMinutes(1));

    assertThat(preempted).isEmpty();
  }

  @Test
  void oneTenantTakesAllSpareMemory_someRemainsForOthers() {
    CallAccount greedy = user("alice");
    while (budget.tryReserveSpare(greedy, Size.ofBuffers(1), () -> {}).isPresent()) {}

    assertThat(budget.used().bytes()).isEqualTo(37);
    assertThat(budget.spare(user("bob")).bytes()).isEqualTo(19);
  }

  @Test
  void reservation_transferred_isChargedToTheNewHolder() {
    CallAccount alice = user("alice");
    CallAccount bob = user("bob");
    Reservation shared = reserve(alice, "shared", 60);

    assertThat(shared.transferTo(bob, () -> {})).isTrue();
    var _ = reserve(bob, "bob", 1);
    var _ = reserve(user("alice"), "alice", 1);

    assertThat(granted).containsExactly("shared", "alice");
    assertThat(alice.isPinning()).isFalse();
    assertThat(bob.isPinning()).isTrue();
  }

  @Test
  void randomOperations_stayWithinTheLimitAndLeakNothing() {
    SplittableRandom random = new SplittableRandom(3);
    List<CallAccount> calls = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      calls.add(i % 3 == 0 ? anonymous("10.0.0." + i) : user("user" + i % 4));
    }
    List<Reservation> open = new ArrayList<>();

    for (int step = 0; step < 20_000; step++) {
      CallAccount call = calls.get(random.nextInt(calls.size()));
      Size size = new Size(random.nextInt(1, 40), random.nextInt(15));
      switch (open.size() > 30 ? 0 : random.nextInt(open.isEmpty() ? 3 : 0, 6)) {
        case 0 -> open.remove(random.nextInt(open.size())).release();
        case 1 -> open.get(random.nextInt(open.size())).shrinkTo(size);
        case 2 -> {
          var _ = open.get(random.nextInt(open.size())).transferTo(call, () -> {});
        }
        case 3 -> budget.tryReserveSpare(call, size, () -> {}).ifPresent(open::add);
        case 4 -> open.add(budget.reserve(call, size, () -> {}, () -> preempted.add("")));
        default -> pass(Duration.ofSeconds(1));
      }
      assertThat(budget.used().fitsIn(budget.limit())).isTrue();
    }
    open.forEach(Reservation::release);

    assertThat(preempted).isNotEmpty();
    assertThat(budget.used()).isEqualTo(Size.ZERO);
    assertThat(budget.waitingCount()).isZero();
    assertThat(calls).noneMatch(CallAccount::isPinning);
  }

  private Reservation reserve(CallAccount call, String name, long bytes) {
    return budget.reserve(
        call, Size.ofBuffers(bytes), () -> granted.add(name), () -> preempted.add(name));
  }

  private void pass(Duration time) {
    for (long i = 0; i < time.dividedBy(TICK); i++) {
      clock.advance(TICK);
      budget.tick();
    }
  }

  private CallAccount anonymous(String address) {
    return clients.open(address, () -> {}).openCall();
  }

  private CallAccount user(String name) {
    ConnectionAccount connection = clients.open("10.0.1.1", () -> {});
    connection.authenticate(name);
    return connection.openCall();
  }
}
