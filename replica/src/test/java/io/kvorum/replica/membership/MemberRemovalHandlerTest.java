package io.kvorum.replica.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// Tests how long a removed member continues to run.
class MemberRemovalHandlerTest {
  private static final MemberId FIRST = new MemberId(1);
  private static final MemberId SECOND = new MemberId(2);
  private static final MemberId THIRD = new MemberId(3);
  private static final Set<MemberId> VOTERS = Set.of(FIRST, SECOND, THIRD);

  private final AtomicLong clockNanos = new AtomicLong(17);
  private final AtomicInteger shutdowns = new AtomicInteger();
  private final MemberRemovalHandler removal =
      new MemberRemovalHandler(clockNanos::get, shutdowns::incrementAndGet);

  private void advanceClock(long nanos) {
    removal.maybeShutDown(clockNanos.addAndGet(nanos));
  }

  @Test
  void currentMember_timePasses_keepsRunning() {
    advanceClock(10 * MemberRemovalHandler.MAX_GRACE_PERIOD.toNanos());

    assertThat(shutdowns).hasValue(0);
  }

  @Test
  void removedLeader_peersUnaware_runsUntilMajorityRejectsIt() {
    removal.onRemovalApplied();
    removal.onRejectedBy(SECOND, VOTERS);
    removal.onRejectedBy(SECOND, VOTERS);
    assertThat(shutdowns).hasValue(0);

    removal.onRejectedBy(THIRD, VOTERS);
    removal.onRejectedBy(FIRST, VOTERS);

    assertThat(shutdowns).hasValue(1);
  }

  @Test
  void removedMember_neverRejected_stopsAfterTimeout() {
    removal.onRemovalApplied();
    advanceClock(MemberRemovalHandler.MAX_GRACE_PERIOD.toNanos() - 1);
    assertThat(shutdowns).hasValue(0);

    advanceClock(1);
    advanceClock(1);

    assertThat(shutdowns).hasValue(1);
  }

  @Test
  void memberOfLostMajority_rejectedByForcedCluster_stopsImmediately() {
    removal.onRejectedBy(FIRST, Set.of(FIRST));

    assertThat(shutdowns).hasValue(1);
  }

  @Test
  void rejection_fromOlderVersionWithoutVoterList_isSufficient() {
    removal.onRejectedBy(FIRST, Set.of());

    assertThat(shutdowns).hasValue(1);
  }
}
