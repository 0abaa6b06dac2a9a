package io.kvorum.lease;

/// Distinguishes successive leases that reuse the same ID.
///
/// @param grantIndex the log index of the grant, which is unique and identical on all members
public record LeaseGeneration(long grantIndex) {}
