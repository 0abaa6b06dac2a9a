package io.kvorum.raft;

/// Why a proposal was refused. It is certainly in no log, so the proposer may try again.
public enum ProposalRefusal {
  /// No leader is known.
  NO_LEADER,
  /// The asked member does not lead, and does not forward this kind of proposal.
  NOT_LEADER,
  /// Too much payload is proposed and not yet applied (raft-B1).
  UNCOMMITTED_LIMIT,
  /// An earlier membership change is not applied yet (raft-M3).
  CHANGE_PENDING,
  /// The membership change does not lead to a legal configuration (raft-M1, raft-M4).
  CHANGE_ILLEGAL,
  /// The leader is transferring its leadership (raft-L2).
  TRANSFERRING,
  /// The target of a transfer has to be a voter other than the leader (raft-L1), and its disk must
  /// not be stalled (raft-H5).
  TRANSFER_TARGET,
  /// The member is shutting down.
  STOPPED
}
