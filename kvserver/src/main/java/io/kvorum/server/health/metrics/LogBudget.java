package io.kvorum.server.health.metrics;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.function.LongSupplier;

/// Limits how often one message is logged, before the work of formatting it. Thread-safe.
final class LogBudget {
  /// A line costs about as much as a call, and a member that has just started may serve only a
  /// hundred calls per second.
  private static final int LINES_PER_INTERVAL = 10;

  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private final LongSupplier nanoClock;

  @GuardedBy("this")
  private long intervalStartNanos;

  @GuardedBy("this")
  private int lines;

  LogBudget(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.intervalStartNanos = nanoClock.getAsLong();
  }

  /// Returns whether another line may be logged now, and if so, counts it.
  synchronized boolean tryAcquire() {
    long nowNanos = nanoClock.getAsLong();
    if (nowNanos - intervalStartNanos >= INTERVAL.toNanos()) {
      intervalStartNanos = nowNanos;
      lines = 0;
    }
    if (lines == LINES_PER_INTERVAL) {
      return false;
    }
    lines++;
    return true;
  }
}
