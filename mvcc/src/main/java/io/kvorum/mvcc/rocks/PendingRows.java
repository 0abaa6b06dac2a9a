package io.kvorum.mvcc.rocks;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The current batch's puts and deletes for one column family, in key order. Confined to the
/// `apply` thread.
///
/// Implemented as a gap buffer, because inserts are usually sequential, as in a range delete. A
/// sequential insert takes two comparisons, versus about fifteen (and as many cache misses) in a
/// tree.
///
/// ```
/// keys    a  b  c  ·  ·  ·  ·  x  y
///                  gap         gapEnd
/// ```
final class PendingRows {
  private static final int INITIAL_CAPACITY = 1 << 10;

  private byte[] @Nullable [] keys = new byte[INITIAL_CAPACITY][];
  private byte[] @Nullable [] values = new byte[INITIAL_CAPACITY][];
  private int gap;
  private int gapEnd = INITIAL_CAPACITY;

  int size() {
    return keys.length - (gapEnd - gap);
  }

  boolean isEmpty() {
    return size() == 0;
  }

  /// Returns the key of a row. Rows are indexed from 0 in key order.
  byte[] key(int row) {
    return elementAt(keys, row);
  }

  byte[] value(int row) {
    return elementAt(values, row);
  }

  private byte[] elementAt(byte[] @Nullable [] rows, int row) {
    byte[] element = rows[row < gap ? row : row + gapEnd - gap];
    if (element == null) {
      throw new IndexOutOfBoundsException(row);
    }
    return element;
  }

  /// Returns the first row at or after `key`, or [#size()] if there is none.
  int ceiling(byte[] key) {
    int low = 0;
    int high = size();
    if (gap > 0) {
      if (Arrays.compareUnsigned(key(gap - 1), key) >= 0) {
        high = gap - 1;
      } else if (gap == high || Arrays.compareUnsigned(key(gap), key) >= 0) {
        return gap;
      } else {
        low = gap + 1;
      }
    }
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Arrays.compareUnsigned(key(middle), key) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  byte @Nullable [] get(byte[] key) {
    int row = ceiling(key);
    return keyEquals(row, key) ? value(row) : null;
  }

  private boolean keyEquals(int row, byte[] key) {
    return row < size() && Arrays.equals(key(row), key);
  }

  /// Inserts or replaces a row. Returns whether the key was already present.
  boolean put(byte[] key, byte[] value) {
    int row = ceiling(key);
    if (keyEquals(row, key)) {
      values[row < gap ? row : row + gapEnd - gap] = value;
      return true;
    }
    if (gap == gapEnd) {
      grow();
    }
    moveGap(row);
    keys[gap] = key;
    values[gap] = value;
    gap++;
    return false;
  }

  private void grow() {
    int capacity = 2 * keys.length;
    keys = expand(keys, capacity);
    values = expand(values, capacity);
    gapEnd += capacity / 2;
  }

  private byte[] @Nullable [] expand(byte[] @Nullable [] rows, int capacity) {
    byte[] @Nullable [] expanded = Arrays.copyOf(rows, capacity);
    int tailLength = rows.length - gapEnd;
    System.arraycopy(rows, gapEnd, expanded, capacity - tailLength, tailLength);
    Arrays.fill(expanded, gapEnd, capacity - tailLength, null);
    return expanded;
  }

  /// Moves the gap to just before `row`.
  private void moveGap(int row) {
    if (row != gap) {
      int count = Math.abs(row - gap);
      int from = row < gap ? row : gapEnd;
      int to = row < gap ? gapEnd - count : gap;
      move(keys, from, to, count);
      move(values, from, to, count);
      gapEnd += row - gap;
      gap = row;
    }
  }

  private static void move(byte[] @Nullable [] rows, int from, int to, int count) {
    System.arraycopy(rows, from, rows, to, count);
    if (from < to) {
      Arrays.fill(rows, from, Math.min(from + count, to), null);
    } else {
      Arrays.fill(rows, Math.max(from, to + count), from + count, null);
    }
  }

  /// Removes the rows `[from, end)` from this buffer.
  void removeRange(int from, int end) {
    moveGap(end);
    Arrays.fill(keys, from, end, null);
    Arrays.fill(values, from, end, null);
    gap = from;
  }

  void clear() {
    if (keys.length > INITIAL_CAPACITY) {
      keys = new byte[INITIAL_CAPACITY][];
      values = new byte[INITIAL_CAPACITY][];
      gap = 0;
      gapEnd = INITIAL_CAPACITY;
    } else {
      removeRange(0, size());
    }
  }
}
