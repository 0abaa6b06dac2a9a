package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.replica.proto.peer.HealthReport.UndoWindow.Limit;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The store has one change per minute in revisions 2 to 101, each of which replaces 1,000 bytes,
/// and is compacted at the last one.
class UndoWindowTrimmerTest {
  private static final long VERSION_BYTES = 1_000;
  private static final long RESERVE_BYTES = 100_000;
  private static final Duration DAY = Duration.ofDays(1);

  private MvccStore store;
  private DiskSpace disk = new DiskSpace(10 * RESERVE_BYTES, RESERVE_BYTES, false);
  private long backupBytes;
  private Duration clockError = Duration.ZERO;
  private Duration now = Duration.ofMinutes(101);

  @BeforeEach
  void fill(@TempDir Path directory) {
    store = MvccStore.open(directory, StoreOptions.defaults().withUndoWindow());
    ApplyBatch batch = store.newBatch();
    for (int revision = 2; revision <= 101; revision++) {
      long timeMillis = Duration.ofMinutes(revision).toMillis();
      WriteTxn txn =
          batch.beginWrite(new RevisionMetadata(timeMillis, "", RevisionMetadata.Cause.REQUEST));
      txn.put(
          ByteString.copyFromUtf8("k"), ByteString.copyFrom(new byte[(int) VERSION_BYTES - 49]), 0);
      txn.end();
    }
    var _ = batch.compact(101);
    batch.commit(1, 1);
  }

  @AfterEach
  void close() {
    store.close();
  }

  private UndoWindowTrimmer trimmer(Duration duration, long maxBytes) {
    return new UndoWindowTrimmer(
        store,
        new UndoWindowTrimmer.Limits(duration, maxBytes, 20 * VERSION_BYTES, _ -> backupBytes),
        () -> disk,
        () -> Instant.EPOCH.plus(now).plus(clockError),
        Runnable::run,
        now.toNanos());
  }

  /// Returns the start of the window after some time.
  private long startAfter(Duration time, UndoWindowTrimmer trimmer) {
    now = now.plus(time);
    trimmer.tick(now.toNanos());
    store.newBatch().commit(1, 1);
    trimmer.tick(now.toNanos());
    return trimmer.report().getOldestRevision();
  }

  @Test
  void duration_passes_keepsTheRevisionThatWasCurrentThen() {
    UndoWindowTrimmer trimmer = trimmer(Duration.ofMinutes(30), Long.MAX_VALUE);

    assertThat(startAfter(Duration.ofSeconds(10), trimmer)).isEqualTo(71);
    assertThat(trimmer.report().getAgeMillis())
        .isEqualTo(Duration.ofMinutes(29).plusSeconds(10).toMillis());
    assertThat(startAfter(Duration.ofMinutes(5), trimmer)).isEqualTo(76);
    assertThat(startAfter(DAY, trimmer)).isEqualTo(101);
  }

  @Test
  void laterWritesFromASlowClock_trimmed_doNotExpireTheEarlierOnes() {
    UndoWindowTrimmer trimmer = trimmer(Duration.ofMinutes(30), Long.MAX_VALUE);
    assertThat(startAfter(Duration.ZERO, trimmer)).isEqualTo(71);
    ApplyBatch batch = store.newBatch();
    for (int i = 0; i < 200; i++) {
      WriteTxn txn = batch.beginWrite(new RevisionMetadata(1, "", RevisionMetadata.Cause.REQUEST));
      txn.put(ByteString.copyFromUtf8("slow"), ByteString.EMPTY, 0);
      txn.end();
    }
    batch.commit(1, 1);

    assertThat(startAfter(Duration.ofMinutes(5), trimmer)).isEqualTo(76);
  }

  @Test
  void sizeLimit_exceeded_cutsSlightlyBelowIt() {
    UndoWindowTrimmer trimmer = trimmer(DAY, 32 * VERSION_BYTES);

    assertThat(startAfter(Duration.ZERO, trimmer)).isEqualTo(71);
    assertThat(trimmer.report().getLimit()).isEqualTo(Limit.SIZE);
  }

  @Test
  void heldRevision_beyondTheLimits_isKeptForAWhileAndUpToABound() {
    UndoWindowTrimmer trimmer = trimmer(DAY, 0);
    store.undoWindow().hold(5);

    assertThat(startAfter(Duration.ZERO, trimmer)).isEqualTo(81);
    assertThat(startAfter(Duration.ofMinutes(1), trimmer)).isEqualTo(81);
    assertThat(startAfter(Duration.ofMinutes(1), trimmer)).isEqualTo(101);
  }

  @Test
  void disk_fills_losesTheWindowFirstEvenIfItIsHeld() {
    UndoWindowTrimmer trimmer = trimmer(DAY, Long.MAX_VALUE);
    store.undoWindow().hold(5);
    assertThat(startAfter(Duration.ZERO, trimmer)).isEqualTo(1);

    disk = new DiskSpace(RESERVE_BYTES * 3 / 2 - 10 * VERSION_BYTES, RESERVE_BYTES, false);
    assertThat(startAfter(Duration.ofSeconds(1), trimmer)).isEqualTo(60);

    disk = new DiskSpace(RESERVE_BYTES - 1, RESERVE_BYTES, true);
    assertThat(startAfter(Duration.ofSeconds(1), trimmer)).isEqualTo(101);
    assertThat(trimmer.report().getLimit()).isEqualTo(Limit.DISK);
  }

  @Test
  void backup_needsTheSpace_getsItFromTheWindow() {
    backupBytes = disk.freeBytes();

    assertThat(startAfter(Duration.ZERO, trimmer(DAY, Long.MAX_VALUE))).isEqualTo(101);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clock_jumpsForward_expiresNothingEarly(boolean isRunning) {
    UndoWindowTrimmer trimmer = trimmer(DAY, Long.MAX_VALUE);
    if (isRunning) {
      assertThat(startAfter(Duration.ZERO, trimmer)).isEqualTo(1);
    }

    clockError = DAY.multipliedBy(365);
    ApplyBatch batch = store.newBatch();
    WriteTxn txn =
        batch.beginWrite(
            new RevisionMetadata(
                now.plus(clockError).toMillis(), "", RevisionMetadata.Cause.REQUEST));
    txn.put(ByteString.copyFromUtf8("fast"), ByteString.EMPTY, 0);
    txn.end();
    batch.commit(1, 1);

    assertThat(startAfter(Duration.ofHours(1), trimmer)).isEqualTo(1);
    assertThat(startAfter(DAY, trimmer)).isEqualTo(101);
  }
}
