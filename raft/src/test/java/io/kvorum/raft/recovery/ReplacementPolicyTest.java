package io.kvorum.raft.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.ReplacementPolicy.Verdict;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Checks when a member may be replaced (raft-M16).
class ReplacementPolicyTest {
  private static final Configuration THREE = Configuration.ofVoters(ids(1, 2, 3));

  /// Five voters, after the learner 6 has replaced the voter 5.
  private static final Configuration REPLACING = Configuration.of(ids(1, 2, 3, 4), ids(6, 7));

  @Test
  void voterIsDown_othersFormAQuorum_isAllowed() {
    assertThat(decide(THREE, 3, ids(1, 2), ids())).isEqualTo(Verdict.ALLOWED);
  }

  @Test
  void memberIsUp_isRejectedWhetherVoterOrLearner() {
    assertThat(decide(THREE, 3, ids(1, 2, 3), ids())).isEqualTo(Verdict.MEMBER_IS_UP);
    assertThat(decide(REPLACING, 6, ids(1, 2, 3, 6), ids(6))).isEqualTo(Verdict.MEMBER_IS_UP);
  }

  @Test
  void replacedMember_requestIsRepeated_isNotAMember() {
    assertThat(decide(REPLACING, 5, ids(1, 2, 3, 4), ids(6))).isEqualTo(Verdict.NOT_A_MEMBER);
  }

  @Test
  void twoOfThreeAreDown_hasNoQuorum() {
    assertThat(decide(THREE, 3, ids(1), ids())).isEqualTo(Verdict.NO_QUORUM);
  }

  @Test
  void halfOfTheVotersAreUp_learnersDoNotCompleteTheQuorum() {
    assertThat(decide(REPLACING, 4, ids(1, 2, 6, 7), ids())).isEqualTo(Verdict.NO_QUORUM);
  }

  @Test
  void replacementAwaitsPromotion_anotherVoterMustWait() {
    assertThat(decide(REPLACING, 4, ids(1, 2, 3, 6), ids(6)))
        .isEqualTo(Verdict.REPLACEMENT_IN_PROGRESS);
  }

  @Test
  void replacementAwaitsPromotion_learnersCanStillBeReplaced() {
    assertThat(decide(REPLACING, 6, ids(1, 2, 3), ids(6))).isEqualTo(Verdict.ALLOWED);
    assertThat(decide(REPLACING, 7, ids(1, 2, 3), ids(6))).isEqualTo(Verdict.ALLOWED);
  }

  private static Verdict decide(
      Configuration configuration, long target, Set<MemberId> up, Set<MemberId> replacements) {
    return ReplacementPolicy.decide(configuration, new MemberId(target), up, replacements);
  }

  private static Set<MemberId> ids(long... values) {
    return LongStream.of(values).mapToObj(MemberId::new).collect(Collectors.toSet());
  }
}
