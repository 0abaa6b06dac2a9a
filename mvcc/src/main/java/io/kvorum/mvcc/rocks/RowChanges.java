package io.kvorum.mvcc.rocks;

/// A writable view that reads its own writes. Implemented by [StateBatch] for applying log entries
/// and by [BulkRows] for bulk loading.
public interface RowChanges extends StateView {
  /// Puts a row. The arrays must not be modified afterward.
  void put(Family family, byte[] key, byte[] value);

  void remove(Family family, byte[] key);

  /// Deletes a key from the `latest` column family and writes its tombstone to `deleted`.
  void bury(byte[] key, byte[] tombstone);
}
