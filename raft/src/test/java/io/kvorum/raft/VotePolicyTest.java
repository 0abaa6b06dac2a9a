package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Checks every combination of vote, leader, last entry ID and term against raft-E5.
class VotePolicyTest {
  private static final long TERM = 4;
  private static final MemberId CANDIDATE = new MemberId(2);
  private static final List<Optional<MemberId>> VOTES =
      List.of(Optional.empty(), Optional.of(CANDIDATE), Optional.of(new MemberId(3)));
  private static final List<Boolean> BOOLEANS = List.of(false, true);
  private static final List<EntryId> LAST_ENTRY_IDS =
      List.of(id(1, 1), id(2, 9), id(3, 2), id(3, 3), id(3, 4), id(4, 2), id(4, 9));

  @Test
  void everyCombination_vote_followsTheRule() {
    for (Optional<MemberId> vote : VOTES) {
      for (boolean isLeaderKnown : BOOLEANS) {
        for (EntryId localLast : LAST_ENTRY_IDS) {
          for (EntryId candidateLast : LAST_ENTRY_IDS) {
            VotePolicy rule = new VotePolicy(new TermAndVote(TERM, vote), isLeaderKnown, localLast);

            assertThat(rule.vote(CANDIDATE, candidateLast).isGranted())
                .as("%s, candidate's last entry %s", rule, candidateLast)
                .isEqualTo(canVote(vote, isLeaderKnown) && isUpToDate(candidateLast, localLast));
          }
        }
      }
    }
  }

  /// For a later term only the log matters, because a pre-vote is not binding (raft-E3).
  @Test
  void everyCombination_preVote_followsTheRule() {
    for (Optional<MemberId> vote : VOTES) {
      for (boolean isLeaderKnown : BOOLEANS) {
        for (EntryId localLast : LAST_ENTRY_IDS) {
          for (EntryId candidateLast : LAST_ENTRY_IDS) {
            VotePolicy rule = new VotePolicy(new TermAndVote(TERM, vote), isLeaderKnown, localLast);
            boolean isNew = isUpToDate(candidateLast, localLast);

            assertThat(rule.preVote(TERM + 1, CANDIDATE, candidateLast).isGranted())
                .as("%s, later term, candidate's last entry %s", rule, candidateLast)
                .isEqualTo(isNew);
            assertThat(rule.preVote(TERM, CANDIDATE, candidateLast).isGranted())
                .as("%s, same term, candidate's last entry %s", rule, candidateLast)
                .isEqualTo(canVote(vote, isLeaderKnown) && isNew);
          }
        }
      }
    }
  }

  private static boolean canVote(Optional<MemberId> vote, boolean isLeaderKnown) {
    boolean hasVotedForCandidate = vote.equals(Optional.of(CANDIDATE));
    return hasVotedForCandidate || (vote.isEmpty() && !isLeaderKnown);
  }

  private static boolean isUpToDate(EntryId candidateLast, EntryId localLast) {
    return candidateLast.term() > localLast.term()
        || (candidateLast.term() == localLast.term() && candidateLast.index() >= localLast.index());
  }

  private static EntryId id(long term, long index) {
    return new EntryId(term, index);
  }
}
