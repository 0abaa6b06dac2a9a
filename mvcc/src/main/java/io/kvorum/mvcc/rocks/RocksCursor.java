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

/// A cursor backed by a RocksDB iterator. Owns the iterator, its read options and its bounds.
final class RocksCursor implements DbCursor {
  private static final int SCRATCH_BYTES = 1 << 10;

  private final RocksIterator iterator;
  private final ReadOptions options;
  private final UnaryOperator<StorageException> errorHandler;
  private final @Nullable Slice[] bounds;

  /// The buffer that native code copies into. Most rows fit, and copying them into a right-sized
  /// array in Java is cheaper than allocating that array through JNI.
  private final byte[] scratch = new byte[SCRATCH_BYTES];

  /// @param errorHandler receives each failure and returns the exception to throw
  RocksCursor(
      RocksIterator iterator,
      ReadOptions options,
      UnaryOperator<StorageException> errorHandler,
      @Nullable Slice... bounds) {
    this.iterator = iterator;
    this.options = options;
    this.errorHandler = errorHandler;
    this.bounds = bounds;
  }

  /// Opens a cursor positioned at the first row of `[from, end)`. Takes ownership of `options`.
  static RocksCursor open(
      RocksDB db,
      ColumnFamilyHandle family,
      byte[] from,
      byte @Nullable [] end,
      ReadOptions options,
      UnaryOperator<StorageException> errorHandler) {
    Slice upperBound = null;
    if (end != null) {
      upperBound = new Slice(KeyLayout.isBefore(from, end) ? end : from);
      options.setIterateUpperBound(upperBound);
    }
    RocksIterator iterator = db.newIterator(family, options);
    iterator.seek(from);
    return new RocksCursor(iterator, options, errorHandler, upperBound);
  }

  @Override
  public boolean isValid() {
    if (iterator.isValid()) {
      return true;
    }
    try {
      iterator.status();
    } catch (RocksDBException e) {
      ReadLimit.throwIfExceeded(e);
      throw errorHandler.apply(StorageException.of("scan", e));
    }
    return false;
  }

  @Override
  public void next() {
    iterator.next();
  }

  @Override
  public void previous() {
    iterator.prev();
  }

  @Override
  public void seekToLast() {
    iterator.seekToLast();
  }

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
