package io.kvorum.mvcc.rocks;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A row in the `history` column family: a key's new record and the record it replaced
/// (spec/mvcc.md §2.3).
///
/// | field | encoding | |
/// |---|---|---|
/// | flags | 1 B | bit 0: old present; bit 1 (value by reference) is reserved and rejected |
/// | cum | varint | cumulative history size through this entry (spec/mvcc.md §8) |
/// | key | varint length, bytes | |
/// | new | varint length, record | tombstone = DELETE, live = PUT |
/// | old | remaining bytes; only if bit 0 is set | live record or tombstone |
public final class HistoryEntry {
  private static final int OLD_PRESENT = 1;

  /// The fixed overhead charged per history entry and per live key (spec/mvcc.md §8). Part of the
  /// format.
  static final int ROW_OVERHEAD_BYTES = 64;

  private final long mainRevision;
  private final int subRevision;
  private final long cumulativeSize;
  private final byte[] key;
  private final StoredRecord newRecord;
  private final @Nullable StoredRecord oldRecord;

  private HistoryEntry(byte[] rowKey, byte[] value) {
    this.mainRevision = KeyLayout.parseMainRevision(rowKey);
    this.subRevision = KeyLayout.parseSubRevision(rowKey);
    ByteReader in = new ByteReader(value, 0, value.length);
    int flags = in.readUnsignedByte();
    if ((flags & ~OLD_PRESENT) != 0) {
      throw StorageException.corruption(
          "history entry %d.%d has invalid flags %02x", mainRevision, subRevision, flags);
    }
    this.cumulativeSize = in.readVarint();
    int keySize = in.readVarint31();
    int keyOffset = in.skip(keySize);
    this.key = Arrays.copyOfRange(value, keyOffset, keyOffset + keySize);
    int newSize = in.readVarint31();
    int newOffset = in.skip(newSize);
    this.newRecord = StoredRecord.parse(value, newOffset, newOffset + newSize);
    if (newRecord.modRevision() != mainRevision || newRecord.modSubRevision() != subRevision) {
      throw StorageException.corruption(
          "history entry %d.%d does not match record revision %d.%d",
          mainRevision, subRevision, newRecord.modRevision(), newRecord.modSubRevision());
    }
    if (flags == OLD_PRESENT) {
      this.oldRecord = StoredRecord.parse(value, in.position(), in.end());
    } else {
      in.expectEnd();
      this.oldRecord = null;
    }
  }

  public static HistoryEntry parse(byte[] rowKey, byte[] value) {
    return new HistoryEntry(rowKey, value);
  }

  /// Encodes an entry. `cumulativeSize` must already include the size of this entry.
  public static byte[] encode(
      long cumulativeSize, byte[] key, StoredRecord newRecord, @Nullable StoredRecord oldRecord) {
    int size =
        1
            + ByteWriter.varintSize(cumulativeSize)
            + ByteWriter.varintSize(key.length)
            + key.length
            + ByteWriter.varintSize(newRecord.encodedSize())
            + newRecord.encodedSize()
            + (oldRecord == null ? 0 : oldRecord.encodedSize());
    ByteWriter out = new ByteWriter(size);
    out.writeByte(oldRecord == null ? 0 : OLD_PRESENT);
    out.writeVarint(cumulativeSize);
    out.writeVarint(key.length);
    out.writeBytes(key, 0, key.length);
    out.writeVarint(newRecord.encodedSize());
    out.writeBytes(newRecord.bytes(), newRecord.from(), newRecord.to());
    if (oldRecord != null) {
      out.writeBytes(oldRecord.bytes(), oldRecord.from(), oldRecord.to());
    }
    return out.finish();
  }

  /// Re-encodes this entry without the replaced record.
  public byte[] encodeWithoutOldRecord() {
    return encode(cumulativeSize, key, newRecord, null);
  }

  /// Returns an entry's contribution to the history size (spec/mvcc.md §8), based on logical rather
  /// than encoded lengths.
  public static long logicalSize(
      byte[] key, StoredRecord newRecord, @Nullable StoredRecord oldRecord) {
    return ROW_OVERHEAD_BYTES
        + (long) key.length
        + newRecord.valueSize()
        + (oldRecord == null ? 0 : oldRecord.valueSize());
  }

  public long mainRevision() {
    return mainRevision;
  }

  public int subRevision() {
    return subRevision;
  }

  public long cumulativeSize() {
    return cumulativeSize;
  }

  /// Returns the user key, which must not be modified.
  public byte[] key() {
    return key;
  }

  public StoredRecord newRecord() {
    return newRecord;
  }

  public @Nullable StoredRecord oldRecord() {
    return oldRecord;
  }
}
