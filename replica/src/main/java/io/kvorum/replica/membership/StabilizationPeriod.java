package io.kvorum.replica.membership;

import java.time.Duration;
import java.util.OptionalLong;

/// Decides when a replacement has been healthy for long enough to be promoted (raft-M16). It is
/// healthy while it is available and stores each committed entry within [#MAX_LAG].
///
/// Not thread-safe.
final class StabilizationPeriod {
  static final Duration DURATION = Duration.ofSeconds(10);
  static final Duration MAX_LAG = Duration.ofSeconds(5);

  private long awaitedIndex;
  private long awaitedSinceNanos;
  private OptionalLong healthySinceNanos = OptionalLong.empty();

  /// What the leader knows about the learner.
  ///
  /// @param isAvailable whether it has started and is connected, its disk works, and no `CORRUPT`
  ///   alarm is active
  /// @param commitIndex the leader's commit index
  record Observation(boolean isAvailable, long matchIndex, long commitIndex) {}

  StabilizationPeriod(long commitIndex, long nowNanos) {
    this.awaitedIndex = commitIndex;
    this.awaitedSinceNanos = nowNanos;
  }

  /// Records an observation, and returns whether the learner may be promoted.
  boolean observe(Observation learner, long nowNanos) {
    boolean hasCaughtUp = learner.matchIndex() >= awaitedIndex;
    if (!learner.isAvailable() || nowNanos - awaitedSinceNanos > MAX_LAG.toNanos()) {
      healthySinceNanos = OptionalLong.empty();
    } else if (hasCaughtUp && healthySinceNanos.isEmpty()) {
      healthySinceNanos = OptionalLong.of(nowNanos);
    }
    if (hasCaughtUp) {
      awaitedIndex = learner.commitIndex();
      awaitedSinceNanos = nowNanos;
    }
    return hasCaughtUp
        && healthySinceNanos.isPresent()
        && nowNanos - healthySinceNanos.getAsLong() >= DURATION.toNanos();
  }
}
