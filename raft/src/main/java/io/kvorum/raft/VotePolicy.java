package io.kvorum.raft;

import io.kvorum.raft.membership.MemberId;
import java.util.Optional;

/// Decides whether a voter in the given state grants a vote (Raft §5.2, §5.4.1; raft-E5). Requests
/// that would disrupt a live leader have already been filtered out by `TermDecision` (raft-E7).
record VotePolicy(TermAndVote termAndVote, boolean isLeaderKnown, EntryId last) {
  /// The decision and its reason.
  enum Decision {
    GRANTED,
    ALREADY_VOTED,
    LEADER_KNOWN,
    LOG_BEHIND;

    boolean isGranted() {
      return this == GRANTED;
    }
  }

  /// Evaluates a vote request for the voter's current term.
  Decision vote(MemberId candidate, EntryId candidateLast) {
    Optional<MemberId> vote = termAndVote.vote();
    if (vote.isPresent() && !vote.get().equals(candidate)) {
      return Decision.ALREADY_VOTED;
    }
    if (vote.isEmpty() && isLeaderKnown) {
      return Decision.LEADER_KNOWN;
    }
    return checkLogUpToDate(candidateLast);
  }

  /// Evaluates a pre-vote request for `term`, which must be at least the voter's current term.
  Decision preVote(long term, MemberId candidate, EntryId candidateLast) {
    return term > termAndVote.term()
        ? checkLogUpToDate(candidateLast)
        : vote(candidate, candidateLast);
  }

  private Decision checkLogUpToDate(EntryId candidateLast) {
    return candidateLast.compareTo(last) >= 0 ? Decision.GRANTED : Decision.LOG_BEHIND;
  }
}
