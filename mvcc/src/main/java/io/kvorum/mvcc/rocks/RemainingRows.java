package io.kvorum.mvcc.rocks;

import org.jspecify.annotations.Nullable;

/// A cursor over stored rows that skips the ranges deleted by the current batch.
final class RemainingRows implements RowCursor {
  private final DbCursor stored;
  private final RemovedRanges removed;

  RemainingRows(DbCursor stored, RemovedRanges removed) {
    this.stored = stored;
    this.removed = removed;
    leaveRemoved();
  }

  private void leaveRemoved() {
    while (stored.isValid()) {
      byte @Nullable [] end = removed.endAround(stored.key());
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
    leaveRemoved();
  }

  @Override
  public void seek(byte[] key) {
    stored.seek(key);
    leaveRemoved();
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
