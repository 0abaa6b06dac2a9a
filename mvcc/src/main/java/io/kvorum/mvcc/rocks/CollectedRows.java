package io.kvorum.mvcc.rocks;

import static io.kvorum.mvcc.rocks.StateBatch.REMOVED;
import static io.kvorum.mvcc.rocks.StateBatch.isRemoved;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/// A write buffer for [BulkRows]. Rows are packed into a single array, since an object per row
/// would be expensive for the GC to trace and copy.
///
/// ```
/// bytes   ··· | family 1 B | key | value | family 1 B | key | value | ···
///             start        key   value   start of the next row
/// ```
///
/// Rows are numbered from 1 in insertion order. A linear-probing hash table maps each key to its
/// latest row. Concurrent reads are safe in the absence of writes.
final class CollectedRows {
  private static final Family[] FAMILIES = Family.values();
  private static final int HASH_MULTIPLIER = 0x9e3779b9;
  private static final int FREE = 0;
  private static final int ROW_COST = 48; // per-row overhead in the index arrays
  private static final int SMALL_BYTES = 1 << 20;
  private static final int USUAL_CAPACITY = 1 << 10;

  private final int limit;
  private byte[] bytes;
  private int[] starts = new int[USUAL_CAPACITY];
  private int[] values = new int[USUAL_CAPACITY];
  private long[] slots = new long[2 * USUAL_CAPACITY]; // key hash 4 B, row 4 B
  private int last;
  private final BitSet removed = new BitSet(); // deletion markers
  private final BitSet replaced = new BitSet(); // superseded by a later row

  /// @param limit the soft size limit in bytes, including per-row overhead
  CollectedRows(int limit) {
    this.limit = limit;
    this.bytes = new byte[Math.min(limit, SMALL_BYTES)];
  }

  int capacity() {
    return bytes.length;
  }

  /// Returns whether the row fits. An empty buffer accepts any row.
  boolean hasRoom(byte[] key, byte[] value) {
    long size = starts[last + 1] + 1L + key.length + value.length;
    return last == 0 || size + (long) ROW_COST * last <= limit;
  }

  /// Adds a put or a delete.
  ///
  /// @param value [StateBatch#REMOVED] for a delete
  void put(Family family, byte[] key, byte[] value) {
    int row = ++last;
    if (row + 1 == starts.length) {
      enlarge();
    }
    int start = starts[row];
    int valueFrom = start + 1 + key.length;
    int end = valueFrom + value.length;
    if (end > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(end, limit));
    }
    bytes[start] = numberOf(family);
    System.arraycopy(key, 0, bytes, start + 1, key.length);
    System.arraycopy(value, 0, bytes, valueFrom, value.length);
    values[row] = valueFrom;
    starts[row + 1] = end;
    removed.set(row, isRemoved(value));

