package io.kvorum.server.recovery.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.proto.storage.Member;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RepairPolicyTest {
  private static final Instant NOW = Instant.parse("2031-02-03T04:05:06Z");

  private static boolean isAtLimit(long... agesInHours) {
    return RepairPolicy.isAtLimit(
        LongStream.of(agesInHours).mapToObj(age -> NOW.minus(Duration.ofHours(age))).toList(), NOW);
  }

  @Test
  void learners_counted_areNotVoters() {
    Member voter = Member.getDefaultInstance();
    Member learner = Member.newBuilder().setLearner(true).build();

    assertThat(RepairPolicy.hasEnoughVoters(List.of(voter, voter, learner))).isFalse();
    assertThat(RepairPolicy.hasEnoughVoters(List.of(voter, voter, voter))).isTrue();
  }

  @Test
  void repairs_counted_onlyThreeWithinADayReachTheLimit() {
    assertThat(isAtLimit(23, 2, 1)).isTrue();
    assertThat(isAtLimit(24, 2, 1)).isFalse();
  }

  @Test
  void clockSetBack_repairsCounted_distantFutureDoesNotBlock() {
    assertThat(isAtLimit(-1, -2, -3)).isTrue();
    assertThat(isAtLimit(-100, -101, -102)).isFalse();
  }
}
