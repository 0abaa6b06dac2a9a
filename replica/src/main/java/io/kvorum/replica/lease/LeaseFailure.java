package io.kvorum.replica.lease;

import io.kvorum.replica.read.ReadFailure;

/// The reason a lease request failed. These requests are idempotent, so they are always safe to
/// retry.
public enum LeaseFailure {
  /// The member is not the leader or has just lost leadership. etcd reports this as `not a primary
  /// lessor`.
  NOT_PRIMARY,
  /// No leader is known.
  NO_LEADER,
  /// The request timed out.
  TIMED_OUT,
  /// Too many lease requests are pending.
  TOO_MANY_REQUESTS,
  /// The member is shutting down.
  STOPPED;

  static LeaseFailure of(ReadFailure failure) {
    return switch (failure) {
      case NO_LEADER -> NO_LEADER;
      case TIMED_OUT, APPLIER_STALLED -> TIMED_OUT;
      case TOO_MANY_REQUESTS -> TOO_MANY_REQUESTS;
      case STOPPED -> STOPPED;
    };
  }
}
