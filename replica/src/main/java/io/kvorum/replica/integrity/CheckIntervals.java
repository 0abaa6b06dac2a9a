package io.kvorum.replica.integrity;

import java.time.Duration;
import java.util.stream.Stream;

/// How often a member compares its state hash and scrubs its data. Zero disables a check.
///
/// @param scrubAfterCompaction replaces `scrub` while the latest compaction has not been scrubbed
public record CheckIntervals(Duration comparison, Duration scrub, Duration scrubAfterCompaction) {
  /// Maps etcd's opt-in checks onto the two that are always on (decision 19): each makes them run
  /// at least as often as it would have run itself.
  ///
  /// @param periodic `--corrupt-check-time`
  /// @param compaction `--compact-hash-check-time`, or zero if its feature gate is off
  public static CheckIntervals of(
      Duration comparison, Duration scrub, Duration periodic, Duration compaction) {
    return new CheckIntervals(
        shortest(comparison, periodic, compaction),
        shortest(scrub, periodic),
        shortest(scrub, periodic, compaction));
  }

  private static Duration shortest(Duration... intervals) {
    return Stream.of(intervals)
        .filter(Duration::isPositive)
        .min(Duration::compareTo)
        .orElse(Duration.ZERO);
  }
}
