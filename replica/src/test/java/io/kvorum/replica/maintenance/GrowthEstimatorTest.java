package io.kvorum.replica.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

class GrowthEstimatorTest {
  private final GrowthEstimator growth = new GrowthEstimator();
  private long second;

  private void run(long seconds, LongUnaryOperator sizeAtSecond) {
    for (long end = second + seconds; second < end; second++) {
      growth.sample(Duration.ofSeconds(second).toNanos(), sizeAtSecond.applyAsLong(second));
    }
  }

  @Test
  void steadyGrowth_sampledForAMinute_isExtrapolated() {
    run(40, now -> 5_000 + 100 * now);
    assertThat(growth.timeToGrow(60_000)).isEmpty();

    run(20, now -> 5_000 + 100 * now);
    assertThat(growth.timeToGrow(60_000)).contains(Duration.ofMinutes(10));
  }

  @Test
  void periodicCompaction_keepsThePeaksLevel_isNotGrowth() {
    run(600, now -> 1_000 * (now % 300));

    for (int i = 0; i < 100; i++) {
      run(70, now -> 1_000 * (now % 300));
      assertThat(growth.timeToGrow(1_000_000)).isEmpty();
    }
  }

  @Test
  void growthBeneathCompactions_estimated_ignoresTheSawtooth() {
    run(7_200, now -> 1_000 * (now % 300) + 10 * now);

    assertThat(growth.timeToGrow(36_000)).contains(Duration.ofHours(1));
  }

  @Test
  void growth_stoppedAnHourAgo_isForgotten() {
    run(600, now -> 100 * now);
    run(3_600, _ -> 60_000);

    assertThat(growth.timeToGrow(1)).isEmpty();
  }

  @Test
  void slowGrowth_takesMoreThanAYear_isIgnored() {
    run(600, now -> now);

    assertThat(growth.timeToGrow(Duration.ofDays(364).toSeconds())).isPresent();
    assertThat(growth.timeToGrow(Long.MAX_VALUE)).isEmpty();
  }
}
