package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// Tests when the state is flushed so that the log can be truncated.
class FlushSchedulerTest {
  private final AtomicLong applied = new AtomicLong(1_000);
  private int flushes;
  private final FlushScheduler scheduler =
      new FlushScheduler(100, applied::get, () -> flushes++, 950, () -> 0);

  private void tickAtSeconds(long seconds) {
    scheduler.tick(TimeUnit.SECONDS.toNanos(seconds));
  }

  @Test
  void entryThresholdReached_flushesEachTime() {
    tickAtSeconds(0);
    assertThat(flushes).isZero();

    applied.set(1_050);
    tickAtSeconds(1);
    assertThat(flushes).isEqualTo(1);

    scheduler.onStateDurable(1_050);
    tickAtSeconds(100);
    assertThat(flushes).isEqualTo(1);

    applied.set(1_150);
    tickAtSeconds(101);
    assertThat(flushes).isEqualTo(2);
  }

  @Test
  void stateFlushedForAnotherReason_doesNotFlushAgain() {
    applied.set(2_000);
    scheduler.onStateDurable(1_950);

    tickAtSeconds(1);

    assertThat(flushes).isZero();
  }

  @Test
  void manyEntriesPerSecond_flushesOnlyEveryFewSeconds() {
    for (int tenths = 0; tenths < 100; tenths++) {
      applied.addAndGet(1_000);
      scheduler.tick(TimeUnit.MILLISECONDS.toNanos(tenths * 100L));
    }

    assertThat(flushes).isEqualTo(2);
  }
}
