package io.kvorum.mvcc.rocks;

import org.jspecify.annotations.Nullable;

/// A cursor over stored rows that skips the ranges deleted by the current batch.
final class RangeSkippingCursor implements RowCursor {
  private final DbCursor stored;
  private final RangeTombstones tombstones;

  RangeSkippingCursor(DbCursor stored, RangeTombstones tombstones) {
    this.stored = stored;
    this.tombstones = tombstones;
    skipDeleted();
  }

  private void skipDeleted() {
    while (stored.isValid()) {
      byte @Nullable [] end = tombstones.coveringRangeEnd(stored.key());
      if (end == null) {
        return;
      }
      stored.seek(end);
    }
  }

  @Override
  public boolean isValid() {
    return stored.isValid();
  }

  @Override
  public void next() {
    stored.next();
    skipDeleted();
  }

  @Override
  public void seek(byte[] key) {
    stored.seek(key);
    skipDeleted();
  }

  @Override
  public byte[] key() {
    return stored.key();
  }

  @Override
  public byte[] value() {
    return stored.value();
  }

  @Override
  public void close() {
    stored.close();
  }
}
