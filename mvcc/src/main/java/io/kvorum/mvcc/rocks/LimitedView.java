package io.kvorum.mvcc.rocks;

import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;

/// A view of a pinned state that throws [ReadLimit.Exceeded] once its cumulative reads exceed the
/// limit. Not thread-safe.
final class LimitedView implements StateView {
  private final StateDb db;
  private final ReadOptions options;
  private final ReadLimit limit;
  private int rows;
  private long bytes;

  /// @param options selects the snapshot and read tier; the caller retains ownership
  LimitedView(StateDb db, ReadOptions options, ReadLimit limit) {
    this.db = db;
    this.options = options;
    this.limit = limit;
  }

  @Override
  public byte @Nullable [] get(Family family, byte[] key) {
    countRow();
    byte[] value = db.get(family, key, options);
    return value == null ? null : counted(value);
  }

  @Override
  public RowCursor scan(Family family, byte[] from, byte @Nullable [] end) {
    countRow();
    ReadOptions own =
        new ReadOptions(options).setMaxSkippableInternalKeys(limit.tombstonesPerRow());
    return new Cursor(db.scan(family, from, end, null, own));
  }

  private void countRow() {
    if (++rows > limit.rows()) {
      throw new ReadLimit.Exceeded();
    }
  }

  private byte[] counted(byte[] copy) {
    bytes += copy.length;
    if (bytes > limit.bytes()) {
      throw new ReadLimit.Exceeded();
    }
    return copy;
  }

  private final class Cursor implements RowCursor {
    private final RowCursor all;

    Cursor(RowCursor all) {
      this.all = all;
    }

    @Override
    public boolean isValid() {
      return all.isValid();
    }

    @Override
    public void next() {
      countRow();
      all.next();
    }

    @Override
    public void seek(byte[] key) {
      countRow();
      all.seek(key);
    }

    @Override
    public byte[] key() {
      return counted(all.key());
    }

    @Override
    public byte[] value() {
      return counted(all.value());
    }

    @Override
    public void close() {
      all.close();
    }
  }
}
