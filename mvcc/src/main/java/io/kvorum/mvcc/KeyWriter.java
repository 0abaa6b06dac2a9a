package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.LatestRecordLookup.LatestRecord;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.KeyCounter;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.RecordEncoder;
import io.kvorum.mvcc.rocks.RecordEncoder.Generation;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.WritableView;
import org.jspecify.annotations.Nullable;

/// Applies single-key puts and deletes, updating all affected rows and counters (spec/mvcc.md §4).
/// Confined to the `apply` thread.
final class KeyWriter {
  private final WritableView rows;
  private final KeyCounter blocks;
  private final LatestRecordLookup latest;
  private final RecordHasher hasher;
  private final StoreCounters counters;
  private final HistoryTable history;
  private int restoredEvents; // the number of events restored at the compacted revision

  KeyWriter(
      WritableView rows,
      KeyCounter blocks,
      LatestRecordLookup latest,
      RecordHasher hasher,
      StoreCounters counters) {
    this.rows = rows;
    this.blocks = blocks;
    this.latest = latest;
    this.hasher = hasher;
    this.counters = counters;
    this.history = new HistoryTable(rows);
  }

  /// The result of a put.
  ///
  /// @param predecessor the record that `next` links to; if it is live, the put overwrote it
  record PutResult(StoredRecord next, @Nullable StoredRecord predecessor) {}

  /// Puts a key at the given revision.
  PutResult put(byte[] key, ByteString value, long lease, Revision at) {
    LatestRecord before = latest.get(key);
    StoredRecord predecessor = predecessor(before.record());
    StoredRecord next =
        RecordEncoder.at(at.main(), at.sub(), counters.compacted).put(predecessor, value, lease);

    appendHistory(key, next, predecessor);
    setLive(key, next, before);
    return new PutResult(next, predecessor);
  }

  /// Returns the watch event for a put.
  Change toChange(byte[] key, PutResult putResult) {
    ByteString sharedKey = UnsafeByteOperations.unsafeWrap(key);
    return new Change(
        Change.Kind.PUT,
        KeyValue.of(sharedKey, putResult.next()),
        PrevKvResolver.resolve(history, sharedKey, putResult.next(), putResult.predecessor()));
  }

  private void setLive(byte[] key, StoredRecord next, LatestRecord before) {
    StoredRecord live = before.live();
    rows.put(ColumnFamily.LATEST, key, next.bytes());
    if (live == null) {
      if (before.record() != null) {
        rows.remove(ColumnFamily.DELETED, key);
      }
      counters.liveKeys++;
      counters.liveBytes += liveCost(key, next);
      blocks.onKeyCreated(key);
    } else {
      counters.liveBytes += next.valueSize() - live.valueSize();
    }
    moveAttachment(key, live == null ? 0 : live.lease(), next.lease());
    updateLatest(key, next, before.hash());
  }

  /// Returns the key's live record in the applier's view.
  @Nullable StoredRecord getLive(ByteString key) {
    return latest.get(key.toByteArray()).live();
  }

  /// Deletes a live key at the given revision, given its current record.
  Change delete(byte[] key, StoredRecord live, Revision at) {
    ByteString sharedKey = UnsafeByteOperations.unsafeWrap(key);
    long hashBefore = hasher.hash(key, live);
    StoredRecord tombstone = RecordEncoder.at(at.main(), at.sub(), counters.compacted).delete(live);

    appendHistory(key, tombstone, live);
    rows.putTombstone(key, tombstone.bytes());
    counters.lastDeleteRevision = at.main();
    onKeyRemoved(key, live);
    updateLatest(key, tombstone, hashBefore);
    return new Change(
        Change.Kind.DELETE,
        KeyValue.deleted(sharedKey, at.main()),
        PrevKvResolver.resolve(history, sharedKey, tombstone, live));
  }

  /// Updates the counters and lease attachment after a key is removed from the `latest` column
  /// family.
  private void onKeyRemoved(byte[] key, StoredRecord live) {
    counters.liveKeys--;
    counters.liveBytes -= liveCost(key, live);
    blocks.onKeyRemoved(key);
    moveAttachment(key, live.lease(), 0);
  }

