package io.kvorum.replica.integrity;

import static io.kvorum.replica.integrity.DivergencePolicy.MAX_SPLITS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.recovery.HashVote.Verdict;
import io.kvorum.replica.integrity.DivergencePolicy.Action;
import io.kvorum.replica.integrity.DivergencePolicy.Decision;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class DivergencePolicyTest {
  @ParameterizedTest
  @CsvSource({"true, 3, REPAIR", "true, 2, ALARM_FOR_SELF", "false, 5, ALARM_FOR_SELF"})
  void outvoted_decided_repairsOnlyIfEnabledAndWithThreeVoters(
      boolean autoRepair, int voters, Action expected) {
    assertThat(new DivergencePolicy(autoRepair, 0).decide(Verdict.OUTVOTED, voters, false).action())
        .isEqualTo(expected);
  }

  @Test
  void split_persists_raisesTheAlarmAndNeverRepairs() {
    DivergencePolicy policy = new DivergencePolicy(true, 0);

    for (int check = 1; check <= 2 * MAX_SPLITS; check++) {
      Decision decision = policy.decide(Verdict.SPLIT, 3, false);
      assertThat(decision.action())
          .isEqualTo(check < MAX_SPLITS ? Action.NONE : Action.ALARM_FOR_CLUSTER);
      policy = decision.next();
    }
  }

  @Test
  void alteredMember_splitPersists_namesItself() {
    assertThat(new DivergencePolicy(true, MAX_SPLITS).decide(Verdict.SPLIT, 3, true).action())
        .isEqualTo(Action.ALARM_FOR_SELF);
  }

  @ParameterizedTest
  @EnumSource(names = {"CONFIRMED", "UNCONFIRMED"})
  void split_ends_restartsTheCount(Verdict verdict) {
    assertThat(new DivergencePolicy(true, MAX_SPLITS - 1).decide(verdict, 3, false))
        .isEqualTo(new Decision(Action.NONE, new DivergencePolicy(true, 0)));
  }
}
