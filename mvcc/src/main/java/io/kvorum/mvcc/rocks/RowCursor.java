package io.kvorum.mvcc.rocks;

/// A cursor over one column family in ascending key order, initially positioned at the first row.
///
/// The caller must close it before returning, because a native iterator that outlives its database
/// crashes the process. Returned arrays are copies owned by the caller.
public interface RowCursor extends AutoCloseable {
  /// Returns whether the cursor is positioned at a row. Throws [StorageException] on a disk error.
  boolean isValid();

  /// Advances to the next row. The cursor must be valid.
  void next();

  /// Seeks to the first row at or after `key`, which must not precede the current row.
  void seek(byte[] key);

  byte[] key();

  byte[] value();

  @Override
  void close();
}
