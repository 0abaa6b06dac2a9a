package io.kvorum.replica;

import java.time.Duration;
import java.util.function.LongSupplier;

/// A clock that only moves when the test advances it. Safe to read from any thread.
public final class ManualClock implements LongSupplier {
  private volatile long nanos = 1_000;

  @Override
  public long getAsLong() {
    return nanos;
  }

  /// Advances the clock and returns the new time.
  public long advance(Duration by) {
    long now = nanos + by.toNanos();
    nanos = now;
    return now;
  }
}
