package io.kvorum.mvcc;

import io.kvorum.common.Invariant;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Iterates over the keys that were live at an earlier revision. Merges the `latest` and `deleted`
/// column families in key order and resolves each key's version at that revision (spec/mvcc.md §5).
///
/// A key present in both is live: its tombstone was spilled for a revision that is not part of this
/// view (decision 9).
final class HistoricalKeyIterator implements LiveKeyIterator {
  private static final byte[] EMPTY_KEY = {};

  /// A key that takes up to this many hops is not hot, and does not advance [FirstChanges].
  private static final int FEW_HOPS = 2;

  /// A hop takes at least as long as this many steps of a scan, so that a scan which finds nothing
  /// at most doubles the time.
  private static final int STEPS_PER_HOP = 4;

  private final HistoricalKeySpace keys;
  private final KeyRange range;
  // The first read opens the cursors. Any read can exceed the view's limit, and if that happened in
  // the constructor, nobody could close them, and they would pin the database's files for good.
  private @Nullable RowCursor latestCursor;
  // Stays null if nothing has been deleted since the read revision, in which case no deleted key
  // was live at that revision.
  private @Nullable RowCursor deletedCursor;
  private final VersionResolver versionResolver;
  private final FirstChanges firstChanges;
  private final Revision end;
  private final Revision historyEnd;

  // The current key of each cursor, or null once exhausted. Cached so that each key is copied only
  // once.
  private byte @Nullable [] latestKey;
  private byte @Nullable [] deletedKey;
  private byte[] key = EMPTY_KEY;
  private @Nullable StoredRecord record;
  private @Nullable StoredRecord candidate;

  HistoricalKeyIterator(HistoricalKeySpace keys, VersionResolver versionResolver, KeyRange range) {
    this.keys = keys;
    this.range = range;
    this.versionResolver = versionResolver;
    this.firstChanges = new FirstChanges(keys, range);
    this.end = keys.end();
    this.historyEnd = keys.historyEnd();
  }

  /// Opens both cursors, and returns the one for `latest`.
  private RowCursor open() {
    byte[] from = range.startBytes();
    byte[] to = range.endBytes();
    RowCursor latest = keys.view().scan(ColumnFamily.LATEST, from, to);
    latestCursor = latest;
    latestKey = keyOrNull(latest);
    if (end.main() <= keys.lastDeleteRevision()) {
      deletedCursor = keys.view().scan(ColumnFamily.DELETED, from, to);
      deletedKey = keyOrNull(deletedCursor);
    }
    return latest;
  }

  private static byte @Nullable [] keyOrNull(@Nullable RowCursor rows) {
    return rows != null && rows.isValid() ? rows.key() : null;
  }

  @Override
  public boolean next() {
    for (StoredRecord latestRecord = nextRecord();
        latestRecord != null;
        latestRecord = nextRecord()) {
      StoredRecord version = resolve(latestRecord);
      if (version != null) {
        record = version;
        return true;
      }
    }
    record = null;
    return false;
  }

  /// Returns the current key's version at the read revision, or `null` if it was not live.
  private @Nullable StoredRecord resolve(StoredRecord latestRecord) {
    HistoryEntry firstChange = firstChanges.get(key);
    if (firstChange != null) {
      return VersionResolver.ifLive(firstChange.oldRecord());
    }
    long hopsBefore = versionResolver.hops();
    StoredRecord version = versionResolver.resolve(key, latestRecord, end);
    long extraHops = versionResolver.hops() - hopsBefore - FEW_HOPS;
    if (extraHops > 0) {
      firstChanges.advance(STEPS_PER_HOP * extraHops, key);
    }
    return version;
  }

  /// Advances to the next key that may have been live, without looking for its version. Returns
  /// false if there is none.
  boolean nextCandidate() {
    candidate = nextRecord();
    return candidate != null;
  }

  /// Returns whether the key that [#nextCandidate] has found was live.
  boolean wasLive() {
    return candidate != null && versionResolver.isLiveAt(key, candidate, end);
  }

  /// Advances to the next key in either column family and returns its latest record, or `null` at
  /// the end.
  private @Nullable StoredRecord nextRecord() {
    RowCursor latest = latestCursor == null ? open() : latestCursor;
    byte[] liveKey = latestKey;
    byte[] tombstoneKey = deletedKey;
    if (liveKey == null && tombstoneKey == null) {
      return null;
    }
    int order =
        liveKey == null
            ? 1
            : tombstoneKey == null ? -1 : Arrays.compareUnsigned(liveKey, tombstoneKey);
    if (order == 0) {
      skipSpilledTombstone();
    }
    if (liveKey != null && order <= 0) {
      key = liveKey;
      StoredRecord latestRecord = StoredRecord.parse(latest.value());
      latest.next();
      latestKey = keyOrNull(latest);
      return latestRecord;
    }
    return nextDeleted();
  }

  private void skipSpilledTombstone() {
    StoredRecord spilledTombstone = nextDeleted();
    Invariant.check(
        spilledTombstone != null
            && historyEnd.isAtOrBefore(
                spilledTombstone.modRevision(), spilledTombstone.modSubRevision()),
        "key is both live and deleted");
  }

  private @Nullable StoredRecord nextDeleted() {
    if (deletedCursor == null || deletedKey == null) {
      return null;
    }
    key = deletedKey;
    StoredRecord latestRecord = StoredRecord.parse(deletedCursor.value());
    deletedCursor.next();
    deletedKey = keyOrNull(deletedCursor);
    return latestRecord;
  }

  @Override
  public byte[] key() {
    return key;
  }

  @Override
  public StoredRecord record() {
    if (record == null) {
      throw new IllegalStateException("no current row");
    }
    return record;
  }

  @Override
  public void close() {
    firstChanges.close();
    if (latestCursor != null) {
      latestCursor.close();
    }
    if (deletedCursor != null) {
      deletedCursor.close();
    }
  }
}
