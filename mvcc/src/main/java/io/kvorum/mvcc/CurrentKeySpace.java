package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.BlockCounts;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Optional;

/// The key space at a view's current revision. Reads touch neither history nor tombstones, so
/// compaction cannot cause them to fail.
///
/// @param counts the key counts for the same state as `view`
/// @param cache a cache of records from `view` and possibly later states
/// @param currentRevision the current revision of `view`
record CurrentKeySpace(StateView view, BlockCounts counts, RecordCache cache, long currentRevision)
    implements KeySpace {
  @Override
  public Optional<StoredRecord> get(byte[] key) {
    StoredRecord cached = cache.find(key, currentRevision);
    if (cached != null) {
      return cached.isLive() ? Optional.of(cached) : Optional.empty();
    }
    byte[] value = view.get(ColumnFamily.LATEST, key);
    return value == null ? Optional.empty() : Optional.of(StoredRecord.parse(value));
  }

  @Override
  public LiveKeyIterator iterator(KeyRange range) {
    return new CurrentKeyIterator(view, range);
  }

  @Override
  public long count(KeyRange range) {
    return counts.count(view, range.startBytes(), range.endBytes());
  }
}
