package io.kvorum.mvcc.checkpoint;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.CheckpointMetadata;
import io.kvorum.mvcc.KeyOrder;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.mvcc.rocks.AuthTable;
import io.kvorum.mvcc.rocks.CheckpointView;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryGapException;
import io.kvorum.mvcc.rocks.HistoryIterator;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueTable;
import io.kvorum.mvcc.sort.ExternalSorter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A reader for a store checkpoint ([io.kvorum.mvcc.MvccStore#checkpoint]).
///
/// Data of unbounded size is streamed to an [IoConsumer]. Not thread-safe.
public final class CheckpointReader implements AutoCloseable {
  private static final byte[] MIN_KEY = {};

  /// The location of a record in the `latest` column family. Any other is a history entry's
  /// revision.
  private static final byte[] IN_LATEST = {};

  private final CheckpointView view;
  private final CheckpointMetadata metadata;
  private final Path tempDir;
  private final Spill spill;
  private final IoConsumer<Integer> beforeSpill;
  private byte[] zeros = {};
  private @Nullable ExternalSorter
      compactedVersions; // the versions at the compacted revision; built lazily

  private CheckpointReader(
      CheckpointView view, Path tempDir, Spill spill, IoConsumer<Integer> beforeSpill) {
    this.spill = spill;
    this.beforeSpill = beforeSpill;
    this.tempDir = tempDir;
    this.view = view;
    this.metadata = CheckpointMetadata.of(view);
  }

  /// A consumer that can throw [IOException].
  @FunctionalInterface
  public interface IoConsumer<T> {
    void accept(T entry) throws IOException;
  }

  /// A version of a key.
  ///
  /// @param keyValue the key-value; for a delete, only the key and revision are set
  public record Version(Revision revision, Change.Kind kind, StoredKeyValue keyValue) {}

  /// What a [Version] has for its value.
  public enum Values {
    /// The stored value.
    STORED,
    /// As many zeros as the value has bytes, for callers that only need sizes.
    BLANK
  }

  /// What the external sort writes to disk for each version.
  public enum Spill {
    /// The key and the record, which includes a small value. That can be a copy of the store.
    RECORDS,
    /// The key and where its record is. Each pass then has to look up every record.
    KEYS
  }

  /// Opens the checkpoint in `directory`. Throws [io.kvorum.mvcc.rocks.StoreOpenException] or
  /// [StorageException] on failure.
  ///
  /// @param tempDir a scratch directory for RocksDB and the external sort
  /// @param beforeSpill receives the number of bytes that the sort is about to write, and can throw
  ///   to abort it
  public static CheckpointReader open(
      Path directory, Path tempDir, Spill spill, IoConsumer<Integer> beforeSpill) {
    CheckpointView view = CheckpointView.open(directory, tempDir);
    try {
      return new CheckpointReader(view, tempDir, spill, beforeSpill);
    } catch (RuntimeException e) {
      view.close();
      throw e;
    }
  }

  public CheckpointMetadata metadata() {
    return metadata;
  }

  /// Returns the user and role records.
  public NavigableMap<ByteString, ByteString> auth() {
    NavigableMap<ByteString, ByteString> records = new TreeMap<>(KeyOrder.KEY_ORDER);
    try (RowCursor rows = AuthTable.scan(view)) {
      for (; rows.isValid(); rows.next()) {
        records.put(
            UnsafeByteOperations.unsafeWrap(rows.key()),
            UnsafeByteOperations.unsafeWrap(rows.value()));
      }
    }
    return records;
  }

  /// Streams all leases, ordered by unsigned ID.
  public void forEachLease(IoConsumer<LeaseRecord> consumer) throws IOException {
    try (RowCursor rows = LeaseTable.rows(view)) {
      for (; rows.isValid(); rows.next()) {
        LeaseTable.Row row = LeaseTable.decodeRow(rows);
        consumer.accept(
            new LeaseRecord(row.id(), row.ttlSeconds(), row.remainingMillis(), row.generation()));
      }
    }
  }

  /// Streams all readable versions in revision order (spec/snapshot-file.md §4): the version of
  /// each key that is live at the compacted revision, the deletes at that revision, and all later
  /// changes. No two versions have the same revision.
  ///
  /// The first call sorts the compacted versions, and later calls reuse the result. After a
  /// failure, the checkpoint can only be closed.
  public void forEachVersion(Values values, IoConsumer<Version> consumer) throws IOException {
    long compactedRevision = Math.max(0, metadata.compactedRevision());
    HistoryTable history = new HistoryTable(view);
    try {
      if (compactedRevision > 0) {
        if (compactedVersions == null) {
          compactedVersions =
              new ExternalSorter(
                  tempDir.resolve("versions"),
                  ExternalSorter.DEFAULT_BUFFER_BYTES,
                  IncrementalSync::newOutputStream,
                  beforeSpill::accept);
          addCompactedVersions(compactedRevision, history, compactedVersions);
        }
        DistinctRevisions revisions = new DistinctRevisions();
        ExternalSorter.Merge rows = compactedVersions.sorted();
        for (ExternalSorter.Row row = rows.next(); row != null; row = rows.next()) {
          ByteBuffer payload = ByteBuffer.wrap(row.payload());
          byte[] key = new byte[payload.getInt()];
          StoredRecord record = recordOf(key, payload.get(key), history);
          consumer.accept(load(revisions.next(record), key, record, values));
        }
      }
      try (HistoryIterator changes =
          history.scan(compactedRevision + 1, metadata.currentRevision())) {
        for (HistoryEntry entry = changes.next(); entry != null; entry = changes.next()) {
          Revision revision = new Revision(entry.mainRevision(), entry.subRevision());
          consumer.accept(load(revision, entry.key(), entry.newRecord(), values));
        }
      }
    } catch (HistoryGapException e) {
      throw StorageException.corruption("%s", String.valueOf(e.getMessage()));
    }
  }

  /// Assigns strictly increasing revisions to sorted records. A restored store has the sub-revision
  /// 0 in every record from before its first compacted revision (spec/mvcc.md §11.6), so the keys
  /// of one transaction tie. No client can see the order of those changes, and any will do.
  private static final class DistinctRevisions {
    private Revision last = new Revision(0, 0);

    Revision next(StoredRecord record) {
      int lowest = record.modRevision() == last.main() ? last.sub() + 1 : 0;
      last = new Revision(record.modRevision(), Math.max(record.modSubRevision(), lowest));
      return last;
    }
  }

  private Version load(Revision revision, byte[] key, StoredRecord record, Values values) {
    ByteString value =
        values == Values.STORED ? ValueTable.get(view, record) : blank(record.valueSize());
    Change change = Change.of(key, record, value, Optional.empty());
    return new Version(revision, change.kind(), change.keyValue());
  }

  private ByteString blank(int size) {
    if (zeros.length < size) {
      zeros = new byte[size];
    }
    return UnsafeByteOperations.unsafeWrap(zeros, 0, size);
  }

  /// Adds the versions at or below the compacted revision. Keys unchanged since then are read from
  /// the `latest` column family; for the rest, the version is the previous record in the first
  /// later history entry.
  private void addCompactedVersions(
      long compactedRevision, HistoryTable history, ExternalSorter sorter) throws IOException {
    try (RowCursor rows = view.scan(ColumnFamily.LATEST, MIN_KEY, null)) {
      for (; rows.isValid(); rows.next()) {
        StoredRecord latest = StoredRecord.parse(rows.value());
        if (latest.modRevision() <= compactedRevision) {
          add(sorter, rows.key(), latest, IN_LATEST);
        }
      }
    }
    try (HistoryIterator changes = history.scan(compactedRevision, metadata.currentRevision())) {
      for (HistoryEntry entry = changes.next(); entry != null; entry = changes.next()) {
        StoredRecord oldRecord = entry.oldRecord();
        if (entry.mainRevision() == compactedRevision) {
          if (!entry.newRecord().isLive()) {
            add(sorter, entry.key(), entry.newRecord(), locationOf(entry));
          }
        } else if (oldRecord != null
            && oldRecord.isLive()
            && oldRecord.modRevision() <= compactedRevision) {
          add(sorter, entry.key(), oldRecord, locationOf(entry));
        }
      }
    }
  }

  private static byte[] locationOf(HistoryEntry entry) {
    return ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
        .putLong(entry.mainRevision())
        .putInt(entry.subRevision())
        .array();
  }

  /// The payload has the size of the key, the key, and then the record or its location.
  private void add(ExternalSorter sorter, byte[] key, StoredRecord record, byte[] location)
      throws IOException {
    sorter.add(
        KeyLayout.historyKey(record.modRevision(), record.modSubRevision()),
        ByteBuffer.allocate(Integer.BYTES).putInt(key.length).array(),
        key,
        spill == Spill.RECORDS ? record.encoded() : location);
  }

  /// Returns the record that [#addCompactedVersions] has added.
  @SuppressWarnings("ByteBufferBackingArray") // `rest` wraps a whole array
  private StoredRecord recordOf(byte[] key, ByteBuffer rest, HistoryTable history) {
    if (spill == Spill.RECORDS) {
      return StoredRecord.parse(rest.array(), rest.position(), rest.limit());
    }
    if (rest.remaining() == IN_LATEST.length) {
      return StoredRecord.parse(requireNonNull(view.get(ColumnFamily.LATEST, key)));
    }
    HistoryEntry entry = history.entry(rest.getLong(), rest.getInt());
    return entry.mainRevision() == metadata.compactedRevision()
        ? entry.newRecord()
        : requireNonNull(entry.oldRecord());
  }

  @Override
  public void close() throws IOException {
    try (view) {
      if (compactedVersions != null) {
        compactedVersions.close();
      }
    }
  }
}
