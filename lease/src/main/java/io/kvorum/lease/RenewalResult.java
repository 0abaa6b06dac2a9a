package io.kvorum.lease;

/// The result of a lease renewal, which determines how to respond to the keep-alive.
public sealed interface RenewalResult {
  /// The lease was reset to its full TTL. Respond immediately.
  record Renewed(GrantedLease lease) implements RenewalResult {}

  /// The lease was reset to its full TTL, but the log still holds a shorter remaining TTL. Propose
  /// clearing it and respond once that is applied; otherwise a new leader could expire the lease
  /// before the TTL in the response has elapsed.
  record ClearRequired(GrantedLease lease) implements RenewalResult {}

  /// Like [ClearRequired], but a proposal to clear the checkpoint is already in flight.
  record ClearPending(GrantedLease lease) implements RenewalResult {}

  /// The lease has expired and will be revoked. It can no longer be renewed.
  record Expired() implements RenewalResult {}

  /// The lease does not exist.
  record NotFound() implements RenewalResult {}
}
