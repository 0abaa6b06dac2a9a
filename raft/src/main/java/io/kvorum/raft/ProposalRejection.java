package io.kvorum.raft;

/// The reason a proposal was rejected. A rejected proposal was never appended to any log, so it is
/// safe to retry.
public enum ProposalRejection {
  /// There is no known leader.
  NO_LEADER,
  /// This member is not the leader and does not forward this kind of proposal.
  NOT_LEADER,
  /// The total size of proposed but unapplied entries is at its limit (raft-B1).
  UNCOMMITTED_LIMIT,
  /// An earlier membership change has not been applied yet (raft-M3).
  CONF_CHANGE_PENDING,
  /// The membership change would result in an invalid configuration (raft-M1, raft-M4).
  INVALID_CONF_CHANGE,
  /// A leadership transfer is in progress (raft-L2).
  TRANSFERRING,
  /// The transfer target is the leader itself, is not a voter (raft-L1), or has a stalled disk
  /// (raft-H5).
  INVALID_TRANSFER_TARGET,
  /// The member is shutting down.
  STOPPED
}
