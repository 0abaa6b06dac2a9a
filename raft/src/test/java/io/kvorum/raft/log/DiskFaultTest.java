package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.BOOTSTRAP_MARKER;
import static io.kvorum.raft.log.LogFixture.IDENTITY;
import static io.kvorum.raft.log.LogFixture.OPTIONS;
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

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.Persist;
import io.kvorum.raft.log.FaultyFiles.Operation;
import io.kvorum.raft.log.UnusableLogException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests file operations that fail, complete partially or falsely report success. Numbers in
/// comments are the fault cases in spec/raft.md §3.5.
class DiskFaultTest {
  private static final List<Entry> FIRST_TEN = entries(3, 2, 10, 100);
  private static final int ATTEMPTS = 15;

  @Test // 1
  void unsyncedBatch_processKilledThenPowerLost_recoveredStateIsDurable() throws IOException {
    FaultyFiles files = bootstrapped();
    SegmentedLog log = open(files).log();
    append(log, write(hardState(3, 1), FIRST_TEN));
    failOn(files, Operation.FORCE);
    assertThatThrownBy(() -> append(log, write(entries(3, 12, 4, 900))))
        .isInstanceOf(IOException.class);

    FaultyFiles killed = files.afterKill();
    assertThat(allEntries(open(killed))).hasSize(14);

    for (int seed = 0; seed < ATTEMPTS; seed++) {
      assertThat(allEntries(open(killed.afterPowerLoss(new Random(seed))))).hasSize(14);
    }
  }

  @Test // 18, raft-W9
  void fsyncFailsButPageCacheKeepsData_restarted_tailIsRewritten() throws IOException {
    FaultyFiles files = bootstrapped();
    SegmentedLog log = open(files).log();
    files.ignoreSubsequentSyncs();
    append(log, write(hardState(3, 1), FIRST_TEN));

    FaultyFiles restarted = files.afterKill();
    assertThat(allEntries(open(restarted))).isEqualTo(FIRST_TEN);

    for (int seed = 0; seed < ATTEMPTS; seed++) {
      assertThat(allEntries(open(restarted.afterPowerLoss(new Random(seed))))).isEqualTo(FIRST_TEN);
    }
  }

  @Test // 5, 6, 7
  void segmentRoll_crashAtEachStep_keepsAcknowledgedEntries() throws IOException {
    long steps = countStepsForFourBatches();
    assertThat(steps).isGreaterThan(12);
    for (long step = 1; step <= steps; step++) {
      for (int seed = 0; seed < ATTEMPTS; seed++) {
        NearlyFullLog full = NearlyFullLog.create();
        full.files.crashAtStep(step);
        int acknowledged = 7;
        try {
          for (int i = 0; i < 4; i++) {
            append(full.log, write(entries(3, 9 + i, 1, 900)));
            acknowledged++;
          }
        } catch (IOException _) {
          assertThat(full.files.hasCrashed()).isTrue();
        }
        FaultyFiles left = full.files.afterPowerLoss(new Random(seed));
        assertThat(allEntries(open(left)))
            .as("step %d", step)
            .hasSizeBetween(acknowledged, acknowledged + 1);
      }
    }
  }

  @Test // 7, 16
  void rollInterrupted_restarted_stampedSpareIsDeleted() throws IOException {
    NearlyFullLog full = NearlyFullLog.create();
    failOn(full.files, Operation.RENAME);
    assertThatThrownBy(() -> append(full.log, write(entries(3, 9, 1, 900))))
        .hasMessageContaining("RENAME fails");
    FaultyFiles begun = full.files.afterKill();
    assertThat(begun.list()).anyMatch(name -> name.startsWith("spare"));

    open(begun);

    assertThat(begun.list()).noneMatch(name -> name.startsWith("spare"));
  }

  @Test // 8
  void markerWritten_crashWhileSegmentsAreDropped_losesNothingAfterTheMarker() throws IOException {
    for (long step = 1; step <= 6; step++) {
      for (int seed = 0; seed < ATTEMPTS; seed++) {
        FaultyFiles files = bootstrapped();
        SegmentedLog log = open(files).log();
        for (int i = 0; i < 30; i++) {
          append(log, write(hardState(3, 1), entries(3, 2 + i, 1, 900)));
        }
        append(log, mark(3, 25));
        files.crashAtStep(step);
        log.dropPrefix(25);
        assertThatThrownBy(() -> append(log, write(entries(3, 32, 1, 10))))
            .hasRootCauseInstanceOf(FaultyFiles.CrashedException.class);

        OpenedLog again = open(files.afterPowerLoss(new Random(seed)), 25);

        assertThat(again.recoveredLog().snapshot().orElseThrow().id())
            .isEqualTo(new EntryId(3, 25));
        assertThat(again.recoveredLog().firstIndex()).isLessThanOrEqualTo(26);
        assertThat(again.recoveredLog().lastIndex()).isEqualTo(31);
      }
    }
  }

