package io.kvorum.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.log.FaultyFiles.Operation;
import io.kvorum.raft.log.SegmentSupply.Blank;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/// Tests preallocation of the next segment while the current one fills (raft-W6, raft-W11).
class SegmentSupplyTest {
  private static final int MIB = 1 << 20;
  private static final LogOptions OPTIONS = LogFixture.OPTIONS.withSegmentBytes(4 * MIB);
  private static final String GROWING = "spare.tmp";

  private final FaultyFiles files = new FaultyFiles();
  private final SegmentSupply supply = new SegmentSupply(files, OPTIONS);
  private int spareForces;

  SegmentSupplyTest() {
    files.setHook(
        (operation, name) -> {
          if (operation == Operation.FORCE && name.equals(GROWING)) {
            spareForces++;
          }
        });
  }

  @Test
  void segmentInUseFills_spareGrowsInSyncedPieces_andIsReadyAtHalf() throws IOException {
    supply.keepPace(0.12);
    assertThat(files.list()).isEmpty();

    supply.keepPace(0.26);
    assertThat(files.contents(GROWING)).hasSize(2 * MIB);

    supply.keepPace(0.5);
    assertThat(files.contents(SegmentName.SPARE)).hasSize(4 * MIB).containsOnly(0);
    assertThat(spareForces).isEqualTo(4);
  }

  @Test
  void spareHalfGrown_logNeedsIt_theRestIsWrittenInOneGo() throws IOException {
    supply.keepPace(0.13);

    Blank blank = supply.take(17);

    assertThat(blank.capacity()).isEqualTo(4 * MIB);
    assertThat(blank.file().size()).isEqualTo(4 * MIB);
    assertThat(spareForces).isEqualTo(2);
  }

  @Test
  void piecesStillWait_logNeedsTheSpare_theNextOneIsAllThatIsMissing() throws IOException {
    Thread log = Thread.currentThread();
    SegmentSupply busy =
        new SegmentSupply(
            files,
            OPTIONS.withBackground(
                task -> Thread.ofPlatform().daemon().start(() -> runOnceWaiting(log, task))));
    busy.keepPace(0.5);

    Blank blank = busy.take(17);

    assertThat(blank.file().size()).isEqualTo(4 * MIB);
    assertThat(spareForces).isEqualTo(1);
  }

  private static void runOnceWaiting(Thread log, Runnable task) {
    while (log.getState() != Thread.State.WAITING) {
      Thread.onSpinWait();
    }
    task.run();
  }

  @Test
  void spareHalfGrown_diskFills_itsRoomIsGivenBackUntilThereIsEnough() throws IOException {
    supply.keepPace(0.26);

    files.leaveRoom(MIB);
    supply.keepPace(0.4);
    assertThat(files.list()).containsExactly(SegmentName.BALLAST);

    files.leaveRoom(4 * MIB);
    assertThat(supply.take(17).capacity()).isEqualTo(4 * MIB);
  }
}
