package io.kvorum.replica.maintenance;

import static io.kvorum.replica.apply.ApplyFixture.MEMBER_5;
import static io.kvorum.replica.maintenance.AutomaticActions.Kind.NOSPACE_DISARM;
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

/// Tests [AlarmDisarmer] against a state machine.
class QuotaRecoveryTest {
  private static final long QUOTA_BYTES = 100_000;

  @TempDir Path directory;
  private ApplyFixture fixture;
  private AutomaticActions actions;
  private AlarmDisarmer disarmer;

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
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void alarmActiveAndStoreHasRoom_ticked_disarmsOnce() {
    raiseAlarm();
    int entries = fixture.log.size();

    tickDisarmer(0);
    tickDisarmer(60);
    tickDisarmer(1);
    fixture.applyAll();

    assertThat(fixture.log).hasSize(entries + 1);
    assertThat(fixture.batchApplier.clusterState().alarms().all()).isEmpty();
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
