package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueRef;
import org.jspecify.annotations.Nullable;

/// Looks up a key's latest record for the applier, checking the record cache and the [Prefetch]
/// before the applier's view (spec/mvcc.md §10). Confined to the `apply` thread.
final class LatestRecordLookup {
  private final StateView view;
  private final RecordHasher hash;
  private final RecentWrites writes = new RecentWrites();
  private RecordCache cache;
  private @Nullable Prefetch prefetch;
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
    LatestRecord latest = fetch(key);
    StoredRecord record = latest.record();
    if (record != null) {
      cache.add(key, record, latest.hash());
    }
    return latest;
  }

  private LatestRecord fetch(byte[] key) {
    Prefetch.Result fetched = prefetch == null ? null : prefetch.find(key);
    if (fetched != null && writes.isUnchangedSince(fetched.version(), key)) {
      return fetched.latest();
    }
    StoredRecord record = load(view, key);
    return new LatestRecord(record, hash.hash(key, record));
  }

  /// Returns a record's large value, if it has been prefetched.
  @Nullable ByteString findValue(StoredRecord record) {
    ValueRef ref = record.valueRef();
    return ref == null || prefetch == null ? null : prefetch.findValue(ref, writes);
  }

  void use(Prefetch records) {
    prefetch = records;
  }

  /// Returns the version of the state that is about to be published.
  RecentWrites.Version endBatch() {
    prefetch = null;
    return writes.endBatch();
  }

  /// Returns a key's live record or tombstone in `view`.
  static @Nullable StoredRecord load(StateView view, byte[] key) {
    byte[] value = view.get(ColumnFamily.LATEST, key);
    if (value == null) {
      value = view.get(ColumnFamily.DELETED, key);
    }
    return value == null ? null : StoredRecord.parse(value);
  }

  /// Caches a newly written record. A bulk load writes most keys only once, and skips their first.
  void update(byte[] key, StoredRecord record, long recordHash) {
    writes.add(key);
    if (writtenKeys == null || !writtenKeys.add(key)) {
      cache.add(key, record, recordHash);
    }
  }

  void invalidate(byte[] key) {
    writes.add(key);
    cache.invalidate(key);
  }

  void setCache(RecordCache replacement) {
    cache = replacement;
  }

  void clear() {
    cache.clear();
  }
}
