package io.kvorum.mvcc.rocks;

import java.util.Arrays;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/// The rows that RocksDB contains. Owns the iterator, its options and its bounds.
final class DbCursor implements RowCursor {
  private static final int SCRATCH_BYTES = 1 << 10;

  private final RocksIterator iterator;
  private final ReadOptions options;
  private final UnaryOperator<StorageFailure> report;
  private final @Nullable Slice[] bounds;

  /// Receives bytes from native code. Most rows fit, and copying them from here into an array of
  /// the right size costs half as much as letting native code create that array.
  private final byte[] scratch = new byte[SCRATCH_BYTES];

  /// @param report gets every failure, and returns the exception to throw
  DbCursor(
      RocksIterator iterator,
      ReadOptions options,
      UnaryOperator<StorageFailure> report,
      @Nullable Slice... bounds) {
    this.iterator = iterator;
    this.options = options;
    this.report = report;
    this.bounds = bounds;
  }

  /// A cursor on the first row of `[from, end)`. It owns `options`.
  static DbCursor of(
      RocksDB db,
      ColumnFamilyHandle family,
      byte[] from,
      byte @Nullable [] end,
      ReadOptions options,
      UnaryOperator<StorageFailure> report) {
    Slice upperBound = null;
    if (end != null) {
      upperBound = new Slice(KeyLayout.isBefore(from, end) ? end : from);
      options.setIterateUpperBound(upperBound);
    }
    RocksIterator iterator = db.newIterator(family, options);
    iterator.seek(from);
    return new DbCursor(iterator, options, report, upperBound);
  }

  @Override
  public boolean isValid() {
    if (iterator.isValid()) {
      return true;
    }
    try {
      iterator.status();
    } catch (RocksDBException e) {
      ReadLimit.abortIfReached(e);
      throw report.apply(StorageFailure.of("scan", e));
    }
    return false;
  }

  @Override
  public void next() {
    iterator.next();
  }

  /// May also move backwards.
  @Override
  public void seek(byte[] key) {
    iterator.seek(key);
  }

  @Override
  public byte[] key() {
    int size = iterator.key(scratch);
    return size <= scratch.length ? Arrays.copyOf(scratch, size) : iterator.key();
  }

  @Override
  public byte[] value() {
    int size = iterator.value(scratch);
    return size <= scratch.length ? Arrays.copyOf(scratch, size) : iterator.value();
  }

  @Override
  public void close() {
    iterator.close();
    options.close();
    for (Slice bound : bounds) {
      if (bound != null) {
        bound.close();
      }
    }
  }
}
