package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueRef;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Computes 64-bit hashes of the client-visible fields of records and events (spec/mvcc.md §7).
/// Hashes are combined by addition, so order does not matter. Not thread-safe.
final class RecordHasher {
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final long GOLDEN_GAMMA = 0x9e3779b97f4a7c15L;
  private static final int LIVE = 1;
  private static final int DELETE = 3;
  private static final int MAX_VARINT_BYTES = 5;
  private static final int FIXED_BYTES = 1 + MAX_VARINT_BYTES + 5 * Long.BYTES;

  private final CRC32C crc32c = new CRC32C();
  private final CRC32 crc32 = new CRC32();
  private byte[] scratch = new byte[256];

  /// The SplitMix64 finalizer.
  static long mix(long value) {
    long mixed = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
    return mixed ^ (mixed >>> 31);
  }

  /// Extends the hash of a sequence by one value.
  static long combine(long hash, long value) {
    return mix((hash ^ value) + GOLDEN_GAMMA);
  }

  /// Hashes a key's record. Returns 0 for a tombstone or `null`, so that absent keys do not affect
  /// the sum.
  long hash(byte[] key, @Nullable StoredRecord record) {
    if (record == null || !record.isLive()) {
      return 0;
    }
    int size = writeHeader(LIVE, key);
    size = append(key, size);
    size = appendFixed64(size, record.createRevision());
    size = appendFixed64(size, record.modRevision());
    size = appendFixed64(size, record.version());
    size = appendFixed64(size, record.lease());
    ValueRef ref = record.valueRef();
    if (ref != null) {
      size =
          appendFixed64(
              size, (long) ref.size() << Integer.SIZE | Integer.toUnsignedLong(ref.checksum()));
      return hash64(size, key, 0, 0);
    }
    return hash64(size, record.bytes(), record.valueOffset(), record.valueSize());
  }

  /// Hashes the event that wrote `record`.
  ///
  /// @param recordHash the record's [#hash]
  long hashEvent(byte[] key, StoredRecord record, long recordHash) {
    if (record.isLive()) {
      return mix(recordHash ^ mix(record.modSubRevision() + 2L));
    }
    scratch = ensureCapacity(scratch, FIXED_BYTES + key.length);
    scratch[0] = DELETE;
    int size = appendFixed64(1, record.modRevision());
    INT.set(scratch, size, record.modSubRevision());
    size = appendVarint(size + Integer.BYTES, key.length);
    size = append(key, size);
    return hash64(size, key, 0, 0);
  }

  /// Hashes a row from another column family (mvcc-H4). `family` distinguishes identical rows in
  /// different column families.
  long hashRow(int family, byte[] key, byte[] value) {
    int size = append(key, writeHeader(family, key));
    return hash64(size, value, 0, value.length);
  }

  private int writeHeader(int kind, byte[] key) {
    scratch = ensureCapacity(scratch, FIXED_BYTES + key.length);
    scratch[0] = (byte) kind;
    return appendVarint(1, key.length);
  }

  private static byte[] ensureCapacity(byte[] bytes, int size) {
    return bytes.length >= size ? bytes : new byte[2 * size];
  }

  private int append(byte[] bytes, int offset) {
    System.arraycopy(bytes, 0, scratch, offset, bytes.length);
    return offset + bytes.length;
  }

  private int appendVarint(int offset, int value) {
    int position = offset;
    int remaining = value;
    while (remaining >= 0x80) {
      scratch[position++] = (byte) (remaining | 0x80);
      remaining >>>= 7;
    }
    scratch[position++] = (byte) remaining;
    return position;
  }

  private int appendFixed64(int offset, long value) {
    LONG.set(scratch, offset, value);
    return offset + Long.BYTES;
  }

  /// Hashes the first `size` bytes of the scratch buffer followed by a range of `tail`.
  private long hash64(int size, byte[] tail, int from, int length) {
    crc32c.reset();
    crc32c.update(scratch, 0, size);
    crc32c.update(tail, from, length);
    crc32.reset();
    crc32.update(scratch, 0, size);
    crc32.update(tail, from, length);
    long combined = crc32c.getValue() << Integer.SIZE | crc32.getValue();
    return mix(combined + GOLDEN_GAMMA * ((long) size + length));
  }
}