    int hash = Arrays.hashCode(key);
    int slot = slotOf(family, key, hash);
    if (slots[slot] != FREE) {
      replaced.set((int) slots[slot]);
    }
    slots[slot] = (long) hash << Integer.SIZE | row;
  }

  @SuppressWarnings("EnumOrdinal") // never persisted
  private static byte numberOf(Family family) {
    return (byte) family.ordinal();
  }

  /// Returns the slot that holds this key, or the free slot to insert it into.
  private int slotOf(Family family, byte[] key, int hash) {
    int slot = firstSlot(hash);
    while (slots[slot] != FREE && !isAt(slots[slot], family, key, hash)) {
      slot = (slot + 1) & (slots.length - 1);
    }
    return slot;
  }

  private int firstSlot(int hash) {
    return (hash * HASH_MULTIPLIER) >>> (Integer.numberOfLeadingZeros(slots.length) + 1);
  }

  private boolean isAt(long slot, Family family, byte[] key, int hash) {
    if (slot >> Integer.SIZE != hash) {
      return false;
    }
    int row = (int) slot;
    int start = starts[row];
    return bytes[start] == numberOf(family)
        && Arrays.equals(bytes, start + 1, values[row], key, 0, key.length);
  }

  private void enlarge() {
    starts = Arrays.copyOf(starts, 2 * starts.length);
    values = Arrays.copyOf(values, starts.length);
    long[] rows = slots;
    slots = new long[2 * starts.length];
    for (long row : rows) {
      if (row != FREE) {
        int slot = firstSlot((int) (row >> Integer.SIZE));
        while (slots[slot] != FREE) {
          slot = (slot + 1) & (slots.length - 1);
        }
        slots[slot] = row;
      }
    }
  }

  /// Returns the key's latest value, [StateBatch#REMOVED], or `null` if it is not in this buffer.
  byte @Nullable [] get(Family family, byte[] key) {
    int row = (int) slots[slotOf(family, key, Arrays.hashCode(key))];
    if (row == FREE) {
      return null;
    }
    return removed.get(row) ? REMOVED : Arrays.copyOfRange(bytes, values[row], starts[row + 1]);
  }

  /// Ingests the rows into the database as one SST file per column family.
  void writeTo(StateDb db) {
    int[] rows = sorted();
    int next = 0;
    while (next < rows.length) {
      next = writeFamily(db, rows, next);
    }
  }

  /// Writes one column family's rows, starting at `from`. Returns the start of the next column
  /// family.
  private int writeFamily(StateDb db, int[] rows, int from) {
    byte family = bytes[starts[rows[from]]];
    int next = from;
    try (NewFile file = db.newFile(FAMILIES[family])) {
      while (next < rows.length && bytes[starts[rows[next]]] == family) {
        int row = rows[next++];
        int keyFrom = starts[row] + 1;
        int valueFrom = values[row];
        if (removed.get(row)) {
          file.remove(Arrays.copyOfRange(bytes, keyFrom, valueFrom));
        } else {
          file.put(
              ByteBuffer.wrap(bytes, keyFrom, valueFrom - keyFrom),
              ByteBuffer.wrap(bytes, valueFrom, starts[row + 1] - valueFrom));
        }
      }
      file.complete();
    }
    return next;
  }

  /// Returns the latest row for each key, in key order.
  ///
  /// Uses a natural merge sort. The JDK's comparator sorts require boxing, and their JIT
  /// compilation would cost more than they save.
  private int[] sorted() {
    int[] rows = newest();
    int[] spare = new int[rows.length];
    int[] ends = endsOfRuns(rows);
    for (int runs = ends.length; runs > 1; runs = (runs + 1) / 2) {
      int start = 0;
      for (int run = 0; run < runs; run += 2) {
        int middle = ends[run];
        int end = ends[Math.min(run + 1, runs - 1)];
        merge(rows, start, middle, end, spare);
        ends[run / 2] = end;
        start = end;
      }
      int[] merged = spare;
      spare = rows;
      rows = merged;
    }
    return rows;
  }

  private int[] endsOfRuns(int[] rows) {
    int[] ends = new int[rows.length];
    int runs = 0;
    for (int at = 1; at <= rows.length; at++) {
      if (at == rows.length || compare(rows[at - 1], rows[at]) > 0) {
        ends[runs++] = at;
      }
    }
    return Arrays.copyOf(ends, runs);
  }

  /// Merges the sorted runs `[start, middle)` and `[middle, end)`.
  private void merge(int[] from, int start, int middle, int end, int[] to) {
    int left = start;
    int right = middle;
    for (int at = start; at < end; at++) {
      boolean isLeft = right == end || (left < middle && compare(from[left], from[right]) < 0);
      to[at] = isLeft ? from[left++] : from[right++];
    }
  }

  /// Orders by column family, then by key.
  private int compare(int one, int two) {
    return Arrays.compareUnsigned(bytes, starts[one], values[one], bytes, starts[two], values[two]);
  }

  /// Returns the latest row for each key in insertion order, which is often already key order.
  private int[] newest() {
    int[] rows = new int[last - replaced.cardinality()];
    int count = 0;
    for (int row = replaced.nextClearBit(1); row <= last; row = replaced.nextClearBit(row + 1)) {
      rows[count++] = row;
    }
    return rows;
  }

  /// Removes all rows, retaining the arrays for reuse.
  void clear() {
    if (bytes.length > limit) {
      bytes = new byte[limit];
    }
    Arrays.fill(slots, FREE);
    removed.clear();
    replaced.clear();
    last = 0;
  }
}
