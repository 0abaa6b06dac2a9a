package io.kvorum.replica.integrity;

import static io.kvorum.raft.recovery.HashVote.Verdict.CONFIRMED;
import static io.kvorum.raft.recovery.HashVote.Verdict.OUTVOTED;
import static io.kvorum.raft.recovery.HashVote.Verdict.SPLIT;
import static io.kvorum.raft.recovery.HashVote.Verdict.UNCONFIRMED;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.state.StateHashes.Sample;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Checks the verdict of a member whose peers are at different indexes (raft-S12).
class HashComparisonTest {
  private static final MemberId SELF = new MemberId(5);
  private static final MemberId SECOND = new MemberId(6);
  private static final MemberId THIRD = new MemberId(7);
  private static final MemberId LEARNER = new MemberId(8);
  private static final Set<MemberId> VOTERS = Set.of(SELF, SECOND, THIRD);
  private static final Sample OLD = new Sample(15, 8, 111);
  private static final Sample NEW = new Sample(18, 1, 222);
  private static final Sample OTHER_OLD = new Sample(15, 8, 333);
  private static final Sample OTHER_NEW = new Sample(18, 1, 444);
  private static final List<Sample> OWN = List.of(NEW, OLD);

  private static HashComparison compare(List<Sample> second, List<Sample> third) {
    return poll(VOTERS, Map.of(SECOND, second, THIRD, third)).compare();
  }

  private static HashPoll poll(
      Set<MemberId> voters, Map<MemberId, List<Sample>> peers, MemberId... copies) {
    return new HashPoll(SELF, voters, Set.of(copies), OWN, peers);
  }

  @Test
  void peersShareNoRange_compared_isUnconfirmed() {
    List<Sample> others = List.of(new Sample(15, 4, 9), new Sample(19, 1, 9));

    assertThat(compare(others, others)).isEqualTo(new HashComparison(UNCONFIRMED, 0));
  }

  @Test
  void laggingPeerAgrees_compared_confirmsOnlyUpToItsIndex() {
    HashComparison result = compare(List.of(OLD), List.of());

    assertThat(result).isEqualTo(new HashComparison(CONFIRMED, 15));
    assertThat(result.confirms(15)).isTrue();
    assertThat(result.confirms(16)).isFalse();
  }

  @Test
  void onePeerDiffers_theOtherAgrees_isConfirmed() {
    assertThat(compare(List.of(OTHER_OLD, OTHER_NEW), OWN))
        .isEqualTo(new HashComparison(CONFIRMED, 18));
  }

  @Test
  void majorityDiffersInAnOldRange_latestRangeAgrees_isOutvoted() {
    List<Sample> majority = List.of(OTHER_OLD, NEW);

    assertThat(compare(majority, majority)).isEqualTo(new HashComparison(OUTVOTED, 15));
  }

  @Test
  void onePeerDiffers_theOtherHasNotReachedThatRange_isSplit() {
    assertThat(compare(List.of(OLD, OTHER_NEW), List.of(OLD)))
        .isEqualTo(new HashComparison(SPLIT, 18));
  }

  @Test
  void onePeerDiffers_theOtherHasRestartedAndAgrees_isConfirmed() {
    assertThat(compare(List.of(OTHER_OLD, OTHER_NEW), List.of(NEW)).verdict()).isEqualTo(CONFIRMED);
  }

  @Test
  void onePeerAndALearnerDiffer_compared_isNotOutvoted() {
    List<Sample> others = List.of(OTHER_NEW);

    assertThat(poll(VOTERS, Map.of(SECOND, others, LEARNER, others)).compare().verdict())
        .isEqualTo(SPLIT);
  }

  @Test
  void alteredMember_compared_isOutvotedOnlyByAMajorityOfTheOthers() {
    assertThat(poll(VOTERS, Map.of(SECOND, OWN, THIRD, OWN)).compareAsAltered())
        .extracting(HashComparison::verdict)
        .isEqualTo(OUTVOTED);
    assertThat(
            List.of(
                poll(VOTERS, Map.of(SECOND, OWN)).compareAsAltered(),
                poll(VOTERS, Map.of()).compareAsAltered(),
                poll(Set.of(SELF), Map.of()).compareAsAltered()))
        .extracting(HashComparison::verdict)
        .containsOnly(SPLIT);
  }

  @Test
  void peerAndItsCopyDiffer_compared_isNotOutvoted() {
    List<Sample> others = List.of(OTHER_NEW);

    assertThat(poll(VOTERS, Map.of(SECOND, others, THIRD, others), THIRD).compare().verdict())
        .isEqualTo(SPLIT);
  }

  @Test
  void copiesAgree_compared_confirmOnlyIfNoVoterIsMissing() {
    assertThat(poll(VOTERS, Map.of(SECOND, OWN), SECOND).compare().verdict())
        .isEqualTo(UNCONFIRMED);
    assertThat(poll(VOTERS, Map.of(SECOND, OWN, THIRD, OWN), SECOND, THIRD).compare().verdict())
        .isEqualTo(CONFIRMED);
  }

  @Test
  void disputedState_followerLags_sendsNoSnapshot() {
    assertThat(poll(VOTERS, Map.of(SECOND, List.of(OTHER_NEW))).allowsSnapshot(THIRD, false))
        .isFalse();
    assertThat(poll(VOTERS, Map.of()).allowsSnapshot(THIRD, true)).isFalse();
    assertThat(poll(VOTERS, Map.of(SECOND, OWN), SECOND).allowsSnapshot(THIRD, true)).isFalse();
  }

  @Test
  void undisputedOrDecidedState_followerLags_sendsASnapshot() {
    assertThat(poll(VOTERS, Map.of()).allowsSnapshot(THIRD, false)).isTrue();
    assertThat(poll(VOTERS, Map.of(SECOND, OWN)).allowsSnapshot(THIRD, true)).isTrue();
    assertThat(poll(Set.of(SELF, THIRD), Map.of()).allowsSnapshot(THIRD, true)).isTrue();
  }
}
