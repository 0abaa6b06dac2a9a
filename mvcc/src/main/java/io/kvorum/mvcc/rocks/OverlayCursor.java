package io.kvorum.mvcc.rocks;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Merges stored rows with the current batch's pending rows. A pending put shadows the stored row
/// with the same key, and a pending delete hides it.
final class OverlayCursor implements RowCursor {
  private final RowCursor stored;
  private final PendingRows pending;
  private final int pendingEnd;
  private int pendingRow;

  // The current stored key, or null once exhausted. Cached so that each key is copied only once.
  private byte @Nullable [] storedKey;
  private boolean onPending;

  /// @param first the first visible pending row
  /// @param end the exclusive end of the visible pending rows
  OverlayCursor(RowCursor stored, PendingRows pending, int first, int end) {
    this.stored = stored;
    this.pending = pending;
    this.pendingRow = first;
    this.pendingEnd = end;
    this.storedKey = stored.isValid() ? stored.key() : null;
    findNextVisible();
  }

  /// Positions the cursor on the smaller of the two current keys, skipping deleted rows.
  private void findNextVisible() {
    while (pendingRow < pendingEnd) {
      int order =
          storedKey == null ? -1 : Arrays.compareUnsigned(pending.key(pendingRow), storedKey);
      if (order > 0) {
        onPending = false;
        return;
      }
      if (order == 0) {
        advanceStored();
      }
      if (!StateBatch.isRemoved(pending.value(pendingRow))) {
        onPending = true;
        return;
      }
      pendingRow++;
    }
    onPending = false;
  }

  @Override
  public void seek(byte[] key) {
    stored.seek(key);
    storedKey = stored.isValid() ? stored.key() : null;
    pendingRow = Math.clamp(pending.ceiling(key), pendingRow, pendingEnd);
    findNextVisible();
  }

  private void advanceStored() {
    stored.next();
    storedKey = stored.isValid() ? stored.key() : null;
  }

  @Override
  public boolean isValid() {
    return onPending || storedKey != null;
  }

  @Override
  public void next() {
    if (onPending) {
      pendingRow++;
    } else {
      advanceStored();
    }
    findNextVisible();
  }

  @Override
  public byte[] key() {
    byte[] key = onPending ? pending.key(pendingRow) : storedKey;
    if (key == null) {
      throw new IllegalStateException("the cursor is exhausted");
    }
    return key;
  }

  @Override
  public byte[] value() {
    return onPending ? pending.value(pendingRow) : stored.value();
  }

  @Override
  public void close() {
    stored.close();
  }
}
