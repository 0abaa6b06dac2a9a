package io.kvorum.standby;

import java.time.Duration;
import java.util.function.LongSupplier;

/// Spaces out a recurring task, so that it takes at most a fifth of the time. After each run, it
/// pauses for four times as long as the run took, and at least for `minPause`. The first run is due
/// immediately. Not thread-safe.
final class DutyCycle {
  /// The `standby` thread applies no events while it runs a task. A much lower factor would let
  /// slow tasks add to the lag, and a much higher one would make verifications take very long.
  private static final int PAUSE_FACTOR = 4;

  private final Duration minPause;
  private final LongSupplier nanoClock;
  private long dueNanos;

  DutyCycle(Duration minPause, LongSupplier nanoClock) {
    this.minPause = minPause;
    this.nanoClock = nanoClock;
    this.dueNanos = nanoClock.getAsLong();
  }

  boolean isDue() {
    return nanoClock.getAsLong() - dueNanos >= 0;
  }

  /// Makes the task due after the minimum pause, counted from now.
  void restartDelay() {
    dueNanos = nanoClock.getAsLong() + minPause.toNanos();
  }

  void runIfDue(Runnable task) {
    if (isDue()) {
      run(task);
    }
  }

  /// Runs the task now. A pause follows even if it fails.
  void run(Runnable task) {
    long startNanos = nanoClock.getAsLong();
    try {
      task.run();
    } finally {
      long endNanos = nanoClock.getAsLong();
      dueNanos = endNanos + Math.max(minPause.toNanos(), PAUSE_FACTOR * (endNanos - startNanos));
    }
  }
}
