package io.kvorum.standby;

import java.time.Duration;
import java.util.function.LongSupplier;

/// Spaces out a recurring task, so that it takes at most a fifth of the time. It is due at first.
final class DutyCycle {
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
