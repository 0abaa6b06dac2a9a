package io.kvorum.replica.integrity;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class CheckIntervalsTest {
  private static final Duration COMPARISON = Duration.ofSeconds(5);
  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration MINUTE = Duration.ofMinutes(1);

  @Test
  void etcdChecksOn_mapped_shortenOnlyLongerIntervals() {
    assertThat(CheckIntervals.of(COMPARISON, DAY, HOUR, MINUTE))
        .isEqualTo(new CheckIntervals(COMPARISON, HOUR, MINUTE));
  }

  @Test
  void ownChecksOff_compactionCheckOn_scrubsOnlyAfterACompaction() {
    assertThat(CheckIntervals.of(Duration.ZERO, Duration.ZERO, Duration.ZERO, MINUTE))
        .isEqualTo(new CheckIntervals(MINUTE, Duration.ZERO, MINUTE));
  }
}
