package io.kvorum.lease;

/// The result of a TTL query (etcd API: Lease.LeaseTimeToLive).
public sealed interface TimeToLiveResult {
  /// The lease exists.
  ///
  /// @param remainingSeconds the remaining TTL, rounded down
  /// @param grantedSeconds the TTL that the lease was granted with
  record Alive(long remainingSeconds, long grantedSeconds) implements TimeToLiveResult {}

  /// The lease does not exist or has expired. Clients see a TTL of -1.
  record NotFound() implements TimeToLiveResult {}
}
