package io.kvorum.lease;

/// The replicated state of a granted lease.
///
/// @param ttlSeconds the granted TTL
/// @param remainingMillis the checkpointed remaining TTL, or the full TTL if there is no
///   checkpoint; a new leader resumes from this value
public record GrantedLease(
    LeaseId id, long ttlSeconds, LeaseGeneration generation, long remainingMillis) {
  /// The maximum TTL that a client can request (etcd API: Lease.LeaseGrant). It still fits in a
  /// `long` when converted to nanoseconds.
  public static final long MAX_TTL_SECONDS = 9_000_000_000L;

  public GrantedLease {
    if (ttlSeconds < 1 || ttlSeconds > MAX_TTL_SECONDS) {
      throw new IllegalArgumentException("lease TTL is out of range: " + ttlSeconds + " s");
    }
    if (remainingMillis < 1 || remainingMillis > ttlMillis(ttlSeconds)) {
      throw new IllegalArgumentException(
          "remaining TTL is out of range: granted "
              + ttlSeconds
              + " s, remaining "
              + remainingMillis
              + " ms");
    }
  }

  /// Returns a new lease with its full TTL.
  public static GrantedLease create(LeaseId id, long ttlSeconds, LeaseGeneration generation) {
    return new GrantedLease(id, ttlSeconds, generation, ttlMillis(ttlSeconds));
  }

  /// Returns whether the checkpointed TTL is shorter than the granted one.
  public boolean hasCheckpoint() {
    return remainingMillis < ttlMillis(ttlSeconds);
  }

  /// Returns a copy with the given remaining TTL, clamped between 1 ms and the full TTL.
  GrantedLease withRemainingMillis(long millis) {
    long clamped = Math.clamp(millis, 1, ttlMillis(ttlSeconds));
    return new GrantedLease(id, ttlSeconds, generation, clamped);
  }

  /// Returns a copy with the full TTL.
  GrantedLease withFullTtl() {
    return create(id, ttlSeconds, generation);
  }

  private static long ttlMillis(long ttlSeconds) {
    return ttlSeconds * 1_000;
  }
}
