package io.kvorum.lease;

/// A checkpoint of a lease's remaining TTL, as written to the log.
public record RemainingTtl(LeaseId lease, LeaseGeneration generation, long remainingMillis) {}
