package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.StoredRecord;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A lock-free cache of recently written records, serialized into a ring buffer to avoid allocation
/// and GC copying (decision 8). The `apply` thread is the only writer; any thread can read.
///
/// A cache miss does not imply that the key is absent.
final class RecordCache {
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle SLOT = MethodHandles.arrayElementVarHandle(long[].class);
  private static final VarHandle END = endHandle();

  private static final int RECORD_LENGTH_OFFSET = Integer.BYTES;
  private static final int HASH_OFFSET = 2 * Integer.BYTES;
  private static final int HEADER_BYTES = HASH_OFFSET + Long.BYTES;
  private static final int BYTES_PER_SLOT = 128;
  private static final int MIN_CAPACITY = 1 << 10;
  private static final int MAX_ENTRY_SIZE_DIVISOR = 8;
  private static final int HASH_MULTIPLIER = 0x9e3779b9;

  private final byte[] ring;
  private final long[] slots;

  /// The write position, including any write in progress. Entries that trail it by more than the
  /// capacity have been overwritten.
  private long end;

  /// @param bytes capacity, rounded down to a power of two
  RecordCache(long bytes) {
    int capacity =
        Math.toIntExact(Long.highestOneBit(Math.clamp(bytes, MIN_CAPACITY, Integer.MAX_VALUE)));
    this.ring = new byte[capacity];
    this.slots = new long[capacity / BYTES_PER_SLOT];
    this.end = 2L * capacity; // makes the zero-initialized slots read as evicted
  }

  /// A record and its hash; see [RecordHasher].
  record Entry(StoredRecord record, long hash) {}

  /// Returns the key's latest record or tombstone as of revision `revision`, or `null` on a cache
  /// miss.
  @Nullable StoredRecord find(byte[] key, long revision) {
    Entry entry = find(key);
    return entry == null || entry.record().modRevision() > revision ? null : entry.record();
  }

  /// Returns the most recently cached record for a key, or `null`.
  @Nullable Entry find(byte[] key) {
    long position = (long) SLOT.getAcquire(slots, slot(key));
    if (isEvicted(position)) {
      return null;
    }
    int from = offset(position);
    int keyOffset = from + HEADER_BYTES;
    int recordOffset = keyOffset + key.length;
    // The writer can overwrite these bytes concurrently, so any value read below may be garbage.
    if ((int) INT.get(ring, from) != key.length
        || recordOffset > ring.length
        || !Arrays.equals(ring, keyOffset, recordOffset, key, 0, key.length)) {
      return null;
    }
    int recordLength = (int) INT.get(ring, from + RECORD_LENGTH_OFFSET);
    if (recordLength < 0 || recordLength > ring.length - recordOffset) {
      return null;
    }
    long hash = (long) LONG.get(ring, from + HASH_OFFSET);
    byte[] record = Arrays.copyOfRange(ring, recordOffset, recordOffset + recordLength);
    VarHandle.acquireFence();
    return isEvicted(position) ? null : new Entry(StoredRecord.parse(record), hash);
  }

  private boolean isEvicted(long position) {
    return (long) END.getOpaque(this) - position > ring.length;
  }

  /// Caches a newly written record. Must be called on the `apply` thread.
  void add(byte[] key, StoredRecord record, long hash) {
    int size = HEADER_BYTES + key.length + record.encodedSize();
    if (size > ring.length / MAX_ENTRY_SIZE_DIVISOR) {
      invalidate(key);
      return;
    }
    long position = end;
    if (offset(position) + size > ring.length) {
      position += ring.length - offset(position);
    }
    publishEnd(position + size);
    int from = offset(position);
    INT.set(ring, from, key.length);
    INT.set(ring, from + RECORD_LENGTH_OFFSET, record.encodedSize());
    LONG.set(ring, from + HASH_OFFSET, hash);
    System.arraycopy(key, 0, ring, from + HEADER_BYTES, key.length);
    record.copyTo(ring, from + HEADER_BYTES + key.length);
    SLOT.setRelease(slots, slot(key), position);
  }

  /// Must be called on the `apply` thread.
  void invalidate(byte[] key) {
    SLOT.setRelease(slots, slot(key), 0L);
  }

  /// Removes all records. Must be called on the `apply` thread.
  void clear() {
    publishEnd(end + ring.length + 1);
  }

  private void publishEnd(long newEnd) {
    END.setOpaque(this, newEnd);
    VarHandle.releaseFence();
  }

  private int offset(long position) {
    return (int) position & (ring.length - 1);
  }

  private int slot(byte[] key) {
    return slot(key, slots.length);
  }

  /// Returns a key's position in a table whose size is a power of two.
  static int slot(byte[] key, int tableSize) {
    int mixed = Arrays.hashCode(key) * HASH_MULTIPLIER;
    return (mixed ^ mixed >>> 16) & (tableSize - 1);
  }

  private static VarHandle endHandle() {
    try {
      return MethodHandles.lookup().findVarHandle(RecordCache.class, "end", long.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }
}
