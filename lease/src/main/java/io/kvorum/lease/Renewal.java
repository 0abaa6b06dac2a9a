package io.kvorum.lease;

/// The result of a lease renewal, which determines how to respond to the keep-alive.
public sealed interface Renewal {
  /// The lease was reset to its full TTL. Respond immediately.
  record Renewed(Lease lease) implements Renewal {}

  /// The lease was reset to its full TTL, but the log still holds a shorter remaining TTL. Propose
  /// clearing it and respond once that is applied; otherwise a new leader could expire the lease
  /// earlier than the response promises.
  record ClearFirst(Lease lease) implements Renewal {}

  /// Like [ClearFirst], but the clear has already been proposed.
  record ClearPending(Lease lease) implements Renewal {}

  /// The lease has expired and will be revoked. It can no longer be renewed.
  record Expired() implements Renewal {}

  /// The lease does not exist.
  record Unknown() implements Renewal {}
}
