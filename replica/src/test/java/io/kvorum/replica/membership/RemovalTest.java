package io.kvorum.replica.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// Tests how long a removed member continues to run.
class RemovalTest {
  private static final MemberId FIRST = new MemberId(1);
  private static final MemberId SECOND = new MemberId(2);
  private static final MemberId THIRD = new MemberId(3);
  private static final Set<MemberId> VOTERS = Set.of(FIRST, SECOND, THIRD);

  private final AtomicLong clockNanos = new AtomicLong(17);
  private final AtomicInteger ends = new AtomicInteger();
  private final Removal removal = new Removal(clockNanos::get, ends::incrementAndGet);

  private void pass(long nanos) {
    removal.endIfDue(clockNanos.addAndGet(nanos));
  }

  @Test
  void memberThatBelongs_timePasses_staysForEver() {
    pass(10 * Removal.LONGEST_STAY.toNanos());

    assertThat(ends).hasValue(0);
  }

  @Test
  void removedLeader_othersDoNotKnowYet_staysUntilAMajorityRefusesIt() {
    removal.applied();
    removal.refusedBy(SECOND, VOTERS);
    removal.refusedBy(SECOND, VOTERS);
    assertThat(ends).hasValue(0);

    removal.refusedBy(THIRD, VOTERS);
    removal.refusedBy(FIRST, VOTERS);

    assertThat(ends).hasValue(1);
  }

  @Test
  void removedMember_nobodyRefusesIt_endsAfterTheLongestStay() {
    removal.applied();
    pass(Removal.LONGEST_STAY.toNanos() - 1);
    assertThat(ends).hasValue(0);

    pass(1);
    pass(1);

    assertThat(ends).hasValue(1);
  }

  @Test
  void memberOfALostMajority_refusedByTheForcedCluster_endsAtOnce() {
    removal.refusedBy(FIRST, Set.of(FIRST));

    assertThat(ends).hasValue(1);
  }

  @Test
  void refusal_byAnEarlierVersionThatDoesNotSayWhoVotes_isEnough() {
    removal.refusedBy(FIRST, Set.of());

    assertThat(ends).hasValue(1);
  }
}
