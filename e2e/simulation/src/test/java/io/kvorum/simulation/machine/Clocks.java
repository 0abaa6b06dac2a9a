package io.kvorum.simulation.machine;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The clocks that the [Agent] puts in place of the JDK's. This class is on the boot class path, so
/// it can refer only to the JDK. Platform threads keep the real time.
public final class Clocks {
  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final long NANOS_PER_SECOND = 1_000_000_000;

  private static @Nullable LongSupplier monotonicNanos;
  private static @Nullable LongSupplier unixNanos;

  private Clocks() {}

  public static void set(LongSupplier monotonic, LongSupplier wall) {
    monotonicNanos = monotonic;
    unixNanos = wall;
  }

  public static long nanoTime() {
    return monotonicNanos != null && Thread.currentThread().isVirtual()
        ? monotonicNanos.getAsLong()
        : System.nanoTime();
  }

  public static long currentTimeMillis() {
    return getNanoTimeAdjustment(0) / NANOS_PER_MILLI;
  }

  /// Returns the time since `unixSeconds`. This is how [java.time.Instant] reads the clock.
  public static long getNanoTimeAdjustment(long unixSeconds) {
    long now =
        unixNanos != null && Thread.currentThread().isVirtual()
            ? unixNanos.getAsLong()
            : System.currentTimeMillis() * NANOS_PER_MILLI;
    return now - unixSeconds * NANOS_PER_SECOND;
  }
}
