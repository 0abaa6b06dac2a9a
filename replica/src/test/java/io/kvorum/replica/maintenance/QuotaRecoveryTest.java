package io.kvorum.replica.maintenance;

import static io.kvorum.replica.apply.ApplyFixture.MEMBER_5;
import static io.kvorum.replica.maintenance.AutomaticActions.Kind.NOSPACE_DISARM;
import static io.kvorum.replica.maintenance.AutomaticActions.Kind.QUOTA_COMPACTION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.RoleKind;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.QuotaAlarm;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests [AlarmDisarmer] and [QuotaCompactor] against a state machine.
class QuotaRecoveryTest {
  private static final long QUOTA_BYTES = 100_000;

  /// With a one-byte key, a version takes 1% of the quota.
  private static final String VALUE = "v".repeat(951);

  @TempDir Path directory;
  private ApplyFixture fixture;
  private AutomaticActions actions;
  private AlarmDisarmer disarmer;
  private QuotaCompactor compactor;

  @BeforeEach
  void open() {
    fixture = new ApplyFixture(directory);
    fixture.principal = Principal.MEMBER;
    actions = new AutomaticActions(fixture.clock);
    disarmer =
        new AlarmDisarmer(
            MEMBER_5,
            QUOTA_BYTES,
            fixture.store,
            fixture.batchApplier::clusterState,
            fixture.proposalTracker,
            actions);
    compactor =
        new QuotaCompactor(
            MEMBER_5,
            QUOTA_BYTES,
            fixture.store,
            fixture.batchApplier::clusterState,
            fixture.proposalTracker,
            actions,
            Runnable::run);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void storeFullOfHistoryAndAlarmActive_ticked_compactsAndThenDisarmsOnce() {
    overwrite(99);
    raiseAlarm();
    int entries = fixture.log.size();

    compactor.tick();
    compactor.tick();
    fixture.applyAll();
    compactor.tick();
    tickDisarmer(0);
    tickDisarmer(60);
    tickDisarmer(1);
    fixture.applyAll();

    assertThat(fixture.log).hasSize(entries + 2);
    assertThat(fixture.store.sizeBytes()).isEqualTo(70_000);
    assertThat(fixture.batchApplier.clusterState().alarms().all()).isEmpty();
    assertThat(actions.count(QUOTA_COMPACTION)).isEqualTo(1);
    assertThat(actions.count(NOSPACE_DISARM)).isEqualTo(1);
  }

  @Test
  void disarmInFlight_clientTakesTheAlarmOverFirst_alarmStays() {
    raiseAlarm();
    tickDisarmer(0);

    fixture.propose(activate(AlarmType.NOSPACE));
    tickDisarmer(60);
    fixture.applyAll();

    assertThat(fixture.log).hasSize(3);
    assertThat(fixture.batchApplier.clusterState().alarms().all()).hasSize(1);
    assertThat(actions.summaries()).isEmpty();
  }

  @Test
  void compactionTimedOut_writesArrive_isRetriedOnTheNextTick() {
    overwrite(80);
    compactor.maybeCompact();
    fixture.proposalTracker.tick(fixture.clock.advance(Duration.ofMinutes(1)));

    compactor.maybeCompact();
    assertThat(fixture.log).hasSize(81);
    compactor.tick();
    assertThat(fixture.log).hasSize(82);
  }

  @Test
  void corruptAlarmActive_nearTheQuota_proposesNothing() {
    overwrite(80);
    fixture.execute(activate(AlarmType.CORRUPT));

    compactor.tick();

    assertThat(fixture.log).hasSize(81);
  }

  private void overwrite(int count) {
    for (int i = 0; i < count; i++) {
      fixture.put("k", VALUE);
    }
  }

  private void raiseAlarm() {
    fixture.executeSuccessfully(
        LogCommand.newBuilder()
            .setQuotaAlarm(QuotaAlarm.newBuilder().setMemberId(MEMBER_5.value())));
  }

  private void tickDisarmer(int secondsLater) {
    disarmer.tick(fixture.clock.advance(Duration.ofSeconds(secondsLater)), RoleKind.FOLLOWER);
  }

  private static LogCommand.Builder activate(AlarmType type) {
    return LogCommand.newBuilder()
        .setAlarm(
            AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setMemberID(MEMBER_5.value())
                .setAlarm(type));
  }
}
