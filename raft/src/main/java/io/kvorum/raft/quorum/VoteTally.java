package io.kvorum.raft.quorum;

import io.kvorum.raft.membership.MemberId;
import java.util.Map;
import java.util.TreeMap;

/// The votes received in one election. Only each member's first response counts (raft-E6).
public final class VoteTally {
  /// A member's response to a vote request.
  public enum Response {
    GRANTED,
    REJECTED,
    MISSING
  }

  private final Map<MemberId, Response> responses = new TreeMap<>();

  public void record(MemberId voter, Response response) {
    responses.putIfAbsent(voter, response);
  }

  public VoteResult result(Quorum quorum) {
    return quorum.voteResult(voter -> responses.getOrDefault(voter, Response.MISSING));
  }
}
