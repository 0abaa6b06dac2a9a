package io.kvorum.mvcc.checkpoint;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.CheckpointFacts;
import io.kvorum.mvcc.KeyOrder;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.rocks.AuthTable;
import io.kvorum.mvcc.rocks.CheckpointView;
import io.kvorum.mvcc.rocks.Family;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryGap;
import io.kvorum.mvcc.rocks.HistoryScan;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StorageFailure;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A reader for a store checkpoint ([io.kvorum.mvcc.MvccStore#checkpoint]).
///
/// Unbounded data is streamed to a [Receiver]. Not thread-safe.
public final class StoreCheckpoint implements AutoCloseable {
  private static final int SORT_BYTES = 8 << 20;
  private static final byte[] FIRST = {};

  private final CheckpointView view;
  private final CheckpointFacts facts;
  private final Path temporary;
  private @Nullable VersionSort kept; // lazily built from the compacted versions

  private StoreCheckpoint(CheckpointView view, Path temporary) {
    this.temporary = temporary;
    this.view = view;
    this.facts = CheckpointFacts.of(view);
  }

  /// A consumer that can throw [IOException].
  @FunctionalInterface
  public interface Receiver<T> {
    void take(T next) throws IOException;
  }

  /// A version of a key.
  ///
  /// @param pair the key-value; for a delete, only the key and revision are set
  public record Version(Revision revision, Change.Kind kind, KeyValue pair) {
    static Version of(byte[] key, StoredRecord record) {
      Revision revision = new Revision(record.modMain(), record.modSub());
      return record.isLive()
          ? new Version(revision, Change.Kind.PUT, KeyValue.of(key, record))
          : new Version(
              revision,
              Change.Kind.DELETE,
              KeyValue.deleted(UnsafeByteOperations.unsafeWrap(key), record.modMain()));
    }
  }

  /// Opens the checkpoint in `directory`. Throws [io.kvorum.mvcc.rocks.StoreUnusable] or
  /// [StorageFailure] on failure.
  ///
  /// @param temporary a scratch directory for RocksDB and the external sort
  public static StoreCheckpoint open(Path directory, Path temporary) {
    CheckpointView view = CheckpointView.open(directory, temporary);
    try {
      return new StoreCheckpoint(view, temporary);
    } catch (RuntimeException e) {
      view.close();
      throw e;
    }
  }

  public CheckpointFacts facts() {
    return facts;
  }

  /// Returns the user and role records.
  public NavigableMap<ByteString, ByteString> auth() {
    NavigableMap<ByteString, ByteString> records = new TreeMap<>(KeyOrder.KEY_ORDER);
    try (RowCursor rows = AuthTable.all(view)) {
      for (; rows.isValid(); rows.next()) {
        records.put(
            UnsafeByteOperations.unsafeWrap(rows.key()),
            UnsafeByteOperations.unsafeWrap(rows.value()));
      }
    }
    return records;
  }

  /// Streams all leases, ordered by unsigned ID.
  public void leases(Receiver<LeaseRecord> receiver) throws IOException {
    try (RowCursor rows = LeaseTable.rows(view)) {
      for (; rows.isValid(); rows.next()) {
        LeaseTable.Row row = LeaseTable.current(rows);
        receiver.take(
            new LeaseRecord(row.id(), row.ttlSeconds(), row.remainingMillis(), row.generation()));
      }
    }
  }

  /// Streams all readable versions in revision order (spec/snapshot-file.md §4): the version of
  /// each key that is live at the compacted revision, the deletes at that revision, and all later
  /// changes.
  ///
  /// The first call sorts the compacted versions, and later calls reuse the result. After a
  /// failure, the checkpoint can only be closed.
  public void versions(Receiver<Version> receiver) throws IOException {
    long compacted = Math.max(0, facts.compacted());
    HistoryTable history = new HistoryTable(view);
    try {
      if (compacted > 0) {
        if (kept == null) {
          kept = new VersionSort(temporary.resolve("versions"), SORT_BYTES);
          addKept(compacted, history, kept);
        }
        kept.forEach(receiver);
      }
      try (HistoryScan changes = history.scan(compacted + 1, facts.head())) {
        for (HistoryEntry next = changes.next(); next != null; next = changes.next()) {
          receiver.take(Version.of(next.key(), next.next()));
        }
      }
    } catch (HistoryGap gap) {
      throw StorageFailure.damaged("%s", String.valueOf(gap.getMessage()));
    }
  }

  /// Adds the versions at or below the compacted revision. Keys unchanged since then are read from
  /// the `latest` column family; for the rest, the version is the previous record in the first
  /// later history entry.
  private void addKept(long compacted, HistoryTable history, VersionSort sort) throws IOException {
    try (RowCursor rows = view.scan(Family.LATEST, FIRST, null)) {
      for (; rows.isValid(); rows.next()) {
        StoredRecord newest = StoredRecord.parse(rows.value());
        if (newest.modMain() <= compacted) {
          sort.add(rows.key(), newest);
        }
      }
    }
    try (HistoryScan changes = history.scan(compacted, facts.head())) {
      for (HistoryEntry next = changes.next(); next != null; next = changes.next()) {
        StoredRecord old = next.old();
        if (next.main() == compacted) {
          if (!next.next().isLive()) {
            sort.add(next.key(), next.next());
          }
        } else if (old != null && old.isLive() && old.modMain() <= compacted) {
          sort.add(next.key(), old);
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    try (view) {
      if (kept != null) {
        kept.close();
      }
    }
  }
}
