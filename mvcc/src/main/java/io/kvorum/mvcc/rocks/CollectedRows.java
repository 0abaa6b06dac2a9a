package io.kvorum.mvcc.rocks;

import static io.kvorum.mvcc.rocks.StateBatch.REMOVED;
import static io.kvorum.mvcc.rocks.StateBatch.isRemoved;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/// The rows that [BulkRows] writes together. Their bytes are in one array, because the garbage
/// collector would have to copy and visit so many objects again and again.
///
/// ```
/// bytes   ··· | family 1 B | key | value | family 1 B | key | value | ···
///             start        key   value   start of the next row
/// ```
///
/// Rows are numbered from 1, in the order in which they were added. A hash table with linear
/// probing finds the newest row of each key. Several threads may read this while nobody changes it.
final class CollectedRows {
  private static final Family[] FAMILIES = Family.values();
  private static final int HASH_MULTIPLIER = 0x9e3779b9;
  private static final int FREE = 0;
  private static final int ROW_COST = 48; // of the other arrays
  private static final int SMALL_BYTES = 1 << 20;
  private static final int USUAL_CAPACITY = 1 << 10;

  private final int limit;
  private byte[] bytes;
  private int[] starts = new int[USUAL_CAPACITY];
  private int[] values = new int[USUAL_CAPACITY];
  private long[] slots = new long[2 * USUAL_CAPACITY]; // hash of a key 4 B, row 4 B
  private int last;
  private final BitSet removed = new BitSet(); // from the database
  private final BitSet replaced = new BitSet(); // by newer rows

  /// @param limit how many bytes this usually takes, with what it needs for each row
  CollectedRows(int limit) {
    this.limit = limit;
    this.bytes = new byte[Math.min(limit, SMALL_BYTES)];
  }

  int capacity() {
    return bytes.length;
  }

  /// Whether this has room for a row. If it is empty, it has.
  boolean hasRoom(byte[] key, byte[] value) {
    long size = starts[last + 1] + 1L + key.length + value.length;
    return last == 0 || size + (long) ROW_COST * last <= limit;
  }

  /// Sets a row, or removes it from the database.
  ///
  /// @param value [StateBatch#REMOVED] to remove it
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

  @SuppressWarnings("EnumOrdinal") // no file contains it
  private static byte numberOf(Family family) {
    return (byte) family.ordinal();
  }

  /// The slot of this key, or the free one in which it belongs.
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

  /// The newest value of a row, [StateBatch#REMOVED], or `null` if this does not contain the row.
  byte @Nullable [] get(Family family, byte[] key) {
    int row = (int) slots[slotOf(family, key, Arrays.hashCode(key))];
    if (row == FREE) {
      return null;
    }
    return removed.get(row) ? REMOVED : Arrays.copyOfRange(bytes, values[row], starts[row + 1]);
  }

  /// Adds the rows to the database, in one file for each family.
  void writeTo(StateDb db) {
    int[] rows = sorted();
    int next = 0;
    while (next < rows.length) {
      next = writeFamily(db, rows, next);
    }
  }

  /// Writes the rows of one family, which begin at `from`. Returns where the next one begins.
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

  /// The newest row of each key, in the order of the keys.
  ///
  /// A merge sort that starts with what is in order already. The sorts of the JDK need objects to
  /// compare, and the JVM would spend more time on compiling them than they save.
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

  /// Compares families first, and then keys.
  private int compare(int one, int two) {
    return Arrays.compareUnsigned(bytes, starts[one], values[one], bytes, starts[two], values[two]);
  }

  /// The newest row of each key, in the order in which they were added. Often that is already the
  /// order of the keys.
  private int[] newest() {
    int[] rows = new int[last - replaced.cardinality()];
    int count = 0;
    for (int row = replaced.nextClearBit(1); row <= last; row = replaced.nextClearBit(row + 1)) {
      rows[count++] = row;
    }
    return rows;
  }

  /// Removes all rows, and keeps the arrays for the next ones.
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
