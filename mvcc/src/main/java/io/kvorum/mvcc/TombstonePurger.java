package io.kvorum.mvcc;

import static io.kvorum.mvcc.MaintenanceThread.MAX_BATCH_BYTES;
import static io.kvorum.mvcc.MaintenanceThread.MAX_BATCH_ROWS;

import io.kvorum.mvcc.PurgeQueue.Task;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StorageEngine;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Finds the tombstones that a compaction has made obsolete, and has the applier delete them.
/// Confined to the [MaintenanceThread].
final class TombstonePurger {
  private static final byte[] MIN_KEY = {};

  private final MaintenanceThread thread;
  private final Runnable flush;
  private long unflushedRows;
  private long purgedRevision;
  private long retiredPurgeRevision; // the retained revision at the last scan of retired tombstones

  TombstonePurger(MaintenanceThread thread, Runnable flush) {
    this.thread = thread;
    this.flush = flush;
  }

  /// Forgets what has been purged, because the database has been replaced.
  void reset() {
    purgedRevision = 0;
    retiredPurgeRevision = 0;
  }

  /// Completes `future` once the tombstones have been purged.
  void purge(StateRecord durableState, CompletableFuture<Void> future) {
    long compactedRevision = durableState.compactedRevision();
    Runnable next =
        () -> {
          purgedRevision = Math.max(purgedRevision, compactedRevision);
          purgeRetiredTombstones(durableState, future);
        };
    if (durableState.lastDeleteRevision() < purgedRevision) {
      next.run();
    } else {
      purgeFrom(ColumnFamily.DELETED, MIN_KEY, compactedRevision, future, next);
    }
  }

  /// Purges the retired tombstones below `start` now, however little the window has moved, and then
  /// runs `next`.
  void purgeRetired(long start, CompletableFuture<Void> future, Runnable next) {
    purgeFrom(ColumnFamily.RETIRED, MIN_KEY, start, future, next);
  }

  /// Scans only after the window has moved by a good part of its length, so that each of its
  /// tombstones is read a few times, however often it moves.
  private void purgeRetiredTombstones(StateRecord durableState, CompletableFuture<Void> future) {
    long start = durableState.retention().revision();
    long length = durableState.compactedRevision() - start;
    if (start <= retiredPurgeRevision
        || (start - retiredPurgeRevision < length / 4 && !durableState.retention().isPurged())) {
      future.complete(null);
      return;
    }
    purgeFrom(
        ColumnFamily.RETIRED,
        MIN_KEY,
        start,
        future,
        () -> {
          retiredPurgeRevision = start;
          future.complete(null);
        });
  }

  /// Submits the tombstones below `revision` to the applier, in batches from the key `from` on, and
  /// runs `done` once they have been purged.
  private void purgeFrom(
      ColumnFamily table,
      byte[] from,
      long revision,
      CompletableFuture<Void> future,
      Runnable done) {
    List<byte[]> purgeableKeys = findPurgeableKeys(table, from, revision);
    if (purgeableKeys.isEmpty()) {
      if (unflushedRows >= StorageEngine.MANY_TOMBSTONES) {
        unflushedRows = 0;
        flush.run(); // a quiet store would keep them in its memtable
      }
      done.run();
      return;
    }
    unflushedRows += purgeableKeys.size();
    Task task = Task.forTombstones(purgeableKeys);
    byte[] next = KeyLayout.successor(purgeableKeys.getLast());
    thread.runAfterApplying(task, future, () -> purgeFrom(table, next, revision, future, done));
  }

  private List<byte[]> findPurgeableKeys(ColumnFamily table, byte[] from, long revision) {
    List<byte[]> purgeableKeys = new ArrayList<>();
    long bytes = 0;
    PinnedState pinnedState = thread.pinLatest();
    try (RowCursor rows = pinnedState.view().scan(table, from, null)) {
      while (purgeableKeys.size() < MAX_BATCH_ROWS && bytes < MAX_BATCH_BYTES && rows.isValid()) {
        if (StoredRecord.parse(rows.value()).modRevision() < revision) {
          purgeableKeys.add(rows.key());
          bytes += purgeableKeys.getLast().length;
        }
        rows.next();
      }
    } finally {
      pinnedState.release();
    }
    return purgeableKeys;
  }
}
