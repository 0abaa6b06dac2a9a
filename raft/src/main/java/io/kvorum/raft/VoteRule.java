package io.kvorum.raft;

import io.kvorum.raft.membership.MemberId;
import java.util.Optional;

/// Decides whether a voter in the given state grants a vote (Raft §5.2, §5.4.1; raft-E5). Requests
/// that would disrupt a live leader have already been filtered out by `Admission` (raft-E7).
record VoteRule(Ballot ballot, boolean isLeaderKnown, EntryId last) {
  /// The decision and its reason.
  enum Verdict {
    GRANTED,
    ALREADY_VOTED,
    LEADER_KNOWN,
    LOG_BEHIND;

    boolean isGranted() {
      return this == GRANTED;
    }
  }

  /// Evaluates a vote request for the voter's current term.
  Verdict vote(MemberId candidate, EntryId candidateLast) {
    Optional<MemberId> vote = ballot.vote();
    if (vote.isPresent() && !vote.get().equals(candidate)) {
      return Verdict.ALREADY_VOTED;
    }
    if (vote.isEmpty() && isLeaderKnown) {
      return Verdict.LEADER_KNOWN;
    }
    return judgeLog(candidateLast);
  }

  /// Evaluates a pre-vote request for `term`, which must be at least the voter's current term.
  Verdict preVote(long term, MemberId candidate, EntryId candidateLast) {
    return term > ballot.term() ? judgeLog(candidateLast) : vote(candidate, candidateLast);
  }

  private Verdict judgeLog(EntryId candidateLast) {
    return candidateLast.compareTo(last) >= 0 ? Verdict.GRANTED : Verdict.LOG_BEHIND;
  }
}
