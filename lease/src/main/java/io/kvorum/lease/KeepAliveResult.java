package io.kvorum.lease;

/// The result of a keep-alive (etcd API: Lease.LeaseKeepAlive).
public sealed interface KeepAliveResult {
  /// The lease was renewed for its full TTL.
  record Renewed(long ttlSeconds) implements KeepAliveResult {}

  /// The lease does not exist or has expired. Clients see a TTL of 0.
  record NotFound() implements KeepAliveResult {}
}
