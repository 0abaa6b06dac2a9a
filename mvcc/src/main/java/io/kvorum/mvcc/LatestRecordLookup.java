package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import org.jspecify.annotations.Nullable;

/// Looks up a key's latest record for the applier, checking the record cache before the applier's
/// view (spec/mvcc.md §10). Confined to the `apply` thread.
final class LatestRecordLookup {
  private final StateView view;
  private final RecordHasher hash;
  private RecordCache cache;
  private @Nullable KeyFilter writtenKeys; // null except during a bulk load

  LatestRecordLookup(StateView view, RecordHasher hash, RecordCache cache) {
    this.view = view;
    this.hash = hash;
    this.cache = cache;
  }

  /// A key's latest record and its hash.
  ///
  /// @param record a live record, a tombstone, or `null` if the key never existed or its tombstone
  ///   was purged
  record LatestRecord(@Nullable StoredRecord record, long hash) {
    static final LatestRecord NONE = new LatestRecord(null, 0);

    /// Returns the record if the key is live, otherwise `null`.
    @Nullable StoredRecord liveRecord() {
      return record != null && record.isLive() ? record : null;
    }
  }

  /// Skips the lookup of keys that have not been written, until [#endBulkLoad]. The store must be
  /// empty.
  void beginBulkLoad() {
    writtenKeys = new KeyFilter();
  }

  void endBulkLoad() {
    writtenKeys = null;
  }

  LatestRecord get(byte[] key) {
    if (writtenKeys != null && !writtenKeys.mightContain(key)) {
      return LatestRecord.NONE;
    }
    RecordCache.Entry entry = cache.find(key);
    if (entry != null) {
      return new LatestRecord(entry.record(), entry.hash());
    }
    StoredRecord record = load(key);
    if (record == null) {
      return LatestRecord.NONE;
    }
    LatestRecord latest = new LatestRecord(record, hash.hash(key, record));
    cache.add(key, record, latest.hash());
    return latest;
  }

  private @Nullable StoredRecord load(byte[] key) {
    byte[] value = view.get(ColumnFamily.LATEST, key);
    if (value == null) {
      value = view.get(ColumnFamily.DELETED, key);
    }
    return value == null ? null : StoredRecord.parse(value);
  }

  /// Caches a newly written record. A bulk load writes most keys only once, and skips their first.
  void update(byte[] key, StoredRecord record, long recordHash) {
    if (writtenKeys == null || !writtenKeys.add(key)) {
      cache.add(key, record, recordHash);
    }
  }

  void invalidate(byte[] key) {
    cache.invalidate(key);
  }

  void setCache(RecordCache replacement) {
    cache = replacement;
  }

  void clear() {
    cache.clear();
  }
}
