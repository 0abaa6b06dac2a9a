package io.kvorum.lease;

import java.time.Duration;

/// Timing and rate limits for the leader's lease management.
///
/// @param promotionGracePeriod the extra time that every lease gets when a new leader is elected:
///   one election timeout, because clients could not renew during the election
/// @param expiriesPerSecond the maximum expiry rate after a promotion; excess expiries are delayed
///   so that their revocations do not flood the log
/// @param expiryRetryInterval how long the leader waits before proposing an expired lease's
///   revocation again
/// @param minCheckpointInterval the minimum interval between checkpoints of a lease's remaining TTL
/// @param maxCheckpointInterval the maximum interval between checkpoints while the lease is not
///   renewed
public record LeaseLimits(
    Duration promotionGracePeriod,
    int expiriesPerSecond,
    Duration expiryRetryInterval,
    Duration minCheckpointInterval,
    Duration maxCheckpointInterval) {
  public LeaseLimits {
    if (expiriesPerSecond < 1) {
      throw new IllegalArgumentException(
          "expiry rate must be positive: " + expiriesPerSecond + " per second");
    }
    if (minCheckpointInterval.compareTo(maxCheckpointInterval) > 0
        || !minCheckpointInterval.isPositive()) {
      throw new IllegalArgumentException(
          "invalid checkpoint interval range: "
              + minCheckpointInterval
              + " to "
              + maxCheckpointInterval);
    }
  }

  /// Returns the defaults for the given timeouts: 750 expiries per second, and a checkpoint every
  /// tenth of the TTL, clamped between 2 seconds and 5 minutes.
  public static LeaseLimits of(Duration electionTimeout, Duration requestTimeout) {
    return new LeaseLimits(
        electionTimeout, 750, requestTimeout, Duration.ofSeconds(2), Duration.ofMinutes(5));
  }

  /// Returns the checkpoint interval for a lease.
  long checkpointIntervalNanos(GrantedLease lease) {
    long intervalNanos = lease.ttlSeconds() * (1_000_000_000L / 10);
    return Math.clamp(
        intervalNanos, minCheckpointInterval.toNanos(), maxCheckpointInterval.toNanos());
  }
}