  @Test // raft-W8
  void segmentRemovalFails_nextAppendReportsIt_andLaterSegmentsRemain() throws IOException {
    FaultyFiles files = bootstrapped();
    SegmentedLog log = open(files).log();
    for (int i = 0; i < 30; i++) {
      append(log, write(hardState(3, 1), entries(3, 2 + i, 1, 900)));
    }
    append(log, mark(3, 25));
    List<Long> segments = LogRecovery.segmentNumbers(files);
    files.setHook((_, name) -> {
      if (name.equals(LogFileNames.segment(2))) {
        throw new IOException("EIO");
      }
    });

    log.dropPrefix(25);

    assertThatThrownBy(() -> append(log, write(entries(3, 32, 1, 10)))).hasRootCauseMessage("EIO");
    assertThatThrownBy(() -> append(log, write(entries(3, 32, 1, 10))))
        .hasMessageContaining("unusable after an earlier failure");
    assertThat(LogRecovery.segmentNumbers(files)).isEqualTo(segments.subList(1, segments.size()));
    assertThat(open(files.afterKill(), 25).recoveredLog().lastIndex()).isEqualTo(31);
  }

  @Test // 10
  void twoSnapshotsInOneAppend_recovered_secondWins() throws IOException {
    FaultyFiles files = bootstrapped();
    SegmentedLog log = open(files).log();
    append(log, write(hardState(3, 1), FIRST_TEN));
    append(log, install(5, 20), install(6, 40), write(entries(6, 41, 2, 30)));

    OpenedLog again = open(files.afterKill(), 40);

    assertThat(again.recoveredLog().previous()).isEqualTo(new EntryId(6, 40));
    assertThat(allEntries(again)).isEqualTo(entries(6, 41, 2, 30));
  }

  @Test // 17, raft-W8
  void fsyncFailsOnce_nextWouldSucceed_logStaysPoisoned() throws IOException {
    FaultyFiles files = bootstrapped();
    SegmentedLog log = open(files).log();
    int[] syncs = {0};
    files.setHook((operation, _) -> {
      if (operation == Operation.FORCE && syncs[0]++ == 0) {
        throw new IOException("EIO");
      }
    });

    assertThatThrownBy(() -> append(log, write(hardState(3, 1), FIRST_TEN)))
        .hasMessageContaining("EIO");
    assertThatThrownBy(() -> append(log, write(hardState(3, 1), FIRST_TEN)))
        .hasMessageContaining("unusable after an earlier failure");
    assertThatThrownBy(() -> log.dropPrefix(1))
        .hasMessageContaining("unusable after an earlier failure");
    log.close();

    assertThat(syncs[0]).isEqualTo(1);
  }

  @Test // 19
  void singleByteShortWrites_logIsUnaffected() throws IOException {
    FaultyFiles files = bootstrapped();
    files.limitWriteSize(1);
    try (SegmentedLog log = open(files).log()) {
      for (int i = 0; i < 12; i++) {
        append(log, write(hardState(3, 1), entries(3, 2 + i, 1, 900)));
      }
    }

    assertThat(allEntries(open(files))).isEqualTo(entries(3, 2, 12, 900));
  }

  @Test // 20
  void noSpace_duringSegmentRoll_poisonsAndLosesNothing() throws IOException {
    Map<Operation, Integer> failures = new EnumMap<>(Operation.class);
    long steps = countStepsForFourBatches();
    for (int failing = 0; failing < steps; failing++) {
      NearlyFullLog full = NearlyFullLog.create();
      FaultyFiles files = full.files;
      int[] left = {failing};
      files.setHook((operation, _) -> {
        if (operation != Operation.READ && left[0]-- == 0) {
          failures.merge(operation, 1, Integer::sum);
          throw new IOException("ENOSPC");
        }
      });
      assertThatThrownBy(
              () -> {
                full.appendFourBatches();
                append(full.log, write(entries(3, 13, 1, 10))); // surfaces a failed preallocation
              })
          .as("operation %d", failing)
          .isInstanceOf(IOException.class);
      assertThatThrownBy(() -> append(full.log, write(hardState(9, 1))))
          .hasMessageContaining("unusable after an earlier failure");

      assertThat(allEntries(open(files.afterKill()))).hasSizeBetween(7, 11);
    }
    assertThat(failures.keySet())
        .contains(Operation.CREATE, Operation.WRITE, Operation.FORCE, Operation.RENAME);
  }

