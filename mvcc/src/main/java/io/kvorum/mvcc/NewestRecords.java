package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.Family;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import org.jspecify.annotations.Nullable;

/// Looks up a key's latest record for the applier, checking the record cache before the applier's
/// view (spec/mvcc.md §10). Confined to the `apply` thread.
final class NewestRecords {
  private final StateView view;
  private final RecordHash hash;
  private final RecentRecords recent;

  NewestRecords(StateView view, RecordHash hash, RecentRecords recent) {
    this.view = view;
    this.hash = hash;
    this.recent = recent;
  }

  /// A key's latest record and its hash.
  ///
  /// @param record a live record, a tombstone, or `null` if the key never existed or its tombstone
  ///   was purged
  record Newest(@Nullable StoredRecord record, long hash) {
    private static final Newest NONE = new Newest(null, 0);

    /// Returns the record if the key is live, otherwise `null`.
    @Nullable StoredRecord live() {
      return record != null && record.isLive() ? record : null;
    }
  }

  Newest of(byte[] key) {
    RecentRecords.Entry entry = recent.find(key);
    if (entry != null) {
      return new Newest(entry.record(), entry.hash());
    }
    StoredRecord record = load(key);
    if (record == null) {
      return Newest.NONE;
    }
    Newest newest = new Newest(record, hash.of(key, record));
    recent.add(key, record, newest.hash());
    return newest;
  }

  private @Nullable StoredRecord load(byte[] key) {
    byte[] value = view.get(Family.LATEST, key);
    if (value == null) {
      value = view.get(Family.DELETED, key);
    }
    return value == null ? null : StoredRecord.parse(value);
  }

  /// Caches a newly written record.
  void changed(byte[] key, StoredRecord record, long hashAfter) {
    recent.add(key, record, hashAfter);
  }

  void forget(byte[] key) {
    recent.forget(key);
  }

  void clear() {
    recent.clear();
  }
}
