package io.kvorum.replica.integrity;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ScrubThrottleTest {
  private long nowNanos = 17;

  private Duration timeFor(Duration work) {
    long startNanos = nowNanos;
    ScrubThrottle throttle = new ScrubThrottle(() -> nowNanos, nanos -> nowNanos += nanos);
    for (long millis = 0; millis < work.toMillis(); millis++) {
      nowNanos += 1_000_000;
      throttle.maybePause();
    }
    return Duration.ofNanos(nowNanos - startNanos);
  }

  @Test
  void shortScrub_throttled_worksAFifthOfTheTime() {
    assertThat(timeFor(Duration.ofSeconds(3))).hasSeconds(15);
  }

  @Test
  void longScrub_tenMinutesPass_finishesAtFullSpeed() {
    assertThat(timeFor(Duration.ofMinutes(30))).hasMinutes(38);
  }
}
