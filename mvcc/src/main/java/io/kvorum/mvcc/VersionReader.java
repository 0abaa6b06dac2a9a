package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryGapException;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.ReverseHistoryIterator;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.SnapshotView;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueTable;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Reads individual versions of keys, deletes included, for one step of a long scan (spec/mvcc.md
/// §5). It reaches back through the [UndoWindow].
///
/// A scan stops when its visitor returns false, or when it has read about [#MAX_ROWS] rows or
/// [#MAX_BYTES] bytes, including the values that the visitor loads. It returns the position at
/// which a later transaction can resume. Valid while its transaction is open. Not thread-safe.
public final class VersionReader {
  private static final int MAX_ROWS = 1024;
  private static final long MAX_BYTES = 4 << 20;

  private final ReadTxn txn;
  private final SnapshotView view;
  private final HistoryTable history;
  private final VersionResolver resolver;
  private long bytesRead;

  VersionReader(ReadTxn txn) {
    this.txn = txn;
    this.view = txn.pinnedState().view();
    this.history = new HistoryTable(view);
    this.resolver = new VersionResolver(history);
  }

  /// Returns the versions of a key, of which there may be none.
  public VersionChain chain(ByteString key) {
    byte[] bytes = key.toByteArray();
    return new VersionChain(this, bytes, txn.runReportingFailures(() -> latestRecord(bytes)));
  }

  private @Nullable StoredRecord latestRecord(byte[] key) {
    byte[] row = view.get(ColumnFamily.LATEST, key);
    if (row == null) {
      row = view.get(ColumnFamily.DELETED, key);
    }
    if (row == null) {
      row = view.get(ColumnFamily.RETIRED, key);
    }
    return row == null ? null : StoredRecord.parse(row);
  }

  /// Visits, in key order, the keys of `range` that were put or deleted after revision `since`, or
  /// all of them if it is 0. Throws [RevisionOutOfRangeException] if that revision is not
  /// available.
  ///
  /// @return the key at which to resume, or empty at the end of the range
  public Optional<ByteString> scanKeys(
      KeyRange range, long since, Predicate<VersionChain> visitor) {
    if (since > 0) {
      txn.checkRetained(since);
    }
    byte[] resumeKey = txn.runReportingFailures(() -> mergeKeys(range, since, visitor));
    return Optional.ofNullable(resumeKey)
        .map(UnsafeByteOperations::unsafeWrap)
        .filter(range::contains);
  }

  /// Each iterator gets a nearby upper bound. Otherwise, after a large delete or its reversal,
  /// every step would skip RocksDB's deletion markers all the way to the end of the range.
  private byte @Nullable [] mergeKeys(KeyRange range, long since, Predicate<VersionChain> visitor) {
    StateView rows = view.withoutCacheFill();
    byte[] from = range.startBytes();
    byte[] end = txn.pinnedState().counts().blockEnd(from);
    if (end == null || !KeyLayout.isBefore(end, range.endBytes())) {
      end = range.endBytes();
    }
    NavigableMap<byte[], byte[]> records = new TreeMap<>(Arrays::compareUnsigned);
    if (since < txn.pinnedState().state().compactedRevision()) {
      end = readRows(rows.scan(ColumnFamily.RETIRED, from, end), end, records);
    }
    end = readRows(rows.scan(ColumnFamily.DELETED, from, end), end, records);
    // A live record replaces a spilled tombstone (mvcc-W3).
    end = readRows(rows.scan(ColumnFamily.LATEST, from, end), end, records);
    for (Map.Entry<byte[], byte[]> row :
        (end == null ? records : records.headMap(end)).entrySet()) {
      byte[] key = row.getKey();
      StoredRecord latest = StoredRecord.parse(row.getValue());
      if (latest.modRevision() > since
          && (!visitor.test(new VersionChain(this, key, latest)) || bytesRead >= MAX_BYTES)) {
        return Arrays.copyOf(key, key.length + 1);
      }
    }
    return end;
  }

  /// Reads a bounded number of rows, closes the cursor, and returns the end of the range that they
  /// cover.
  private static byte @Nullable [] readRows(
      RowCursor cursor, byte @Nullable [] end, Map<byte[], byte[]> records) {
    try (cursor) {
      long bytes = 0;
      for (int count = 0; cursor.isValid(); count++, cursor.next()) {
        byte[] key = cursor.key();
        if (count == MAX_ROWS || bytes >= MAX_BYTES) {
          return key;
        }
        byte[] value = cursor.value();
        records.put(key, value);
        bytes += (long) key.length + value.length;
      }
      return end;
    }
  }

  /// Visits the changes to all keys, newest first, from just before `end` back to `firstRevision`
  /// or the retained revision, whichever is later.
  ///
  /// @param end at most the end of the current revision
  /// @return the `end` at which to resume, or empty if there are no older changes
  public Optional<Revision> scanChanges(
      long firstRevision, Revision end, Predicate<StoredVersion> visitor) {
    return readBackward(() -> {
      try (ReverseHistoryIterator entries =
          view.scanHistoryBackward(oldest(firstRevision), end.main(), end.sub())) {
        int count = 0;
        for (HistoryEntry entry = entries.next(); entry != null; entry = entries.next()) {
          bytesRead += entry.key().length;
          StoredVersion change = new StoredVersion(this, entry.key(), entry.newRecord());
          boolean isPlaceholder = entry.key().length == 0; // spec/mvcc.md §11.6
          if ((!isPlaceholder && !visitor.test(change)) || isExhausted(++count)) {
            return Optional.of(change.position());
          }
        }
        return Optional.empty();
      }
    });
  }

  /// Like [#scanChanges(long, Revision, Predicate)], for one key. Follows the key's chain, so the
  /// cost does not depend on other keys.
  public Optional<Revision> scanChanges(
      ByteString key, long firstRevision, Revision end, Predicate<StoredVersion> visitor) {
    byte[] bytes = key.toByteArray();
    long oldest = oldest(firstRevision);
    if (end.isAtOrBefore(oldest, 0)) {
      return Optional.empty();
    }
    return readBackward(() -> {
      StoredRecord latest = latestRecord(bytes);
      StoredRecord record = latest == null ? null : resolver.lastBefore(bytes, latest, end);
      for (int count = 1; record != null && record.modRevision() >= oldest; count++) {
        bytesRead += bytes.length;
        StoredVersion change = new StoredVersion(this, bytes, record);
        if (!visitor.test(change) || isExhausted(count)) {
          return Optional.of(change.position());
        }
        record = replaced(record);
      }
      return Optional.empty();
    });
  }

  private long oldest(long firstRevision) {
    return Math.max(firstRevision, txn.retainedRevision());
  }

  private boolean isExhausted(int rows) {
    return rows >= MAX_ROWS || bytesRead >= MAX_BYTES;
  }

  /// Runs a backward scan, which simply ends if it meets a concurrent compaction.
  private Optional<Revision> readBackward(Supplier<Optional<Revision>> scan) {
    try {
      return txn.runReportingFailures(scan);
    } catch (HistoryGapException e) {
      if (e.mainRevision() < txn.retainedRevision()) {
        return Optional.empty();
      }
      throw txn.reportDataLoss(e);
    }
  }

  /// Returns the last record at or before `revision`, which can be a tombstone.
  @Nullable StoredRecord resolve(byte[] key, @Nullable StoredRecord latest, long revision) {
    txn.checkRetained(revision);
    return latest == null
        ? null
        : txn.readRetained(
            revision, () -> resolver.lastBefore(key, latest, Revision.endOf(revision)));
  }

  /// Returns the record that precedes a retained one in its chain. Counts toward the step's limit.
  @Nullable StoredRecord previous(StoredRecord record) {
    bytesRead += MAX_BYTES / MAX_ROWS;
    return txn.readRetained(record.modRevision(), () -> replaced(record));
  }

  private @Nullable StoredRecord replaced(StoredRecord record) {
    return history.entry(record.modRevision(), record.modSubRevision()).oldRecord();
  }

  /// A live record has its own metadata, which therefore outlasts its revision.
  Optional<RevisionMetadata> metadata(StoredRecord record) {
    if (record.isLive()) {
      return Optional.ofNullable(txn.runReportingFailures(record::metadata));
    }
    try {
      return txn.metadata(record.modRevision());
    } catch (RevisionOutOfRangeException e) {
      return Optional.empty();
    }
  }

  ByteString loadValue(StoredRecord record) {
    bytesRead += record.valueSize();
    return txn.runReportingFailures(() -> ValueTable.get(txn.pinnedState().view(), record));
  }
}