  @Test // 20, raft-W11
  void diskAlmostFull_segmentFills_essentialWritesUseReserve() throws IOException {
    NearlyFullLog full = NearlyFullLog.create();
    FaultyFiles files = full.files;
    SegmentedLog log = full.log;
    files.usableBytes = 0;

    for (int i = 0; i < 10; i++) {
      append(log, write(entries(3, 9 + i, 1, 900)));
    }

    assertThat(files.list()).doesNotContain(LogFileNames.BALLAST);
    files.usableBytes = Long.MAX_VALUE;
    for (int i = 0; i < 10; i++) {
      append(log, write(entries(3, 19 + i, 1, 900)));
    }
    assertThat(files.list()).contains(LogFileNames.BALLAST);
    assertThat(allEntries(open(files.afterKill()))).hasSize(27);
  }

  @Test // 21
  void unreadableDisk_opened_failsWithoutChangingIt() throws IOException {
    FaultyFiles files = NearlyFullLog.create().files.afterKill();
    List<String> names =
        files.list().stream().filter(name -> !name.endsWith(LogFileNames.TEMP_SUFFIX)).toList();
    failOn(files, Operation.READ);

    assertThatThrownBy(() -> open(files)).hasMessageContaining("READ fails");

    files.setHook((_, _) -> {});
    assertThat(files.list()).isEqualTo(names);
    assertThat(allEntries(open(files))).hasSize(7);
  }

  @Test // 21
  void unreadableDisk_read_failsAndTheLogContinues() throws IOException {
    NearlyFullLog full = NearlyFullLog.create();
    FaultyFiles files = full.files;
    SegmentedLog log = full.log;
    failOn(files, Operation.READ);
    assertThatThrownBy(() -> log.read(2, 5, 1000)).hasMessageContaining("READ fails");

    files.setHook((_, _) -> {});
    append(log, write(entries(3, 9, 1, 10)));

    assertThat(log.read(2, 10, Long.MAX_VALUE)).hasSize(8);
  }

  @Test // 22, raft-W12
  void logThread_interrupted_poisonsLog(@TempDir Path directory) throws IOException {
    DirectoryFiles files = DirectoryFiles.openDirectory(directory);
    SegmentedLog.create(files, IDENTITY, OPTIONS, BOOTSTRAP_MARKER);
    SegmentedLog log = open(files).log();
    append(log, write(hardState(3, 1), FIRST_TEN));

    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> append(log, write(entries(3, 12, 1, 10))))
        .isInstanceOf(ClosedByInterruptException.class);
    assertThat(Thread.interrupted()).isTrue();

