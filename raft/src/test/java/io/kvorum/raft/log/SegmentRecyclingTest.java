package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.allEntries;
import static io.kvorum.raft.log.LogFixture.append;
import static io.kvorum.raft.log.LogFixture.bootstrapped;
import static io.kvorum.raft.log.LogFixture.entries;
import static io.kvorum.raft.log.LogFixture.hardState;
import static io.kvorum.raft.log.LogFixture.mark;
import static io.kvorum.raft.log.LogFixture.open;
import static io.kvorum.raft.log.LogFixture.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.log.FaultyFiles.Operation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Tests the reuse of obsolete segments (raft-W6, decision 4).
class SegmentRecyclingTest {
  /// Three such entries fill a segment.
  private static final int ENTRY_BYTES = 2000;

  @Test
  void steadyLoad_segmentsRoll_noFileIsCreated() throws IOException {
    CompactingLog log = CompactingLog.warmedUp();
    long before = log.lastSegment();
    List<Operation> operations = new ArrayList<>();
    log.files.setHook((operation, _) -> operations.add(operation));

    log.appendAndCompact(30);

    assertThat(log.lastSegment()).isEqualTo(before + 10);
    assertThat(operations).doesNotContain(Operation.CREATE, Operation.DELETE);
  }

  @Test
  void manySegments_droppedAtOnce_fourAreKeptAsSpares() throws IOException {
    FaultyFiles files = bootstrapped();
    SegmentedLog log = open(files).log();
    for (int index = 2; index <= 40; index++) {
      append(log, write(hardState(3, index), entries(3, index, 1, ENTRY_BYTES)));
    }

    append(log, mark(3, 40));
    log.dropPrefix(40);

    assertThat(LogRecovery.segmentNumbers(files)).hasSize(1);
    assertThat(files.list()).filteredOn(name -> name.startsWith("spare")).hasSize(4);
  }

  @Test
  void diskFull_sparesRemain_reserveIsNotUsed() throws IOException {
    CompactingLog log = CompactingLog.warmedUp();
    log.files.setUsableBytes(0);

    log.appendAndCompact(30);

    assertThat(log.files.list()).contains(LogFileNames.BALLAST);
  }

  @Test
  void recycledSegments_crashAtEveryStep_keepAcknowledgedEntries() throws IOException {
    for (int step = 1; step <= 60; step++) {
      for (int seed = 0; seed < 10; seed++) {
        Random random = new Random(100L * step + seed);
        CompactingLog log = CompactingLog.warmedUp();

        log = log.crashAndRecover(step, random);
        log.crashAndRecover(1 + random.nextInt(120), random);
      }
    }
  }

  @Test
  void valuesFullOfTheNextStamps_segmentRecycled_nothingFollowsTheEnd() throws IOException {
    for (long number = 3; number <= 8; number++) {
      int salt = salt(number);
      ByteBuffer stamps = ByteBuffer.allocate(ENTRY_BYTES);
      while (stamps.hasRemaining()) {
        stamps.putInt(salt);
      }
      FaultyFiles files = bootstrapped();
      SegmentedLog log = open(files).log();
      long index = 1;
      while (LogRecovery.segmentNumbers(files).getLast() < number) {
        EntryId id = new EntryId(3, ++index);
        Entry entry = new Entry(id, EntryKind.NORMAL, ByteString.copyFrom(stamps.array()));
        append(log, write(hardState(3, index), List.of(entry)), mark(3, index));
        log.dropPrefix(index);
      }

      FaultyFiles restarted = files.afterKill();

      assertThat(open(restarted, index).recoveredLog().lastIndex()).isEqualTo(index);
      assertThat(restarted.list()).noneMatch(name -> name.startsWith(LogFileNames.TORN_PREFIX));
    }
  }

  @Test
  void segmentBeingRead_recycledAndOverwritten_readReportsCompaction() throws IOException {
    CompactingLog log = CompactingLog.warmedUp();
    long index = log.lastIndex;
    int[] reads = {0};
    log.files.setHook((operation, _) -> {
      if (operation == Operation.READ && ++reads[0] == 2) { // the header has been read
        log.appendAndCompact(30);
      }
    });

    assertThatThrownBy(() -> log.log.read(index, index + 1, Long.MAX_VALUE))
        .isInstanceOf(LogCompactedException.class);
  }

  private static int salt(long number) {
    return new SegmentHeader(
            LogFixture.IDENTITY, 8192, number, EntryId.NONE, 1, 1, SegmentHeader.Boundary.NONE)
        .salt();
  }

  /// A log that drops all but its last entry after every append, so that each segment is reused by
  /// the very next roll.
  private static final class CompactingLog {
    private final FaultyFiles files;
    private final SegmentedLog log;
    private long lastIndex;

    private CompactingLog(FaultyFiles files, OpenedLog openedLog) {
      this.files = files;
      this.log = openedLog.log();
      this.lastIndex = openedLog.recoveredLog().lastIndex();
    }

    /// Returns a log whose active segment is a recycled file.
    static CompactingLog warmedUp() throws IOException {
      FaultyFiles files = bootstrapped();
      CompactingLog log = new CompactingLog(files, open(files));
      log.appendAndCompact(15);
      return log;
    }

    long lastSegment() throws IOException {
      return LogRecovery.segmentNumbers(files).getLast();
    }

    void appendAndCompact(int count) throws IOException {
      for (int i = 0; i < count; i++) {
        append(log, write(hardState(3, lastIndex), entries(3, lastIndex + 1, 1, ENTRY_BYTES)));
        lastIndex++;
        if (lastIndex > 4) {
          append(log, mark(3, lastIndex - 1));
          log.dropPrefix(lastIndex - 1);
        }
      }
    }

    /// Appends until the crash, and checks what the next process recovers.
    CompactingLog crashAndRecover(int step, Random random) throws IOException {
      files.crashAtStep(step);
      assertThatThrownBy(() -> appendAndCompact(100)).isInstanceOf(IOException.class);
      assertThat(files.hasCrashed()).isTrue();

      FaultyFiles left = random.nextInt(3) == 0 ? files.afterKill() : files.afterPowerLoss(random);
      OpenedLog recovered = open(left, lastIndex);

      RecoveredLog reported = recovered.recoveredLog();
      int count = (int) (reported.lastIndex() - reported.firstIndex() + 1);
      assertThat(reported.lastIndex()).isBetween(lastIndex, lastIndex + 1);
      assertThat(allEntries(recovered))
          .isEqualTo(entries(3, reported.firstIndex(), count, ENTRY_BYTES));
      return new CompactingLog(left, recovered);
    }
  }
}
