package io.kvorum.raft.quorum;

import io.kvorum.raft.membership.MemberId;
import java.util.Map;
import java.util.TreeMap;

/// The votes received in one election. Only each member's first response counts (raft-E6).
public final class VoteTally {
  /// A member's response to a vote request.
  public enum Answer {
    GRANTED,
    REFUSED,
    MISSING
  }

  private final Map<MemberId, Answer> answers = new TreeMap<>();

  public void record(MemberId voter, Answer answer) {
    answers.putIfAbsent(voter, answer);
  }

  public VoteOutcome outcome(Quorum quorum) {
    return quorum.outcome(voter -> answers.getOrDefault(voter, Answer.MISSING));
  }
}
