package io.kvorum.server.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class UploadQueueTest {
  private static final Duration TICK = Duration.ofMillis(100);

  private final ManualClock clock = new ManualClock();
  private final MemoryLedger clients = new MemoryLedger(300, 0, 1_000, clock);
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

  /// Alice's message has the highest priority, and she can take nothing from anybody.
  @Test
  void firstStarvedMessageHasNoVictim_secondHasOne_secondPreempts() {
    var _ = reserve(anonymous("10.0.0.1"), "hog", 6);
    var _ = reserve(anonymous("10.0.0.1"), "hog", 6);
    List.of("a", "b", "c", "d").forEach(name -> reserve(user(name), "held", 22));
    var _ = reserve(user("alice"), "alice", 22);
    var _ = reserve(anonymous("10.0.0.2"), "second", 2);

    pass(UploadQueue.STARVATION_TIMEOUT);

    assertThat(granted).endsWith("second");
  }

  @Test
  void largeMessageWaits_smallerOneFits_overtakesOnlyOnceItIsStarved() {
    List.of("a", "b", "c", "d").forEach(name -> reserve(user(name), "held", 20));
    var _ = reserve(user("bob"), "large", 25);
    var _ = reserve(user("carol"), "small", 10);

    pass(UploadQueue.STARVATION_TIMEOUT.minus(TICK));
    assertThat(granted).containsOnly("held");
    pass(TICK);

    assertThat(granted).containsOnly("held", "small");
    assertThat(preempted).isEmpty();
  }

  @Test
  void messageWaits_untilItIsStarved_isReportedOnce() {
    List.of("a", "b", "c", "d").forEach(name -> reserve(user(name), "held", 25));
    var _ = reserve(user("bob"), "waiting", 25);

    pass(UploadQueue.STARVATION_TIMEOUT.minus(TICK));
    assertThat(clients.refusals().summaries()).isEmpty();
    pass(UploadQueue.STARVATION_TIMEOUT);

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
  void slowSenderOfTheSameTenantHoldsSome_hugeMessageFits_isServedOnceStarved() {
    var _ = reserve(user("alice"), "slow", 20);
    var _ = reserve(user("alice"), "huge", 55);
    assertThat(granted).containsExactly("slow");

    pass(UploadQueue.STARVATION_TIMEOUT);

    assertThat(granted).endsWith("huge");
    assertThat(preempted).isEmpty();
  }

  /// Alice holds the least, but her message is too large to take from anybody.
  @Test
  void lightestTenantHasNoVictim_anotherStarvedMessageHasOne_thatOnePreempts() {
    var _ = reserve(user("hog"), "hog", 13);
    var _ = reserve(user("hog"), "hog", 13);
    List.of("a", "b", "c").forEach(name -> reserve(user(name), "held", 24));
    var _ = reserve(user("bob"), "held", 2);
    var _ = reserve(user("alice"), "alice", 22);
    var _ = reserve(user("bob"), "bob", 2);

    pass(UploadQueue.STARVATION_TIMEOUT);

    assertThat(granted).endsWith("bob");
    assertThat(preempted).containsExactly("hog");
  }

  @Test
  void twoTenantsHoldOneHugeMessageEach_thirdIsStarved_preemptsOne() {
    var _ = reserve(user("alice"), "alice", 49);
    var _ = reserve(user("bob"), "bob", 48);
    var _ = reserve(user("carol"), "carol", 10);

    pass(UploadQueue.STARVATION_TIMEOUT);

    assertThat(granted).endsWith("carol");
    assertThat(preempted).containsExactly("alice");
  }

  @Test
  void oneMessageEach_neverFinished_rotateEveryMinuteExceptForTheOldestHalf() {
    for (int i = 0; i < 30; i++) {
      var _ = reserve(anonymous("10.0.0." + i), i < 5 ? "oldest" : "other", 10);
    }

    pass(UploadQueue.MAX_HOLD_TIME.minus(TICK));
    assertThat(preempted).isEmpty();
    pass(UploadQueue.MAX_HOLD_TIME.multipliedBy(4));

    assertThat(clients.waitingCount()).isZero();
    assertThat(preempted).hasSize(20).containsOnly("other");
  }

  @Test
  void twoTenantsHoldEverything_thirdIsStarved_takesOnlyWhatItNeeds() {
    for (int i = 0; i < 20; i++) {
      var _ = reserve(user("alice"), "alice", 10);
      var _ = reserve(user("bob"), "bob", 10);
    }
    var _ = reserve(user("carol"), "carol", 15);

    pass(UploadQueue.STARVATION_TIMEOUT.minus(TICK));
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

    pass(UploadQueue.STARVATION_TIMEOUT);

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
  void frozenConnectionHasASmallerUploadWaiting_siblingIsStarved_preemptsItAllTheSame() {
    ConnectionAccount frozen = user("alice").connection();
    for (int i = 0; i < 6; i++) {
      var _ = reserve(frozen.openCall(), "frozen", 10);
    }
    for (int i = 0; i < 3; i++) {
      var _ = reserve(frozen.openCall(), "frozen", 19);
    }
    var _ = reserve(user("alice"), "sibling", 20);

    pass(UploadQueue.STARVATION_TIMEOUT);

    assertThat(granted).contains("sibling");
    assertThat(preempted).containsOnly("frozen");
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
  void randomOperations_stayWithinTheLimitAndLeakNothing() {
    SplittableRandom random = new SplittableRandom(3);
    List<CallAccount> calls = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      calls.add(i % 3 == 0 ? anonymous("10.0.0." + i) : user("user" + i % 4));
    }
    List<Reservation> open = new ArrayList<>();

    for (int step = 0; step < 20_000; step++) {
      CallAccount call = calls.get(random.nextInt(calls.size()));
      int size = random.nextInt(1, 40);
      switch (open.size() > 30 ? 0 : random.nextInt(open.isEmpty() ? 1 : 0, 4)) {
        case 0 -> open.remove(random.nextInt(open.size())).release();
        case 1, 2 -> open.add(call.reserve(size, () -> {}, () -> preempted.add("")));
        default -> pass(Duration.ofSeconds(1));
      }
      assertThat(clients.reservedBytes()).isBetween(0L, 100L);
    }
    open.forEach(Reservation::release);

    assertThat(preempted).isNotEmpty();
    assertThat(clients.reservedBytes()).isZero();
    assertThat(calls).allMatch(call -> call.connection().reservedBytes() == 0);
    assertThat(clients.waitingCount()).isZero();
  }

  private Reservation reserve(CallAccount call, String name, long bytes) {
    return call.reserve(bytes, () -> granted.add(name), () -> preempted.add(name));
  }

  private void pass(Duration time) {
    for (long i = 0; i < time.dividedBy(TICK); i++) {
      clock.advance(TICK);
      clients.tick();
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
