package io.kvorum.raft.quorum;

/// The result of an election: won, lost, or still awaiting votes.
public enum VoteResult {
  WON,
  LOST,
  PENDING
}
