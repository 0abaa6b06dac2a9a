package io.kvorum.mvcc;

import static io.kvorum.mvcc.MaintenanceThread.MAX_BATCH_BYTES;
import static io.kvorum.mvcc.MaintenanceThread.MAX_BATCH_ROWS;

import io.kvorum.mvcc.PurgeQueue.Task;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateBatch;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueRef;
import io.kvorum.mvcc.rocks.ValueTable;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/// Removes the previous values from the oldest retained events, so that their space can be
/// reclaimed. Runs on the [MaintenanceThread].
record PrevValueStripper(MaintenanceThread thread) {
  /// The size up to which the events at the retained revision keep their previous values.
  private static final long MAX_PREV_VALUE_BYTES = 1L << 20;

  /// Returns whether the previous values in the events at the retained revision exceed the size
  /// limit. These events are retained for watchers that start at that revision.
  boolean hasLargePrevValues(StateRecord state) {
    List<HistoryEntry> first = readEvents(state.retention().revision(), 0, 1);
    return !first.isEmpty()
        && state.retention().cumulativeHistoryBytes() - first.getFirst().cumulativeSize()
            > MAX_PREV_VALUE_BYTES;
  }

  /// Strips the old records that match `filter` from the events at the retained `revision`,
  /// starting at sub revision `subRevision`, then runs `next`.
  void strip(
      long revision,
      int subRevision,
      Predicate<StoredRecord> filter,
      CompletableFuture<Void> future,
      Runnable next) {
    List<HistoryEntry> events = readEvents(revision, subRevision, MAX_BATCH_ROWS);
    if (events.isEmpty()) {
      next.run();
      return;
    }
    Task task = new Task(view -> events.forEach(event -> stripPrevValue(event, filter, view.rows)));
    thread.runAfterApplying(
        task, future, () -> strip(revision, subRevision + events.size(), filter, future, next));
  }

  private static void stripPrevValue(
      HistoryEntry event, Predicate<StoredRecord> filter, StateBatch rows) {
    StoredRecord oldRecord = event.oldRecord();
    if (oldRecord == null || !filter.test(oldRecord)) {
      return;
    }
    byte[] key = KeyLayout.historyKey(event.mainRevision(), event.subRevision());
    rows.put(ColumnFamily.HISTORY, key, event.encodeWithoutOldRecord());
    ValueRef ref = oldRecord.valueRef();
    // A value that was written in the same revision still belongs to an earlier event.
    if (ref != null && oldRecord.modRevision() < event.mainRevision()) {
      ValueTable.remove(rows, ref);
    }
  }

  private List<HistoryEntry> readEvents(long revision, int subRevision, int limit) {
    List<HistoryEntry> events = new ArrayList<>();
    long bytes = 0;
    PinnedState pinnedState = thread.pinLatest();
    try (RowCursor rows =
        pinnedState
            .view()
            .scan(
                ColumnFamily.HISTORY,
                KeyLayout.historyKey(revision, subRevision),
                KeyLayout.historyKey(revision + 1, 0))) {
      while (events.size() < limit && bytes < MAX_BATCH_BYTES && rows.isValid()) {
        HistoryEntry event = HistoryEntry.parse(rows.key(), rows.value());
        events.add(event);
        bytes += event.loadedBytes();
        rows.next();
      }
    } finally {
      pinnedState.release();
    }
    return events;
  }
}
