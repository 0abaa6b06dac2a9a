package io.kvorum.replica.read;

/// Why a linearizable read failed. A read changes nothing, so a client may always repeat it.
public enum ReadFailure {
  /// Within the request timeout, no leader confirmed an index, or this member did not apply the
  /// entries up to it.
  TIMED_OUT,
  /// The leader changed while the read waited.
  LEADER_CHANGED,
  /// Too many reads wait already, or the thread `raft` has too much to do.
  TOO_MANY_REQUESTS,
  /// The member is stopping.
  STOPPED
}
