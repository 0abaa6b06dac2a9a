package io.kvorum.replica.lease;

/// Why a lease request has failed. The client may always send it again, because repeating it does
/// no harm.
public enum LeaseFailure {
  /// The member is not the leader, or has just lost the leadership. etcd's text for this is `not a
  /// primary lessor`.
  NOT_PRIMARY,
  /// No leader is known.
  NO_LEADER,
  /// The leader changed while the request waited.
  LEADER_CHANGED,
  /// The request timeout has passed.
  TIMED_OUT,
  /// Too many lease requests are already waiting.
  TOO_MANY_REQUESTS,
  /// The member stops.
  STOPPED
}