    assertThatThrownBy(() -> append(log, write(entries(3, 12, 1, 10))))
        .hasMessageContaining("unusable after an earlier failure");
    log.close();
    OpenedLog again = open(files);
    assertThat(allEntries(again)).startsWith(FIRST_TEN.toArray(new Entry[0]));
    again.log().close();
  }

  @Test // 24
  void wrongMemberClusterOrStoreId_opened_isRejected() throws IOException {
    FaultyFiles files = bootstrapped();
    List<LogIdentity> others =
        List.of(
            new LogIdentity(17, IDENTITY.memberId(), IDENTITY.logId()),
            new LogIdentity(IDENTITY.clusterId(), LogFixture.MEMBER_9, IDENTITY.logId()),
            new LogIdentity(IDENTITY.clusterId(), IDENTITY.memberId(), new java.util.UUID(17, 18)));

    for (LogIdentity other : others) {
      assertRejected(
          () -> SegmentedLog.open(files, other, OPTIONS, () -> 1), Reason.IDENTITY_MISMATCH);
    }
  }

  @Test // 25
  void newerFormat_opened_isRejectedWithBothVersions() throws IOException {
    FaultyFiles files = bootstrapped();
    files.contents(LogFileNames.segment(1))[11] = 3;

    assertThatThrownBy(() -> open(files))
        .hasMessageContaining("format 3")
        .hasMessageContaining("reads format 2");
  }

  @Test
  void olderFormat_opened_isNotTakenForCorruption() throws IOException {
    FaultyFiles files = bootstrapped();
    ByteBuffer header = ByteBuffer.wrap(files.contents(LogFileNames.segment(1)));
    header.putInt(8, 1).putInt(96, Checksum.compute(header.slice(0, 96)));

    assertRejected(() -> open(files), Reason.UNSUPPORTED_FORMAT);
  }

  @Test // 26
  void logAndStore_withGap_areRejected() throws IOException {
    assertRejected(() -> open(new FaultyFiles(), 17), Reason.MISSING);
    assertRejected(() -> open(bootstrapped(), 17), Reason.GAP);

    FaultyFiles dropped = bootstrapped();
    SegmentedLog log = open(dropped).log();
    for (int i = 0; i < 30; i++) {
      append(log, write(hardState(3, 1), entries(3, 2 + i, 1, 900)));
    }
    append(log, mark(3, 25));
    log.dropPrefix(25);
    assertRejected(() -> open(dropped.afterKill(), 0), Reason.GAP);
  }

  @Test
  void existingLog_createdAgain_isRejected() throws IOException {
    FaultyFiles files = bootstrapped();

    assertRejected(
        () -> {
          SegmentedLog.create(files, IDENTITY, OPTIONS, BOOTSTRAP_MARKER);
          return open(files);
        },
        Reason.ALREADY_EXISTS);
  }

  @Test // 28
  void hundredRestarts_withoutTraffic_changeNothingButTheEpoch() throws IOException {
    FaultyFiles files = bootstrapped();
    SegmentedLog log = open(files).log();
    append(log, write(hardState(3, 5), FIRST_TEN));
    files = files.afterKill();
    open(files);
    RecoveredLog first = open(files.afterKill()).recoveredLog();
    files = files.afterKill();
    List<String> names = files.list();
    byte[] segment = files.contents(LogFileNames.segment(1)).clone();

    for (int i = 1; i <= 100; i++) {
      files = i % 2 == 0 ? files.afterKill() : files.afterPowerLoss(new Random(i));
      RecoveredLog reported = open(files).recoveredLog();
      assertThat(reported.hardState()).isEqualTo(first.hardState());
      assertThat(reported.last()).isEqualTo(first.last());
      assertThat(reported.bootEpoch()).isEqualTo(first.bootEpoch() + i);
    }

    assertThat(files.list()).isEqualTo(names);
    assertThat(files.contents(LogFileNames.segment(1))).isEqualTo(segment);
  }

  @Test // 28
  void hundredCleanRestarts_withoutTraffic_doNotGrowTheLog() throws IOException {
    FaultyFiles files = bootstrapped();
    open(files).log().close();
    byte[] segment = files.contents(LogFileNames.segment(1)).clone();

    for (int i = 0; i < 100; i++) {
      open(files).log().close();
    }

    assertThat(files.contents(LogFileNames.segment(1))).isEqualTo(segment);
    assertThat(LogRecovery.segmentNumbers(files)).hasSize(1);
  }

  /// An open log with entries 2 to 8 whose only segment cannot fit another 900-byte batch.
  private record NearlyFullLog(FaultyFiles files, SegmentedLog log) {
    static NearlyFullLog create() throws IOException {
      FaultyFiles files = bootstrapped();
      SegmentedLog log = open(files).log();
      for (int i = 0; i < 7; i++) {
        append(log, write(hardState(3, 1), entries(3, 2 + i, 1, 900)));
      }
      assertThat(LogRecovery.segmentNumbers(files)).hasSize(1);
      return new NearlyFullLog(files, log);
    }

    /// Appends four batches. The first rolls the segment and the last triggers preallocation.
    void appendFourBatches() throws IOException {
      for (int i = 0; i < 4; i++) {
        append(log, write(entries(3, 9 + i, 1, 900)));
      }
    }
  }

  private static long countStepsForFourBatches() throws IOException {
    NearlyFullLog full = NearlyFullLog.create();
    long before = full.files.steps();
    full.appendFourBatches();
    assertThat(LogRecovery.segmentNumbers(full.files)).hasSize(2);
    return full.files.steps() - before;
  }

  private static Persist install(long term, long index) {
    return new Persist(
        1, Optional.of(hardState(term, index)), List.of(), mark(term, index).snapshot());
  }

  private static void failOn(FaultyFiles files, Operation failing) {
    files.setHook((operation, _) -> {
      if (operation == failing) {
        throw new IOException(failing + " fails");
      }
    });
  }

  /// An open attempt that is expected to fail.
  private interface OpenAttempt {
    OpenedLog run() throws IOException;
  }

  private static void assertRejected(OpenAttempt openAttempt, Reason reason) {
    assertThatThrownBy(openAttempt::run)
        .isInstanceOfSatisfying(
            UnusableLogException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }
}
