package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryIterator;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.StateView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Converts history rows into watch events (spec/mvcc.md §6). Throws
/// [io.kvorum.mvcc.rocks.HistoryGapException] rather than skip a missing row.
final class HistoryReader {
  private final HistoryTable history;
  private final long currentRevision;

  HistoryReader(StateView view, long currentRevision) {
    this.history = new HistoryTable(view);
    this.currentRevision = currentRevision;
  }

  /// Reads whole revisions starting at `fromRevision` until a limit is reached, and at least one if
  /// available. Always stops before a revision larger than [HistorySlice#MAX_REVISION_BYTES].
  HistorySlice readSlice(long fromRevision, int maxRows, long maxBytes) {
    List<ChangeSet> changeSets = new ArrayList<>();
    List<Change> current = new ArrayList<>();
    long currentBytes = 0;
    long revision = fromRevision;
    long rows = 0;
    long bytes = 0;
    try (HistoryIterator scan = history.scan(fromRevision, currentRevision)) {
      for (HistoryEntry entry = scan.next(); entry != null; entry = scan.next()) {
        if (entry.main() != revision) {
          addChangeSet(changeSets, revision, current);
          current = new ArrayList<>();
          currentBytes = 0;
          revision = entry.main();
          if (!changeSets.isEmpty() && (rows >= maxRows || bytes >= maxBytes)) {
            return new HistorySlice(changeSets, revision);
          }
        }
        long cost = HistoryEntry.cost(entry.key(), entry.newRecord(), entry.oldRecord());
        currentBytes += cost;
        if (currentBytes > HistorySlice.MAX_REVISION_BYTES) {
          return new HistorySlice(changeSets, revision);
        }
        current.add(toChange(history, entry));
        rows++;
        bytes += cost;
      }
    }
    addChangeSet(changeSets, revision, current);
    return new HistorySlice(changeSets, Math.max(fromRevision, currentRevision + 1));
  }

  private static void addChangeSet(
      List<ChangeSet> changeSets, long revision, List<Change> changes) {
    if (!changes.isEmpty()) {
      changeSets.add(new ChangeSet(revision, changes));
    }
  }

  /// Converts an entry to a change, including the previous key-value.
  static Change toChange(HistoryTable history, HistoryEntry entry) {
    ByteString key = UnsafeByteOperations.unsafeWrap(entry.key());
    return toChange(
        entry, key, PrevKvResolver.resolve(history, key, entry.newRecord(), entry.oldRecord()));
  }

  /// Converts an entry to a change, without the previous key-value.
  static Change toChangeWithoutPrevKv(HistoryEntry entry) {
    return toChange(entry, UnsafeByteOperations.unsafeWrap(entry.key()), Optional.empty());
  }

  private static Change toChange(HistoryEntry entry, ByteString key, Optional<KeyValue> previous) {
    return entry.newRecord().isLive()
        ? new Change(Change.Kind.PUT, KeyValue.of(key, entry.newRecord()), previous)
        : new Change(Change.Kind.DELETE, KeyValue.deleted(key, entry.main()), previous);
  }
}
