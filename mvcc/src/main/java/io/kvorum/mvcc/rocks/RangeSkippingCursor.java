package io.kvorum.mvcc.rocks;

import org.jspecify.annotations.Nullable;

/// A cursor over stored rows that skips the ranges deleted by the current batch.
final class RangeSkippingCursor implements RowCursor {
  private final DbCursor delegate;
  private final RangeTombstones tombstones;

  RangeSkippingCursor(DbCursor delegate, RangeTombstones tombstones) {
    this.delegate = delegate;
    this.tombstones = tombstones;
    skipDeleted();
  }

  private void skipDeleted() {
    while (delegate.isValid()) {
      byte @Nullable [] end = tombstones.coveringRangeEnd(delegate.key());
      if (end == null) {
        return;
      }
      delegate.seek(end);
    }
  }

  @Override
  public boolean isValid() {
    return delegate.isValid();
  }

  @Override
  public void next() {
    delegate.next();
    skipDeleted();
  }

  @Override
  public void seek(byte[] key) {
    delegate.seek(key);
    skipDeleted();
  }

  @Override
  public byte[] key() {
    return delegate.key();
  }

  @Override
  public byte[] value() {
    return delegate.value();
  }

  @Override
  public void close() {
    delegate.close();
  }
}
