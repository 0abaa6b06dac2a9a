package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.BlockCounts;
import io.kvorum.mvcc.rocks.Family;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Optional;

/// The key space at a view's current revision. Reads touch neither history nor tombstones, so
/// compaction cannot fail them.
///
/// @param counts the key counts for the same state as `view`
/// @param recent a cache of records from `view` and possibly later states
/// @param head the current revision of `view`
record HeadKeys(StateView view, BlockCounts counts, RecentRecords recent, long head)
    implements KeySpace {
  @Override
  public Optional<StoredRecord> get(byte[] key) {
    StoredRecord found = recent.find(key, head);
    if (found != null) {
      return found.isLive() ? Optional.of(found) : Optional.empty();
    }
    byte[] value = view.get(Family.LATEST, key);
    return value == null ? Optional.empty() : Optional.of(StoredRecord.parse(value));
  }

  @Override
  public LiveRows rows(KeyRange range) {
    return new HeadRows(view, range);
  }

  @Override
  public long count(KeyRange range) {
    return counts.count(view, range.startBytes(), range.endBytes());
  }
}
