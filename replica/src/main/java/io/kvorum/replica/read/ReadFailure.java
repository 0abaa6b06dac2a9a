package io.kvorum.replica.read;

/// The reason a linearizable read failed. Reads have no side effects, so they are always safe to
/// retry.
public enum ReadFailure {
  /// The member did not obtain a read index, or did not apply up to it, within the request timeout.
  TIMED_OUT,
  /// The member obtained a read index, but was still busy with earlier entries at the request
  /// timeout. A large command stalls every member alike, so a caller with time left should try
  /// again here.
  APPLIER_STALLED,
  /// The member has not had a quorum since it started.
  NO_LEADER,
  /// Too many reads are pending.
  TOO_MANY_REQUESTS,
  /// The member is shutting down.
  STOPPED
}
