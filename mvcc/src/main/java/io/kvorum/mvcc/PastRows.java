package io.kvorum.mvcc;

import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.rocks.Family;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Iterates over the keys that were live at an earlier revision. Merges the `latest` and `deleted`
/// column families in key order and resolves each key's version at that revision (spec/mvcc.md §5).
///
/// A key present in both is live: its tombstone was spilled for a revision that is not part of this
/// view (decision 19).
final class PastRows implements LiveRows {
  private static final byte[] NONE = {};

  private final RowCursor latest;
  // Null if nothing was deleted since the read revision, since no tombstone can then lead to a live
  // version.
  private final @Nullable RowCursor deleted;
  private final Versions versions;
  private final Revision end;
  private final Revision reached;

  // The current key of each cursor, or null once exhausted. Cached so that each key is copied only
  // once.
  private byte @Nullable [] latestKey;
  private byte @Nullable [] deletedKey;
  private byte[] key = NONE;
  private @Nullable StoredRecord record;

  PastRows(PastKeys keys, Versions versions, KeyRange range) {
    byte[] from = range.startBytes();
    byte[] to = range.endBytes();
    StateView view = keys.head().view();
    this.versions = versions;
    this.end = keys.end();
    this.reached = keys.reached();
    this.latest = view.scan(Family.LATEST, from, to);
    this.latestKey = headOf(latest);
    this.deleted = end.main() > keys.newestDelete() ? null : view.scan(Family.DELETED, from, to);
    this.deletedKey = headOf(deleted);
  }

  private static byte @Nullable [] headOf(@Nullable RowCursor rows) {
    return rows != null && rows.isValid() ? rows.key() : null;
  }

  @Override
  public boolean next() {
    for (StoredRecord newest = nextNewest(); newest != null; newest = nextNewest()) {
      StoredRecord then = versions.at(key, newest, end);
      if (then != null) {
        record = then;
        return true;
      }
    }
    record = null;
    return false;
  }

  @Override
  public long countRest() {
    long count = 0;
    for (StoredRecord newest = nextNewest(); newest != null; newest = nextNewest()) {
      if (versions.isAliveAt(key, newest, end)) {
        count++;
      }
    }
    return count;
  }

  /// Advances to the next key in either column family and returns its latest record, or `null` at
  /// the end.
  private @Nullable StoredRecord nextNewest() {
    byte[] live = latestKey;
    byte[] dead = deletedKey;
    if (live == null && dead == null) {
      return null;
    }
    int order = live == null ? 1 : dead == null ? -1 : Arrays.compareUnsigned(live, dead);
    if (order == 0) {
      skipEarlyTombstone();
    }
    if (live != null && order <= 0) {
      key = live;
      StoredRecord newest = StoredRecord.parse(latest.value());
      latest.next();
      latestKey = headOf(latest);
      return newest;
    }
    return nextDeleted();
  }

  private void skipEarlyTombstone() {
    StoredRecord early = nextDeleted();
    Invariant.check(
        early != null && reached.isAtOrBefore(early.modMain(), early.modSub()),
        "a key is both live and deleted");
  }

  private @Nullable StoredRecord nextDeleted() {
    if (deleted == null || deletedKey == null) {
      return null;
    }
    key = deletedKey;
    StoredRecord newest = StoredRecord.parse(deleted.value());
    deleted.next();
    deletedKey = headOf(deleted);
    return newest;
  }

  @Override
  public byte[] key() {
    return key;
  }

  @Override
  public StoredRecord record() {
    if (record == null) {
      throw new IllegalStateException("there is no current row");
    }
    return record;
  }

  @Override
  public void close() {
    latest.close();
    if (deleted != null) {
      deleted.close();
    }
  }
}
