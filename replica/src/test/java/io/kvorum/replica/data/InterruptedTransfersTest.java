package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.common.DiskBudget;
import io.kvorum.raft.membership.MemberId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests for how long a sender keeps an interrupted transfer resumable (raft-S9).
class InterruptedTransfersTest {
  private static final MemberId PEER = new MemberId(2);
  private static final long INDEX = 9;
  private static final long SNAPSHOT_BYTES = 100L << 30;

  private final List<Long> installed = new ArrayList<>();
  private long logBytes;
  private final InterruptedTransfers transfers =
      new InterruptedTransfers(
          _ -> logBytes,
          LogRetentionLimits.DEFAULTS.minBytes(),
          (_, index) -> installed.add(index));

  @BeforeEach
  void interrupt() {
    transfers.add(PEER, INDEX);
    transfers.onReports(List.of(PEER), Map.of(PEER, INDEX - 1), DiskSpace.UNKNOWN);
    assertThat(isResumable()).isTrue();
  }

  private boolean isResumable() {
    return transfers.isWorthResuming(PEER, INDEX, SNAPSHOT_BYTES);
  }

  @Test
  void interrupted_logOutgrowsTheSnapshot_isGivenUp() {
    logBytes = SNAPSHOT_BYTES;
    assertThat(isResumable()).isTrue();
    logBytes++;
    assertThat(isResumable()).isFalse();
  }

  @Test
  void interrupted_diskFills_isGivenUp() {
    long reserveBytes = DiskBudget.dataReserveBytes(SNAPSHOT_BYTES);
    DiskSpace disk =
        DiskSpace.UNKNOWN.next(new DiskSpace.Sample(reserveBytes, 1L << 40), reserveBytes);

    transfers.onReports(List.of(PEER), Map.of(), disk);

    assertThat(isResumable()).isFalse();
  }

  @Test
  void interrupted_peerIsRemoved_isGivenUp() {
    transfers.onReports(List.of(), Map.of(), DiskSpace.UNKNOWN);

    assertThat(isResumable()).isFalse();
  }

  @Test
  void interrupted_peerInstallsItAfterAll_handsTheLogOver() {
    transfers.onReports(List.of(PEER), Map.of(PEER, INDEX), DiskSpace.UNKNOWN);

    assertThat(installed).containsExactly(INDEX);
    assertThat(isResumable()).isFalse();
  }
}
