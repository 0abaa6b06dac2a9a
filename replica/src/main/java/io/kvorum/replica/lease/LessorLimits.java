package io.kvorum.replica.lease;

import io.kvorum.lease.LeaseLimits;
import java.time.Duration;

/// Limits on lease requests and lease expiration.
///
/// @param maxRequests the maximum number of queued lease requests. Further requests fail with
///   [LeaseFailure#TOO_MANY_REQUESTS]
/// @param requestTimeout how long a keep-alive waits for a leader, or for its expired lease to be
///   revoked
/// @param tickInterval how often the leader looks for leases to expire or checkpoint
/// @param maxLeasesPerTick the maximum number of leases in one expiration or checkpoint command
/// @param deadlines the timing and rate limits of lease deadlines on the leader
public record LessorLimits(
    int maxRequests,
    Duration requestTimeout,
    Duration tickInterval,
    int maxLeasesPerTick,
    LeaseLimits deadlines) {
  public LessorLimits {
    if (maxRequests < 1 || maxLeasesPerTick < 1) {
      throw new IllegalArgumentException("lease limits must be positive");
    }
  }

  /// Returns the defaults for the given timeouts.
  public static LessorLimits of(Duration electionTimeout, Duration requestTimeout) {
    return new LessorLimits(
        64 << 10,
        requestTimeout,
        Duration.ofMillis(500),
        500,
        LeaseLimits.of(electionTimeout, requestTimeout));
  }
}
