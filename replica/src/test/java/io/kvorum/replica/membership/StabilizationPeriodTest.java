package io.kvorum.replica.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.membership.StabilizationPeriod.Observation;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests when a replacement is promoted (raft-M16). The leader commits 100 entries per second.
class StabilizationPeriodTest {
  private static long commitIndex(int second) {
    return 1_000 + 100L * second;
  }

  /// Observes the learner every second for a minute, and returns when it first passes.
  private static OptionalInt secondOfPromotion(IntFunction<Observation> learner) {
    StabilizationPeriod period = new StabilizationPeriod(commitIndex(0), 0);
    return IntStream.range(0, 60)
        .filter(now -> period.observe(learner.apply(now), Duration.ofSeconds(now).toNanos()))
        .findFirst();
  }

  private static Observation available(int now, int secondStored) {
    return new Observation(true, commitIndex(secondStored), commitIndex(now));
  }

  @Test
  void learner_alwaysInSync_passesAfterTenSeconds() {
    assertThat(secondOfPromotion(now -> available(now, now))).hasValue(10);
  }

  @Test
  void learner_alwaysTwoSecondsBehind_passes() {
    assertThat(secondOfPromotion(now -> available(now, now - 2))).hasValue(12);
  }

  @Test
  void learner_alwaysSixSecondsBehind_neverPasses() {
    assertThat(secondOfPromotion(now -> available(now, now - 6))).isEmpty();
  }

  @Test
  void learner_receivesASnapshotFor20Seconds_isTimedFromThen() {
    assertThat(secondOfPromotion(now -> available(now, now < 20 ? -10 : now))).hasValue(31);
  }

  @Test
  void learner_hangsWhileConnected_neverPasses() {
    assertThat(secondOfPromotion(now -> available(now, Math.min(now, 8)))).isEmpty();
  }

  @Test
  void learner_unavailableOnce_startsOver() {
    assertThat(
            secondOfPromotion(now -> new Observation(now != 7, commitIndex(now), commitIndex(now))))
        .hasValue(18);
  }
}