  /// Restores a key-value as it existed in the source store at the compacted revision (spec/mvcc.md
  /// §11.6).
  void restore(KeyValue kv) {
    byte[] key = kv.key().toByteArray();
    long main = kv.modRevision();
    int sub = main == counters.compacted ? restoredEvents++ : 0;
    Generation generation =
        new Generation(kv.createRevision(), kv.createRevision() == main ? sub : 0, kv.version());
    StoredRecord next =
        RecordEncoder.at(main, sub, counters.compacted).restore(generation, kv.value(), kv.lease());
    if (main == counters.compacted) {
      appendCompacted(key, next);
    }
    setLive(key, next, latest.get(key));
  }

  /// Restores a delete that the source store performed at `revision`, at or below the compacted
  /// revision. Older versions of the key may already have been restored.
  void restoreDelete(ByteString userKey, long revision) {
    byte[] key = userKey.toByteArray();
    LatestRecord before = latest.get(key);
    StoredRecord live = before.live();
    if (live != null) {
      rows.remove(ColumnFamily.LATEST, key);
      onKeyRemoved(key, live);
      counters.liveHashSum -= before.hash();
      latest.invalidate(key);
    }
    if (revision == counters.compacted) {
      StoredRecord tombstone =
          RecordEncoder.at(revision, restoredEvents++, counters.compacted).delete(null);
      appendCompacted(key, tombstone);
      rows.put(ColumnFamily.DELETED, key, tombstone.bytes());
      counters.lastDeleteRevision = revision;
      updateLatest(key, tombstone, 0);
    }
  }

  /// Appends an event at the compacted revision. It does not count toward the history size.
  private void appendCompacted(byte[] key, StoredRecord next) {
    appendHistory(key, next, null);
    counters.compactedHistoryBytes = counters.cumulativeHistoryBytes;
  }

  /// Removes a key's tombstone if it is below the compacted revision. Rereads the row, because the
  /// key may have been deleted again since the purge was scheduled (spec/mvcc.md §11.4).
  void purge(byte[] key) {
    byte[] row = rows.get(ColumnFamily.DELETED, key);
    if (row != null && StoredRecord.parse(row).modMain() < counters.compacted) {
      rows.remove(ColumnFamily.DELETED, key);
      latest.invalidate(key);
    }
  }

  /// Returns the record that the new one links to (mvcc-K1). Depends only on the logical compacted
  /// revision, so all members write the same bytes regardless of what they have purged.
  private @Nullable StoredRecord predecessor(@Nullable StoredRecord before) {
    if (before == null || before.isLive() || before.modMain() >= counters.compacted) {
      return before;
    }
    return null;
  }

  private void appendHistory(byte[] key, StoredRecord next, @Nullable StoredRecord old) {
    Invariant.check(
        old == null
            || old.modMain() < next.modMain()
            || (old.modMain() == next.modMain() && old.modSub() < next.modSub()),
        "change %d.%d would overwrite a newer record",
        next.modMain(),
        next.modSub());
    counters.cumulativeHistoryBytes += HistoryEntry.cost(key, next, old);
    rows.put(
        ColumnFamily.HISTORY,
        KeyLayout.historyKey(next.modMain(), next.modSub()),
        HistoryEntry.encode(counters.cumulativeHistoryBytes, key, next, old));
  }

  private static long liveCost(byte[] key, StoredRecord live) {
    return HistoryEntry.cost(key, live, null);
  }

  private void moveAttachment(byte[] key, long from, long to) {
    if (from == to) {
      return;
    }
    if (from != 0) {
      LeaseTable.detach(rows, from, key);
    }
    if (to != 0) {
      LeaseTable.attach(rows, to, key);
    }
  }

  private void updateLatest(byte[] key, StoredRecord next, long hashBefore) {
    long hashAfter = hasher.hash(key, next);
    counters.liveHashSum += hashAfter - hashBefore;
    latest.update(key, next, hashAfter);
  }
}
