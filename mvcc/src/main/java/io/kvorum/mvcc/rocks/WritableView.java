package io.kvorum.mvcc.rocks;

/// A writable view that reads its own writes. Implemented by [StateBatch] for applying log entries
/// and by [BulkRowWriter] for bulk loading.
public interface WritableView extends StateView {
  /// Puts a row. The arrays must not be modified afterward.
  void put(ColumnFamily columnFamily, byte[] key, byte[] value);

  void remove(ColumnFamily columnFamily, byte[] key);

  /// Deletes a key from the `latest` column family and writes its tombstone to `deleted`.
  void putTombstone(byte[] key, byte[] tombstone);
}
