package io.kvorum.mvcc.rocks;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Merges stored rows with the current batch's pending rows. A pending put shadows the stored row
/// with the same key, and a pending delete hides it.
final class OverlayCursor implements RowCursor {
  private final RowCursor base;
  private final PendingRows pending;
  private final int pendingEnd;
  private int pendingRow;

  // The current stored key, or null once exhausted. Cached so that each key is copied only once.
  private byte @Nullable [] baseKey;
  private boolean isOnPendingRow;

  /// @param first the first visible pending row
  /// @param end the exclusive end of the visible pending rows
  OverlayCursor(RowCursor base, PendingRows pending, int first, int end) {
    this.base = base;
    this.pending = pending;
    this.pendingRow = first;
    this.pendingEnd = end;
    this.baseKey = base.isValid() ? base.key() : null;
    findNextVisible();
  }

  /// Positions the cursor on the smaller of the two current keys, skipping deleted rows.
  private void findNextVisible() {
    while (pendingRow < pendingEnd) {
      int order = baseKey == null ? -1 : Arrays.compareUnsigned(pending.key(pendingRow), baseKey);
      if (order > 0) {
        isOnPendingRow = false;
        return;
      }
      if (order == 0) {
        advanceBase();
      }
      if (!StateBatch.isRemoved(pending.value(pendingRow))) {
        isOnPendingRow = true;
        return;
      }
      pendingRow++;
    }
    isOnPendingRow = false;
  }

  @Override
  public void seek(byte[] key) {
    base.seek(key);
    baseKey = base.isValid() ? base.key() : null;
    pendingRow = Math.clamp(pending.ceiling(key), pendingRow, pendingEnd);
    findNextVisible();
  }

  private void advanceBase() {
    base.next();
    baseKey = base.isValid() ? base.key() : null;
  }

  @Override
  public boolean isValid() {
    return isOnPendingRow || baseKey != null;
  }

  @Override
  public void next() {
    if (isOnPendingRow) {
      pendingRow++;
    } else {
      advanceBase();
    }
    findNextVisible();
  }

  @Override
  public byte[] key() {
    byte[] key = isOnPendingRow ? pending.key(pendingRow) : baseKey;
    if (key == null) {
      throw new IllegalStateException("the cursor is exhausted");
    }
    return key;
  }

  @Override
  public byte[] value() {
    return isOnPendingRow ? pending.value(pendingRow) : base.value();
  }

  @Override
  public void close() {
    base.close();
  }
}
