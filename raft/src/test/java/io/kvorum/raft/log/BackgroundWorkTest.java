package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.IDENTITY;
import static io.kvorum.raft.log.LogFixture.OPTIONS;
import static io.kvorum.raft.log.LogFixture.allEntries;
import static io.kvorum.raft.log.LogFixture.append;
import static io.kvorum.raft.log.LogFixture.bootstrapped;
import static io.kvorum.raft.log.LogFixture.entries;
import static io.kvorum.raft.log.LogFixture.hardState;
import static io.kvorum.raft.log.LogFixture.mark;
import static io.kvorum.raft.log.LogFixture.write;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.log.FaultyFiles.Operation;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests the background work of the `log` thread, using real threads (raft-W8).
class BackgroundWorkTest {
  private static final int MIB = 1 << 20;
  private static final LogOptions THREADED =
      OPTIONS.withBackgroundExecutor(task -> Thread.ofPlatform().daemon().start(task));

  private final FaultyFiles files = bootstrapped();
  private volatile boolean isBlocked;
  private volatile Thread.State logThreadStateAtRelease = Thread.State.NEW;

  BackgroundWorkTest() throws IOException {}

  @Test
  void preallocationInProgress_logClosed_waitsOnlyForCurrentChunk() throws IOException {
    SegmentedLog log = open(THREADED.withSegmentBytes(4 * MIB));
    blockUntilLogThreadWaits(Operation.WRITE, "spare.tmp");
    append(log, write(hardState(3, 1), entries(3, 2, 5, 900)));
    awaitBlocked();

    log.close();

    assertThat(logThreadStateAtRelease).isEqualTo(Thread.State.WAITING);
    assertThat(files.contents("spare.tmp")).hasSize(MIB);
    assertThat(allEntries(LogFixture.open(files))).hasSize(5);
  }

  @Test
  void recyclingInProgress_logClosed_waitsOnlyForCurrentSegment() throws IOException {
    SegmentedLog log = open(THREADED);
    for (int i = 0; i < 30; i++) {
      append(log, write(hardState(3, 1), entries(3, 2 + i, 1, 900)));
    }
    append(log, mark(3, 25));
    List<Long> segments = LogRecovery.segmentNumbers(files);
    blockUntilLogThreadWaits(Operation.RENAME, LogFileNames.segment(1));
    log.dropPrefix(25);
    awaitBlocked();

    log.close();

    assertThat(logThreadStateAtRelease).isEqualTo(Thread.State.WAITING);
    assertThat(LogRecovery.segmentNumbers(files)).isEqualTo(segments.subList(1, segments.size()));
    assertThat(LogFixture.open(files, 25).recoveredLog().lastIndex()).isEqualTo(31);
  }

  private SegmentedLog open(LogOptions options) throws IOException {
    return SegmentedLog.open(files, IDENTITY, options, () -> 1).log();
  }

  /// Blocks these operations until the calling thread, which owns the log, has to wait.
  private void blockUntilLogThreadWaits(Operation operation, String name) {
    Thread log = Thread.currentThread();
    files.setHook((current, currentName) -> {
      if (current == operation && currentName.equals(name)) {
        isBlocked = true;
        while (log.getState() == Thread.State.RUNNABLE) {
          Thread.onSpinWait();
        }
        logThreadStateAtRelease = log.getState();
      }
    });
  }

  /// Spins until an operation is blocked. It cannot sleep, because the operation resumes as soon as
  /// this thread waits.
  private void awaitBlocked() {
    while (!isBlocked) {
      Thread.onSpinWait();
    }
  }
}
