package io.kvorum.server.admission;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class MemoryLedgerTest {
  private static final long MIB = 1 << 20;

  private final MemoryLedger budget = new MemoryLedger(32 * MIB, 0, 8);
  private final List<String> evicted = new ArrayList<>();

  @Test
  void currentAccount_outsideOfACall_isLimited() {
    assertThat(CallAccount.current().tryCharge(1 << 20)).isTrue();
    assertThat(CallAccount.current().tryCharge(1 << 30)).isFalse();
  }

  @Test
  void heaviestUserAtSoftLimit_bothRequest_onlyOtherIsAdmitted() {
    ConnectionAccount heavy = user("greedy");
    ConnectionAccount light = user("modest");

    heavy.chargeHeap(24 * MIB);

    assertThat(heavy.canAllocate(1)).isFalse();
    assertThat(light.canAllocate(3 * MIB)).isTrue();
    assertThat(evicted).isEmpty();
  }

  @Test
  void budgetFull_newClientAllocates_heaviestTenantLosesItsLargestConnection() {
    user("single").chargeHeap(12 * MIB);
    user("spread", "spread-small").chargeHeap(9 * MIB);
    user("spread", "spread-large").chargeBuffer(10 * MIB);

    user("newcomer").chargeHeap(2 * MIB);

    assertThat(evicted).containsExactly("spread-large");
  }

  @Test
  void budgetFullOfUsers_anonymousClientAllocates_isEvictedItself() {
    user("alice").chargeHeap(31 * MIB);

    anonymous("10.0.0.1").chargeBuffer(5 * MIB);

    assertThat(evicted).containsExactly("10.0.0.1");
  }

  @Test
  void budgetFullOfUsers_healthCheckArrives_isServedFromTheReserve() {
    user("alice").chargeHeap(32 * MIB);

    anonymous("10.0.0.1").chargeBuffer(20_000);

    assertThat(evicted).isEmpty();
  }

  @Test
  void anonymousClientsOverReserve_userAllocates_areEvictedEvenIfUserHoldsMore() {
    anonymous("10.0.0.1").chargeHeap(5 * MIB);
    ConnectionAccount alice = user("alice");
    alice.chargeHeap(26 * MIB);
    assertThat(alice.canAllocate(2 * MIB)).isTrue();

    alice.chargeHeap(2 * MIB);

    assertThat(evicted).containsExactly("10.0.0.1");
  }

  @Test
  void evictedAnonymousClientStillHoldsMemory_userKeepsAllocating_isStopped() {
    ConnectionAccount anonymous = anonymous("10.0.0.1");
    anonymous.chargeHeap(20 * MIB);
    anonymous.close();

    for (int i = 0; i < 200; i++) {
      ConnectionAccount next = user("greedy");
      if (next.canAllocate(4 * MIB)) {
        next.chargeBuffer(2 * MIB);
      }
    }

    assertThat(budget.usedBytes()).isLessThan(44 * MIB);
  }

  @Test
  void attackerFromTheSameAddress_budgetNearlyFull_smallRequestIsAdmitted() {
    anonymous("10.0.0.1").chargeHeap(30 * MIB);

    assertThat(anonymous("10.0.0.1").canAllocate(4_000)).isTrue();
  }

  @Test
  void clientDisconnects_itsPendingCallAllocates_isNotReportedAsRefused() {
    MemoryLedger idle = new MemoryLedger(32 * MIB, 100, 8);
    ConnectionAccount connection = idle.open("10.0.0.1", () -> {});
    CallAccount pending = connection.openCall();

    connection.close();

    assertThat(pending.tryCharge(1_000)).isFalse();
    assertThat(idle.refusals().summaries()).isEmpty();
  }

  @Test
  void connectionAuthenticates_takesItsReservationsToItsUser() {
    MemoryLedger ledger = new MemoryLedger(300, 0, 8);
    ConnectionAccount connection = ledger.open("10.0.0.1", () -> {});
    var _ = connection.openCall().reserve(80, () -> {}, () -> {});
    ConnectionAccount sibling = ledger.open("10.0.0.2", () -> {});
    sibling.authenticate("alice");

    connection.authenticate("alice");
    List<String> granted = new ArrayList<>();
    var _ = sibling.openCall().reserve(9, () -> granted.add("alice"), () -> {});
    CallAccount neighbor = ledger.open("10.0.0.1", () -> {}).openCall();
    var _ = neighbor.reserve(9, () -> granted.add("neighbor"), () -> {});

    assertThat(granted).containsExactly("neighbor");
    assertThat(ledger.usedBytes()).as("a reservation is not charged as well").isZero();
  }

  @Test
  void randomOperations_stayWithinLimitAndLeakNothing() {
    SplittableRandom random = new SplittableRandom(17);
    List<CallAccount> calls = new ArrayList<>();

    for (int step = 0; step < 5_000; step++) {
      String name = "10.0.0." + random.nextInt(3);
      calls.add((random.nextBoolean() ? user(name) : anonymous(name)).openCall());
      calls.get(random.nextInt(calls.size())).charge(random.nextLong(12 * MIB));
      calls.stream().filter(call -> call.connection().isClosed()).forEach(CallAccount::finish);
      calls.removeIf(CallAccount::isFinished);
      assertThat(budget.usedBytes()).isBetween(0L, 36 * MIB);
      assertThat(calls).hasSizeLessThanOrEqualTo(8);
    }

    calls.forEach(CallAccount::finish);
    assertThat(budget.usedBytes()).isZero();
  }

  private ConnectionAccount anonymous(String address) {
    return budget.open(address, () -> evicted.add(address));
  }

  private ConnectionAccount user(String name) {
    return user(name, name);
  }

  private ConnectionAccount user(String name, String connectionName) {
    ConnectionAccount account = budget.open("10.0.0.9", () -> evicted.add(connectionName));
    account.authenticate(name);
    return account;
  }
}
