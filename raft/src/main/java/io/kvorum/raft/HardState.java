package io.kvorum.raft;

import io.kvorum.common.Invariant;

/// The state that must survive a crash in addition to the log. The term and vote must be durable
/// before any message that depends on them is sent; a change to the commit index alone does not
/// require an fsync (spec/raft.md §3.2).
public record HardState(TermAndVote termAndVote, long commitIndex) {
  public static final HardState NONE = new HardState(TermAndVote.NONE, 0);

  public HardState {
    Invariant.check(commitIndex >= 0, "commit index %d is negative", commitIndex);
  }
}
