package io.kvorum.client;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// A point in time on the clock of [System#nanoTime].
record Deadline(long nanos) {
  /// More than a century, and small enough that differences between deadlines do not overflow.
  private static final long MAX_DELAY_NANOS = Long.MAX_VALUE / 2;

  /// Returns the deadline `delay` from now. A negative delay counts as zero.
  static Deadline after(Duration delay) {
    long delayNanos = Math.max(0, Math.min(TimeUnit.NANOSECONDS.convert(delay), MAX_DELAY_NANOS));
    return new Deadline(System.nanoTime() + delayNanos);
  }

  static Deadline never() {
    return after(Duration.ofNanos(MAX_DELAY_NANOS));
  }

  boolean hasPassed() {
    return System.nanoTime() - nanos >= 0;
  }

  /// The time that is left, and at least a nanosecond, so that it is always a valid timeout.
  Duration remaining() {
    return Duration.ofNanos(Math.max(1, nanos - System.nanoTime()));
  }

  Deadline min(Deadline other) {
    return nanos - other.nanos < 0 ? this : other;
  }

  Deadline max(Deadline other) {
    return nanos - other.nanos < 0 ? other : this;
  }
}
