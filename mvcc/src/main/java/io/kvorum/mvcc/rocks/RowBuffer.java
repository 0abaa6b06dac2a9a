package io.kvorum.mvcc.rocks;

import static io.kvorum.mvcc.rocks.StateBatch.REMOVED;
import static io.kvorum.mvcc.rocks.StateBatch.isRemoved;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/// A write buffer for [BulkRowWriter]. Rows are packed into a single array, since an object per row
/// would be expensive for the GC to trace and copy.
///
/// ```
/// bytes   ··· | family 1 B | key | value | family 1 B | key | value | ···
///             start        key   value   start of the next row
/// ```
///
/// Rows are numbered from 1 in insertion order. A linear-probing hash table maps each key to its
/// latest row. Concurrent reads are safe in the absence of writes.
final class RowBuffer {
  private static final ColumnFamily[] FAMILIES = ColumnFamily.values();
  private static final int HASH_MULTIPLIER = 0x9e3779b9;
  private static final int EMPTY_SLOT = 0;
  private static final int ROW_OVERHEAD_BYTES = 48; // per-row overhead in the index arrays
  private static final int INITIAL_BYTES = 1 << 20;
  private static final int INITIAL_CAPACITY = 1 << 10;

  private final int limit;
  private byte[] bytes;
  private int[] rowOffsets = new int[INITIAL_CAPACITY];
  private int[] valueOffsets = new int[INITIAL_CAPACITY];
  private long[] slots = new long[2 * INITIAL_CAPACITY]; // key hash 4 B, row 4 B
  private int lastRow;
  private final BitSet deletedRows = new BitSet(); // deletion markers
  private final BitSet supersededRows = new BitSet(); // superseded by a later row

  /// @param limit the soft size limit in bytes, including per-row overhead
  RowBuffer(int limit) {
    this.limit = limit;
    this.bytes = new byte[Math.min(limit, INITIAL_BYTES)];
  }

  int capacity() {
    return bytes.length;
  }

  /// Returns whether the row fits. An empty buffer accepts any row.
  boolean hasCapacity(byte[] key, byte[] value) {
    long size = rowOffsets[lastRow + 1] + 1L + key.length + value.length;
    return lastRow == 0 || size + (long) ROW_OVERHEAD_BYTES * lastRow <= limit;
  }

  /// Adds a put or a delete.
  ///
  /// @param value [StateBatch#REMOVED] for a delete
  void put(ColumnFamily columnFamily, byte[] key, byte[] value) {
    int row = ++lastRow;
    if (row + 1 == rowOffsets.length) {
      grow();
    }
    int start = rowOffsets[row];
    int valueOffset = start + 1 + key.length;
    int end = valueOffset + value.length;
    if (end > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(end, limit));
    }
    bytes[start] = familyId(columnFamily);
    System.arraycopy(key, 0, bytes, start + 1, key.length);
    System.arraycopy(value, 0, bytes, valueOffset, value.length);
    valueOffsets[row] = valueOffset;
    rowOffsets[row + 1] = end;
    deletedRows.set(row, isRemoved(value));

