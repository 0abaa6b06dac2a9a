package io.kvorum.client;

import java.time.Duration;

/// Validates durations that an application passes in.
final class Durations {
  /// Longer than any process runs, and short enough for arithmetic in nanoseconds.
  private static final Duration MAX = Duration.ofDays(100 * 365);

  private Durations() {}

  /// Returns `duration`, capped so that a deadline cannot overflow.
  ///
  /// @throws IllegalArgumentException if it is zero or negative
  static Duration requirePositive(Duration duration, String name) {
    if (duration.isNegative() || duration.isZero()) {
      throw new IllegalArgumentException(name + " must be positive: " + duration);
    }
    return duration.compareTo(MAX) > 0 ? MAX : duration;
  }
}
