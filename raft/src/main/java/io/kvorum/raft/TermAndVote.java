package io.kvorum.raft;

import io.kvorum.common.Invariant;
import io.kvorum.raft.membership.MemberId;
import java.util.Optional;

/// A member's current term and its vote in that term (Raft §5.2). They are persisted atomically;
/// otherwise a crash could let the member vote twice in one term.
public record TermAndVote(long term, Optional<MemberId> vote) {
  /// The initial state, before any election.
  public static final TermAndVote NONE = new TermAndVote(0, Optional.empty());

  public TermAndVote {
    Invariant.check(term >= 0, "term %d is negative", term);
    Invariant.check(term > 0 || vote.isEmpty(), "term 0 cannot have a vote");
  }
}
