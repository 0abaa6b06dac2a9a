package io.kvorum.e2e.nemesis;

import java.time.Duration;
import java.util.List;

/// The time during which no write was acknowledged.
///
/// @param total the sum of all gaps of at least one second
record Unavailability(Duration total, Duration maxGap) {
  private static final long MIN_GAP_NANOS = Duration.ofSeconds(1).toNanos();

  /// Measures the gaps.
  ///
  /// @param writeTimesNanos the times at which writes were acknowledged, in order
  static Unavailability between(long startNanos, long endNanos, List<Long> writeTimesNanos) {
    long total = 0;
    long maxGap = 0;
    long before = startNanos;
    for (int i = 0; i <= writeTimesNanos.size(); i++) {
      long next = i < writeTimesNanos.size() ? writeTimesNanos.get(i) : endNanos;
      long gap = next - before;
      maxGap = Math.max(maxGap, gap);
      total += gap >= MIN_GAP_NANOS ? gap : 0;
      before = next;
    }
    return new Unavailability(Duration.ofNanos(total), Duration.ofNanos(maxGap));
  }
}