    int hash = Arrays.hashCode(key);
    int slot = findSlot(columnFamily, key, hash);
    if (slots[slot] != EMPTY_SLOT) {
      supersededRows.set((int) slots[slot]);
    }
    slots[slot] = (long) hash << Integer.SIZE | row;
  }

  @SuppressWarnings("EnumOrdinal") // never persisted
  private static byte familyId(ColumnFamily columnFamily) {
    return (byte) columnFamily.ordinal();
  }

  /// Returns the slot that holds this key, or the empty slot to insert it into.
  private int findSlot(ColumnFamily columnFamily, byte[] key, int hash) {
    int slot = firstSlot(hash);
    while (slots[slot] != EMPTY_SLOT && !matches(slots[slot], columnFamily, key, hash)) {
      slot = (slot + 1) & (slots.length - 1);
    }
    return slot;
  }

  private int firstSlot(int hash) {
    return (hash * HASH_MULTIPLIER) >>> (Integer.numberOfLeadingZeros(slots.length) + 1);
  }

  private boolean matches(long slot, ColumnFamily columnFamily, byte[] key, int hash) {
    if (slot >> Integer.SIZE != hash) {
      return false;
    }
    int row = (int) slot;
    int start = rowOffsets[row];
    return bytes[start] == familyId(columnFamily)
        && Arrays.equals(bytes, start + 1, valueOffsets[row], key, 0, key.length);
  }

  private void grow() {
    rowOffsets = Arrays.copyOf(rowOffsets, 2 * rowOffsets.length);
    valueOffsets = Arrays.copyOf(valueOffsets, rowOffsets.length);
    long[] rows = slots;
    slots = new long[2 * rowOffsets.length];
    for (long row : rows) {
      if (row != EMPTY_SLOT) {
        int slot = firstSlot((int) (row >> Integer.SIZE));
        while (slots[slot] != EMPTY_SLOT) {
          slot = (slot + 1) & (slots.length - 1);
        }
        slots[slot] = row;
      }
    }
  }

  /// Returns the key's latest value, [StateBatch#REMOVED], or `null` if it is not in this buffer.
  byte @Nullable [] get(ColumnFamily columnFamily, byte[] key) {
    int row = (int) slots[findSlot(columnFamily, key, Arrays.hashCode(key))];
    if (row == EMPTY_SLOT) {
      return null;
    }
    return deletedRows.get(row)
        ? REMOVED
        : Arrays.copyOfRange(bytes, valueOffsets[row], rowOffsets[row + 1]);
  }

  /// Ingests the rows into the database as one SST file per column family.
  void writeTo(StateDb db) {
    int[] rows = sortedRows();
    int next = 0;
    while (next < rows.length) {
      next = writeFamily(db, rows, next);
    }
  }

  /// Writes one column family's rows, starting at `from`. Returns the start of the next column
  /// family.
  private int writeFamily(StateDb db, int[] rows, int from) {
    byte family = bytes[rowOffsets[rows[from]]];
    int next = from;
    try (ExternalSstFile file = db.newExternalFile(FAMILIES[family])) {
      while (next < rows.length && bytes[rowOffsets[rows[next]]] == family) {
        int row = rows[next++];
        int keyOffset = rowOffsets[row] + 1;
        int valueOffset = valueOffsets[row];
        if (deletedRows.get(row)) {
          file.remove(Arrays.copyOfRange(bytes, keyOffset, valueOffset));
        } else {
          file.put(
              ByteBuffer.wrap(bytes, keyOffset, valueOffset - keyOffset),
              ByteBuffer.wrap(bytes, valueOffset, rowOffsets[row + 1] - valueOffset));
        }
      }
      file.ingest();
    }
    return next;
  }

  /// Returns the latest row for each key, in key order.
  ///
  /// Uses a natural merge sort. The JDK's comparator sorts require boxing, and their JIT
  /// compilation would cost more than they save.
  private int[] sortedRows() {
    int[] rows = latestRows();
    int[] scratch = new int[rows.length];
    int[] ends = findRunEnds(rows);
    for (int runs = ends.length; runs > 1; runs = (runs + 1) / 2) {
      int start = 0;
      for (int run = 0; run < runs; run += 2) {
        int middle = ends[run];
        int end = ends[Math.min(run + 1, runs - 1)];
        merge(rows, start, middle, end, scratch);
        ends[run / 2] = end;
        start = end;
      }
      int[] merged = scratch;
      scratch = rows;
      rows = merged;
    }
    return rows;
  }

  private int[] findRunEnds(int[] rows) {
    int[] ends = new int[rows.length];
    int runs = 0;
    for (int i = 1; i <= rows.length; i++) {
      if (i == rows.length || compare(rows[i - 1], rows[i]) > 0) {
        ends[runs++] = i;
      }
    }
    return Arrays.copyOf(ends, runs);
  }

  /// Merges the sorted runs `[start, middle)` and `[middle, end)`.
  private void merge(int[] from, int start, int middle, int end, int[] to) {
    int left = start;
    int right = middle;
    for (int i = start; i < end; i++) {
      boolean takeLeft = right == end || (left < middle && compare(from[left], from[right]) < 0);
      to[i] = takeLeft ? from[left++] : from[right++];
    }
  }

  /// Orders by column family, then by key.
  private int compare(int a, int b) {
    return Arrays.compareUnsigned(
        bytes, rowOffsets[a], valueOffsets[a], bytes, rowOffsets[b], valueOffsets[b]);
  }

  /// Returns the latest row for each key in insertion order, which is often already key order.
  private int[] latestRows() {
    int[] rows = new int[lastRow - supersededRows.cardinality()];
    int count = 0;
    for (int row = supersededRows.nextClearBit(1);
        row <= lastRow;
        row = supersededRows.nextClearBit(row + 1)) {
      rows[count++] = row;
    }
    return rows;
  }

  /// Removes all rows, retaining the arrays for reuse.
  void clear() {
    if (bytes.length > limit) {
      bytes = new byte[limit];
    }
    Arrays.fill(slots, EMPTY_SLOT);
    deletedRows.clear();
    supersededRows.clear();
    lastRow = 0;
  }
}
