package io.kvorum.replica;

import java.time.Duration;
import java.util.function.LongSupplier;

/// A clock that moves only when a test advances it. Any thread may read it.
public final class ManualClock implements LongSupplier {
  private volatile long nanos = 1_000;

  @Override
  public long getAsLong() {
    return nanos;
  }

  /// Advances the clock, and returns the new time.
  public long advance(Duration by) {
    long now = nanos + by.toNanos();
    nanos = now;
    return now;
  }
}
