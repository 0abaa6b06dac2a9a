package io.kvorum.server.admission;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SparePoolTest {
  private final MemoryLedger ledger = new MemoryLedger(1 << 20, 160, 100);
  private final SparePool pool = ledger.responses();

  private CallAccount call(String address) {
    return ledger.open(address, () -> {}).openCall();
  }

  @Test
  void twoTenantsTakeAllTheyCan_someRemainsForAThird() {
    for (String tenant : List.of("10.0.0.1", "10.0.0.2")) {
      for (int i = 0; i < 20; i++) {
        var _ = pool.open(call(tenant)).resize(1_000);
      }
    }

    assertThat(pool.usedBytes()).isEqualTo(80 + 40);
    assertThat(pool.open(call("10.0.0.3")).resize(1_000)).isEqualTo(20);
  }

  @Test
  void randomSizes_stayWithinTheLimitAndLeakNothing() {
    SplittableRandom random = new SplittableRandom(3);
    List<CallAccount> calls = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      calls.add(call("10.0.0." + i % 4));
    }
    List<SparePool.Grant> grants = calls.stream().map(pool::open).toList();

    for (int step = 0; step < 5_000; step++) {
      int index = random.nextInt(calls.size());
      long bytes = grants.get(index).resize(random.nextInt(40));
      assertThat(calls.get(index).isPinning()).isEqualTo(bytes > 0);
      assertThat(pool.usedBytes()).isBetween(bytes, 160L);
    }
    grants.forEach(SparePool.Grant::release);

    assertThat(pool.usedBytes()).isZero();
    assertThat(pool.open(calls.getFirst()).resize(1_000)).isEqualTo(80);
  }
}
