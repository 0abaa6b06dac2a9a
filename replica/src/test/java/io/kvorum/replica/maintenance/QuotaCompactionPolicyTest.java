package io.kvorum.replica.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuotaCompactionPolicyTest {
  private final QuotaCompactionPolicy policy = new QuotaCompactionPolicy(1000);

  @ParameterizedTest
  @CsvSource({
    // live, history, freed, freed during an alarm
    "100, 650, 0, 0",
    "100, 651, 51, 51",
    "100, 1900, 1300, 1300",
    "800, 100, 0, 1",
    "800, 101, 21, 21",
    "880, 110, 62, 91",
    "899, 100, 59, 100",
    "900, 99, 59, 59",
    "951, 48, 0, 0",
    "1200, 300, 0, 0"
  })
  void usage_evaluated_freesOnlyWhatIsNeeded(
      long live, long history, long freed, long duringAlarm) {
    assertThat(policy.bytesToFree(live + history, history)).isEqualTo(freed);
    assertThat(policy.bytesToFreeDuringAlarm(live + history, history)).isEqualTo(duringAlarm);
  }

  @Test
  void anyUsage_compacted_freesAUsefulPartOfTheHistoryAndIsThenSatisfied() {
    for (long size = 0; size <= 1100; size += 3) {
      for (long history = 0; history <= size; history += 7) {
        long freed = policy.bytesToFree(size, history);
        if (freed != 0) {
          assertThat(freed).isBetween(5L, history);
          assertThat(policy.bytesToFree(size - freed, history - freed)).isZero();
        }
      }
    }
  }
}
