package io.kvorum.mvcc;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.mvcc.rocks.CheckpointView;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryGapException;
import io.kvorum.mvcc.rocks.HistoryIterator;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.MetaTable;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueTable;
import java.nio.file.Path;
import java.util.Optional;

/// Finds rows that have been altered although their checksums are valid (mvcc-H6).
///
/// The live keys must add up to the hash in the state record. Everything else that is checked is
/// stored twice, so adding the hash of one copy and subtracting that of the other must yield zero.
/// That takes one scan of each column family, and constant memory.
public final class CheckpointVerifier {
  private static final byte[] MIN_KEY = {};
  private static final int ATTACHMENT_KIND = 16;

  private final StateView view;
  private final StateRecord state;
  private final Runnable throttle;
  private final RecordHasher hasher = new RecordHasher();
  private long liveHashSum;
  private long versionBalance;
  private long attachmentBalance;

  CheckpointVerifier(StateView view, Runnable throttle) {
    this.view = view;
    this.state = MetaTable.state(view);
    this.throttle = throttle;
  }

  /// Verifies the files of the checkpoint in `directory`, and then its rows. Throws
  /// [io.kvorum.mvcc.rocks.StoreOpenException] or [io.kvorum.mvcc.rocks.StorageException] if a file
  /// is unreadable or corrupt.
  ///
  /// @param tempDir a scratch directory for RocksDB
  /// @param throttle called before each file and row; it can wait, or throw to cancel
  /// @return a description of what has been altered, if anything
  public static Optional<String> scrub(Path directory, Path tempDir, Runnable throttle) {
    try (CheckpointView view = CheckpointView.open(directory, tempDir)) {
      view.verifyChecksumsOnDisk(throttle);
      return new CheckpointVerifier(view, throttle).findAlteration();
    }
  }

  Optional<String> findAlteration() {
    scanLiveKeys();
    if (liveHashSum != state.liveHashSum()) {
      return Optional.of("the current keys do not match their hash");
    }
    try {
      scanHistory();
    } catch (HistoryGapException e) {
      return Optional.of("the history has a gap");
    }
    if (versionBalance != 0) {
      return Optional.of("the history contradicts itself or the current keys");
    }
    scanAttachments();
    return attachmentBalance == 0
        ? Optional.empty()
        : Optional.of("the keys attached to leases do not match the current keys");
  }

  private void scanLiveKeys() {
    try (RowCursor rows = view.scan(ColumnFamily.LATEST, MIN_KEY, null)) {
      for (; rows.isValid(); rows.next()) {
        throttle.run();
        byte[] key = rows.key();
        StoredRecord record = StoredRecord.parse(rows.value());
        liveHashSum += onLastCopy(key, record);
        if (record.lease() != 0) {
          attachmentBalance += hashAttachment(record.lease(), key);
        }
      }
    }
  }

  private void scanHistory() {
    long first = Math.max(state.compactedRevision(), 0) + 1;
    try (HistoryIterator entries = new HistoryTable(view).scan(first, state.currentRevision())) {
      for (HistoryEntry entry = entries.next(); entry != null; entry = entries.next()) {
        throttle.run();
        versionBalance += hasher.hash(entry.key(), entry.newRecord());
        StoredRecord replaced = entry.oldRecord();
        if (replaced != null) {
          onLastCopy(entry.key(), replaced);
        }
      }
    }
  }

  /// Accounts for a version that is either current or part of the entry that replaced it, and
  /// returns its hash. Its first copy is in the entry that wrote it, unless that has been
  /// compacted.
  @CanIgnoreReturnValue
  private long onLastCopy(byte[] key, StoredRecord record) {
    var unused = ValueTable.get(view, record); // checks a large value against its reference
    long hash = hasher.hash(key, record);
    if (record.modRevision() > state.compactedRevision()) {
      versionBalance -= hash;
    }
    return hash;
  }

  private void scanAttachments() {
    try (RowCursor rows = LeaseTable.attachmentsFrom(view, 0, MIN_KEY)) {
      for (; rows.isValid(); rows.next()) {
        throttle.run();
        attachmentBalance -=
            hashAttachment(LeaseTable.attachedLease(rows), LeaseTable.attachedKey(rows));
      }
    }
  }

  private long hashAttachment(long lease, byte[] key) {
    return RecordHasher.combine(hasher.hashRow(ATTACHMENT_KIND, key, MIN_KEY), lease);
  }
}
