package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.NewestRecords.Newest;
import io.kvorum.mvcc.rocks.Family;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.KeyCounter;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.RecordEncoder;
import io.kvorum.mvcc.rocks.RecordEncoder.Life;
import io.kvorum.mvcc.rocks.RowChanges;
import io.kvorum.mvcc.rocks.StoredRecord;
import org.jspecify.annotations.Nullable;

/// Applies single-key puts and deletes, updating all affected rows and counters (spec/mvcc.md §4).
/// Confined to the `apply` thread.
final class KeyChanges {
  private final RowChanges rows;
  private final KeyCounter blocks;
  private final NewestRecords newest;
  private final RecordHash hash;
  private final Totals totals;
  private final HistoryTable history;
  private int restoredEvents; // at the compacted revision

  KeyChanges(
      RowChanges rows, KeyCounter blocks, NewestRecords newest, RecordHash hash, Totals totals) {
    this.rows = rows;
    this.blocks = blocks;
    this.newest = newest;
    this.hash = hash;
    this.totals = totals;
    this.history = new HistoryTable(rows);
  }

  /// The result of a put.
  ///
  /// @param predecessor the record that `next` links to; if it is live, the put overwrote it
  record Put(StoredRecord next, @Nullable StoredRecord predecessor) {}

  /// Puts a key at revision `at`.
  Put put(byte[] key, ByteString value, long lease, Revision at) {
    Newest before = newest.of(key);
    StoredRecord predecessor = predecessor(before.record());
    StoredRecord next =
        RecordEncoder.at(at.main(), at.sub(), totals.compacted).put(predecessor, value, lease);

    appendHistory(key, next, predecessor);
    setLive(key, next, before);
    return new Put(next, predecessor);
  }

  /// Returns the watch event for a put.
  Change changeOf(byte[] key, Put put) {
    ByteString sharedKey = UnsafeByteOperations.unsafeWrap(key);
    return new Change(
        Change.Kind.PUT,
        KeyValue.of(sharedKey, put.next()),
        PreviousPair.of(history, sharedKey, put.next(), put.predecessor()));
  }

  private void setLive(byte[] key, StoredRecord next, Newest before) {
    StoredRecord live = before.live();
    rows.put(Family.LATEST, key, next.bytes());
    if (live == null) {
      if (before.record() != null) {
        rows.remove(Family.DELETED, key);
      }
      totals.liveKeys++;
      totals.liveBytes += liveCost(key, next);
      blocks.created(key);
    } else {
      totals.liveBytes += next.valueSize() - live.valueSize();
    }
    moveAttachment(key, live == null ? 0 : live.lease(), next.lease());
    noteNewest(key, next, before.hash());
  }

  /// Returns the key's live record in the applier's view.
  @Nullable StoredRecord live(ByteString key) {
    return newest.of(key.toByteArray()).live();
  }

  /// Deletes a key, whose live record is `live`, at revision `at`.
  Change delete(byte[] key, StoredRecord live, Revision at) {
    ByteString sharedKey = UnsafeByteOperations.unsafeWrap(key);
    long hashBefore = hash.of(key, live);
    StoredRecord tombstone = RecordEncoder.at(at.main(), at.sub(), totals.compacted).delete(live);

    appendHistory(key, tombstone, live);
    rows.bury(key, tombstone.bytes());
    totals.newestDelete = at.main();
    uncount(key, live);
    noteNewest(key, tombstone, hashBefore);
    return new Change(
        Change.Kind.DELETE,
        KeyValue.deleted(sharedKey, at.main()),
        PreviousPair.of(history, sharedKey, tombstone, live));
  }

  /// Updates the counters and lease attachment after a key is removed from the `latest` column
  /// family.
  private void uncount(byte[] key, StoredRecord live) {
    totals.liveKeys--;
    totals.liveBytes -= liveCost(key, live);
    blocks.removed(key);
    moveAttachment(key, live.lease(), 0);
  }

  /// Restores a key-value as it existed in the source store at the compacted revision (spec/mvcc.md
  /// §11.6).
  void restore(KeyValue pair) {
    byte[] key = pair.key().toByteArray();
    long main = pair.modRevision();
    int sub = main == totals.compacted ? restoredEvents++ : 0;
    Life life =
        new Life(pair.createRevision(), pair.createRevision() == main ? sub : 0, pair.version());
    StoredRecord next =
        RecordEncoder.at(main, sub, totals.compacted).restore(life, pair.value(), pair.lease());
    if (main == totals.compacted) {
      appendCompacted(key, next);
    }
    setLive(key, next, newest.of(key));
  }

  /// Restores a delete that the source store performed at `revision`, at or below the compacted
  /// revision. Older versions of the key may already have been restored.
  void restoreDelete(ByteString userKey, long revision) {
    byte[] key = userKey.toByteArray();
    Newest before = newest.of(key);
    StoredRecord live = before.live();
    if (live != null) {
      rows.remove(Family.LATEST, key);
      uncount(key, live);
      totals.liveHashSum -= before.hash();
      newest.forget(key);
    }
    if (revision == totals.compacted) {
      StoredRecord tombstone =
          RecordEncoder.at(revision, restoredEvents++, totals.compacted).delete(null);
      appendCompacted(key, tombstone);
      rows.put(Family.DELETED, key, tombstone.bytes());
      totals.newestDelete = revision;
      noteNewest(key, tombstone, 0);
    }
  }

  /// Appends an event at the compacted revision. It does not count toward the history size.
  private void appendCompacted(byte[] key, StoredRecord next) {
    appendHistory(key, next, null);
    totals.historyBase = totals.historyCum;
  }

  /// Removes a key's tombstone if it is below the compacted revision. Rereads the row, because the
  /// key may have been deleted again since the purge was scheduled (spec/mvcc.md §11.4).
  void purge(byte[] key) {
    byte[] row = rows.get(Family.DELETED, key);
    if (row != null && StoredRecord.parse(row).modMain() < totals.compacted) {
      rows.remove(Family.DELETED, key);
      newest.forget(key);
    }
  }

  /// Returns the record that the new one links to (mvcc-K1). Depends only on the logical compacted
  /// revision, so all members write the same bytes regardless of what they have purged.
  private @Nullable StoredRecord predecessor(@Nullable StoredRecord before) {
    if (before == null || before.isLive() || before.modMain() >= totals.compacted) {
      return before;
    }
    return null;
  }

  private void appendHistory(byte[] key, StoredRecord next, @Nullable StoredRecord old) {
    Invariant.check(
        old == null
            || old.modMain() < next.modMain()
            || (old.modMain() == next.modMain() && old.modSub() < next.modSub()),
        "the change at %d.%d replaces a later one",
        next.modMain(),
        next.modSub());
    totals.historyCum += HistoryEntry.cost(key, next, old);
    rows.put(
        Family.HISTORY,
        KeyLayout.historyKey(next.modMain(), next.modSub()),
        HistoryEntry.encode(totals.historyCum, key, next, old));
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

  private void noteNewest(byte[] key, StoredRecord next, long hashBefore) {
    long hashAfter = hash.of(key, next);
    totals.liveHashSum += hashAfter - hashBefore;
    newest.changed(key, next, hashAfter);
  }
}
