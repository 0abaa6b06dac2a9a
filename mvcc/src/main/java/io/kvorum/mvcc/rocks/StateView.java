package io.kvorum.mvcc.rocks;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A consistent view of all column families: either a published snapshot ([SnapshotView]) or the
/// database overlaid with the applier's pending writes ([StateBatch], spec/mvcc.md §4).
public interface StateView {
  /// Returns a copy of the row's value, or `null` if it does not exist.
  byte @Nullable [] get(ColumnFamily columnFamily, byte[] key);

  /// Like [#get] for each key, which some views can do faster at once.
  default List<byte @Nullable []> getAll(ColumnFamily columnFamily, List<byte[]> keys) {
    List<byte @Nullable []> values = new ArrayList<>();
    keys.forEach(key -> values.add(get(columnFamily, key)));
    return values;
  }

  /// Returns a cursor over `[from, end)`; a `null` end means unbounded.
  RowCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end);
}
