package io.kvorum.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.snapshot.SnapshotProgress;
import io.kvorum.raft.snapshot.SnapshotProgress.Phase;
import io.kvorum.replica.proto.peer.HealthReport;
import org.junit.jupiter.api.Test;

class SnapshotStatusTest {
  private static HealthReport.Builder report(String state, Phase phase) {
    HealthReport.Builder report = HealthReport.newBuilder();
    report.getHealthBuilder().setState(state).setStateDescription(state);
    SnapshotStatus.addTo(report, new SnapshotProgress(phase, 9, 1L << 30, 20L << 30));
    return report;
  }

  @Test
  void servingMember_receives_isDescribedByItsProgress() {
    HealthReport.Builder report = report("serving", Phase.RECEIVING);

    assertThat(report.getHealth().getStateDescription())
        .isEqualTo("receiving a snapshot, and has 1.0 GiB of 20.0 GiB");
    assertThat(report.getDisk().getDataSpace().getNearlyFull()).isFalse();
  }

  @Test
  void startingMember_verifies_keepsItsDescription() {
    assertThat(report("starting", Phase.VERIFYING).getHealth().getStateDescription())
        .isEqualTo("starting; it is verifying a snapshot of 20.0 GiB");
  }

  @Test
  void snapshotDoesNotFit_reported_diskNeedsTheMissingBytes() {
    HealthReport.Disk.Space space = report("serving", Phase.NO_SPACE).getDisk().getDataSpace();

    assertThat(space.getNearlyFull()).isTrue();
    assertThat(space.getRecoveryBytes()).isEqualTo(19L << 30);
  }
}
