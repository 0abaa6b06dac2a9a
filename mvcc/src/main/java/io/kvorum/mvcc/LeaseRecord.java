package io.kvorum.mvcc;

/// A persisted lease. The store tracks leases and their attached keys but does not expire them.
///
/// @param remainingMillis the last checkpointed remaining TTL; 0 means the full TTL
/// @param generation the log index of the grant; used to detect stale expiration proposals
public record LeaseRecord(long id, long ttlSeconds, long remainingMillis, long generation) {}
