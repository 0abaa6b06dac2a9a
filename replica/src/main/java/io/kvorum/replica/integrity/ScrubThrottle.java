package io.kvorum.replica.integrity;

import java.time.Duration;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Makes a scrub pause for four times as long as it has worked. Measuring time rather than bytes
/// limits its share of both the CPU and the disk, however fast they are. Not thread-safe.
final class ScrubThrottle {
  /// A scrub keeps the files that it started with from being freed, so one that takes longer than
  /// this finishes at full speed.
  static final Duration MAX_THROTTLED_TIME = Duration.ofMinutes(10);

  private static final long SLICE_NANOS = 10_000_000;
  private static final long MAX_PAUSE_NANOS = 2_000_000_000;
  private static final int PAUSE_FACTOR = 4;

  private final LongSupplier nanoClock;
  private final LongConsumer pause;
  private final long startNanos;
  private long resumedNanos;

  /// @param pause waits for the given number of nanoseconds
  ScrubThrottle(LongSupplier nanoClock, LongConsumer pause) {
    this.nanoClock = nanoClock;
    this.pause = pause;
    this.startNanos = nanoClock.getAsLong();
    this.resumedNanos = startNanos;
  }

  /// Called between steps of the scrub.
  void maybePause() {
    long nowNanos = nanoClock.getAsLong();
    long workedNanos = nowNanos - resumedNanos;
    if (workedNanos >= SLICE_NANOS && nowNanos - startNanos < MAX_THROTTLED_TIME.toNanos()) {
      pause.accept(Math.min(PAUSE_FACTOR * workedNanos, MAX_PAUSE_NANOS));
      resumedNanos = nanoClock.getAsLong();
    }
  }
}
