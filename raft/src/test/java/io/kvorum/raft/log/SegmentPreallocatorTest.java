package io.kvorum.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.log.FaultyFiles.Operation;
import io.kvorum.raft.log.SegmentPreallocator.PreallocatedFile;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/// Tests preallocation of the next segment while the current one fills (raft-W6, raft-W11).
class SegmentPreallocatorTest {
  private static final int MIB = 1 << 20;
  private static final LogOptions OPTIONS = LogFixture.OPTIONS.withSegmentBytes(4 * MIB);
  private static final String SPARE_TEMP_FILE = "spare.tmp";

  private final FaultyFiles files = new FaultyFiles();
  private final SegmentPreallocator preallocator = new SegmentPreallocator(files, OPTIONS);
  private int spareSyncs;

  SegmentPreallocatorTest() {
    files.setHook((operation, name) -> {
      if (operation == Operation.FORCE && name.equals(SPARE_TEMP_FILE)) {
        spareSyncs++;
      }
    });
  }

  @Test
  void activeSegmentFills_spareGrowsInSyncedChunks_andIsReadyAtHalfFull() throws IOException {
    preallocator.preallocateAhead(0.12);
    assertThat(files.list()).isEmpty();

    preallocator.preallocateAhead(0.26);
    assertThat(files.contents(SPARE_TEMP_FILE)).hasSize(2 * MIB);

    preallocator.preallocateAhead(0.5);
    assertThat(files.contents(SPARE_TEMP_FILE)).hasSize(4 * MIB).containsOnly(0);
    assertThat(spareSyncs).isEqualTo(4);
  }

  @Test
  void spareHalfAllocated_logNeedsIt_restIsWrittenInOnePass() throws IOException {
    preallocator.preallocateAhead(0.13);

    PreallocatedFile preallocatedFile = preallocator.take(17);

    assertThat(preallocatedFile.capacity()).isEqualTo(4 * MIB);
    assertThat(preallocatedFile.file().size()).isEqualTo(4 * MIB);
    assertThat(spareSyncs).isEqualTo(2);
  }

  @Test
  void chunksStillQueued_logNeedsSpare_isCompletedWithOneSync() throws IOException {
    Thread log = Thread.currentThread();
    SegmentPreallocator busy =
        new SegmentPreallocator(
            files,
            OPTIONS.withBackgroundExecutor(
                task -> Thread.ofPlatform().daemon().start(() -> runWhenThreadWaits(log, task))));
    busy.preallocateAhead(0.5);

    PreallocatedFile preallocatedFile = busy.take(17);

    assertThat(preallocatedFile.file().size()).isEqualTo(4 * MIB);
    assertThat(spareSyncs).isEqualTo(1);
  }

  private static void runWhenThreadWaits(Thread log, Runnable task) {
    while (log.getState() != Thread.State.WAITING) {
      Thread.onSpinWait();
    }
    task.run();
  }

  @Test
  void spareHalfAllocated_diskFills_spaceIsReleasedUntilEnoughIsFree() throws IOException {
    preallocator.preallocateAhead(0.26);

    files.setUsableBytes(MIB);
    preallocator.preallocateAhead(0.4);
    assertThat(files.list()).containsExactly(LogFileNames.BALLAST);

    files.setUsableBytes(4 * MIB);
    assertThat(preallocator.take(17).capacity()).isEqualTo(4 * MIB);
  }
}
