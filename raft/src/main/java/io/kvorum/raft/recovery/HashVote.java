package io.kvorum.raft.recovery;

import io.kvorum.raft.membership.MemberId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// Judges one member's state by the hashes that the members report for the same applied index
/// (raft-S12). The state that a majority of the voters has computed is the correct one. A voter
/// that installed a peer's snapshot does not count as independent confirmation of that state.
public final class HashVote {
  private HashVote() {}

  /// What the hashes say about a member.
  public enum Verdict {
    /// A majority of the voters independently computed this member's hash, or all of them have it.
    /// The member counts as a confirming peer from now on, and may be the source of a repair.
    CONFIRMED,
    /// A majority of the voters independently computed another hash, so this member must be
    /// repaired.
    OUTVOTED,
    /// The reported hashes agree, but too few voters have reported one.
    UNCONFIRMED,
    /// The reported hashes differ, and none has a majority. No member may be repaired.
    SPLIT
  }

  /// Judges `member`, which can be a learner.
  ///
  /// @param copies the members that have installed a snapshot, and have not been confirmed since
  /// @param hashes the hashes by member, including that of `member`. A member that is down or
  ///   damaged is absent, but still counts toward the size of the majority if it is a voter
  public static Verdict decide(
      MemberId member, Set<MemberId> voters, Set<MemberId> copies, Map<MemberId, Long> hashes) {
    long own = Objects.requireNonNull(hashes.get(member));
    List<Long> votes =
        voters.stream()
            .filter(voter -> !copies.contains(voter))
            .map(hashes::get)
            .filter(Objects::nonNull)
            .toList();
    for (long hash : votes) {
      if (Collections.frequency(votes, hash) > voters.size() / 2) {
        return hash == own ? Verdict.CONFIRMED : Verdict.OUTVOTED;
      }
    }
    List<Long> reported = voters.stream().map(hashes::get).filter(Objects::nonNull).toList();
    if (reported.stream().anyMatch(hash -> hash != own)) {
      return Verdict.SPLIT;
    }
    return !voters.isEmpty() && reported.size() == voters.size()
        ? Verdict.CONFIRMED
        : Verdict.UNCONFIRMED;
  }
}
