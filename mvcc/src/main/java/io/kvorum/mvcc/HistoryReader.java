package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryIterator;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueTable;
import java.util.ArrayList;
import java.util.List;

/// Converts history rows into watch events (spec/mvcc.md §6). Throws
/// [io.kvorum.mvcc.rocks.HistoryGapException] rather than skip a missing row.
final class HistoryReader {
  private final StateView view;
  private final HistoryTable history;
  private final long currentRevision;

  HistoryReader(StateView view, long currentRevision) {
    this.view = view;
    this.history = new HistoryTable(view);
    this.currentRevision = currentRevision;
  }

  /// Reads whole revisions starting at `fromRevision` until a limit is reached, and at least one if
  /// available. Always stops before a revision larger than [HistorySlice#MAX_REVISION_BYTES].
  HistorySlice readSlice(long fromRevision, int maxRows, long maxBytes) {
    List<ChangeSet> changeSets = new ArrayList<>();
    List<Change> currentChanges = new ArrayList<>();
    long currentBytes = 0;
    long revision = fromRevision;
    long rows = 0;
    long bytes = 0;
    try (HistoryIterator iterator = history.scan(fromRevision, currentRevision)) {
      for (HistoryEntry entry = iterator.next(); entry != null; entry = iterator.next()) {
        if (entry.mainRevision() != revision) {
          addChangeSet(changeSets, revision, currentChanges);
          currentChanges = new ArrayList<>();
          currentBytes = 0;
          revision = entry.mainRevision();
          if (!changeSets.isEmpty() && (rows >= maxRows || bytes >= maxBytes)) {
            return new HistorySlice(changeSets, revision);
          }
        }
        long cost = entry.loadedBytes();
        currentBytes += cost;
        if (currentBytes > HistorySlice.MAX_REVISION_BYTES) {
          return new HistorySlice(changeSets, revision);
        }
        currentChanges.add(toChange(view, history, entry));
        rows++;
        bytes += cost;
      }
    }
    addChangeSet(changeSets, revision, currentChanges);
    return new HistorySlice(changeSets, Math.max(fromRevision, currentRevision + 1));
  }

  private static void addChangeSet(
      List<ChangeSet> changeSets, long revision, List<Change> changes) {
    if (!changes.isEmpty()) {
      changeSets.add(new ChangeSet(revision, changes));
    }
  }

  /// Converts an entry to a change, including the previous key-value.
  static Change toChange(StateView view, HistoryTable history, HistoryEntry entry) {
    StoredRecord previous = PrevKvResolver.resolve(history, entry.newRecord(), entry.oldRecord());
    return Change.of(
        entry.key(),
        entry.newRecord(),
        ValueTable.get(view, entry.newRecord()),
        PrevKvResolver.load(view, entry.key(), previous));
  }
}
