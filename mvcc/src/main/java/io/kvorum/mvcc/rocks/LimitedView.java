package io.kvorum.mvcc.rocks;

import org.jspecify.annotations.Nullable;

/// A view of a pinned state that throws [ReadLimit.ExceededException] once its cumulative reads
/// exceed the limit. Not thread-safe.
final class LimitedView implements StateView {
  private final StorageEngine.Snapshot snapshot;
  private final ReadLimit limit;
  private int rowsRead;
  private long bytesRead;

  LimitedView(StorageEngine.Snapshot snapshot, ReadLimit limit) {
    this.snapshot = snapshot;
    this.limit = limit;
  }

  @Override
  public byte @Nullable [] get(ColumnFamily columnFamily, byte[] key) {
    countRow();
    byte[] value = snapshot.get(columnFamily, key, limit.tier());
    return value == null ? null : countBytes(value);
  }

  @Override
  public RowCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
    countRow();
    return new Cursor(snapshot.scan(columnFamily, from, end, limit));
  }

  private void countRow() {
    if (++rowsRead > limit.rows()) {
      throw new ReadLimit.ExceededException();
    }
  }

  private byte[] countBytes(byte[] data) {
    bytesRead += data.length;
    if (bytesRead > limit.bytes()) {
      throw new ReadLimit.ExceededException();
    }
    return data;
  }

  private final class Cursor implements RowCursor {
    private final RowCursor delegate;

    Cursor(RowCursor delegate) {
      this.delegate = delegate;
    }

    @Override
    public boolean isValid() {
      return delegate.isValid();
    }

    @Override
    public void next() {
      countRow();
      delegate.next();
    }

    @Override
    public void seek(byte[] key) {
      countRow();
      delegate.seek(key);
    }

    @Override
    public byte[] key() {
      return countBytes(delegate.key());
    }

    @Override
    public byte[] value() {
      return countBytes(delegate.value());
    }

    @Override
    public void close() {
      delegate.close();
    }
  }
}
