package io.kvorum.raft.peer;

import java.time.Duration;
import java.util.random.RandomGenerator;

/// Capped exponential backoff for reconnect attempts. Up to half of each delay is subtracted as
/// jitter, so that members that lost the same peer do not all reconnect at the same time.
///
/// Confined to the link's event loop.
final class Backoff {
  private final long initialMillis;
  private final long maxMillis;
  private final RandomGenerator random;
  private long nextMillis;

  Backoff(Duration initial, Duration max, RandomGenerator random) {
    this.initialMillis = Math.max(1, initial.toMillis());
    this.maxMillis = Math.max(initialMillis, max.toMillis());
    this.random = random;
    this.nextMillis = initialMillis;
  }

  /// Returns the delay before the next attempt, in milliseconds: between 50% and 100% of the
  /// current step.
  long nextMillis() {
    long step = nextMillis;
    nextMillis = Math.min(maxMillis, step * 2);
    return step - random.nextLong(step / 2 + 1);
  }

  /// Resets the delay after a successful attempt.
  void reset() {
    nextMillis = initialMillis;
  }
}
