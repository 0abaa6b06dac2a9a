package io.kvorum.mvcc.rocks;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A row in the `history` column family: a key's new record and the record it replaced
/// (spec/mvcc.md §2.3).
///
/// | field | encoding | |
/// |---|---|---|
/// | flags | 1 B | bit 0: old present; bits 1–2: the cause, or 0 if there is no metadata |
/// | cum | varint | cumulative history size through this entry (spec/mvcc.md §8) |
/// | metadata | varint time, varint length, user | only if there is a cause |
/// | key | varint length, bytes | |
/// | new | varint length, record | tombstone = DELETE, live = PUT |
/// | old | remaining bytes; only if bit 0 is set | live record or tombstone |
public final class HistoryEntry {
  private static final int OLD_PRESENT = 1;
  private static final int CAUSE_SHIFT = 1;
  private static final int CAUSE_MASK = 3 << CAUSE_SHIFT;
  private static final byte[] NO_METADATA = {};

  /// The approximate memory overhead of an entry that has been read.
  private static final int OVERHEAD_BYTES = 64;

  private final long mainRevision;
  private final int subRevision;
  private final long cumulativeSize;
  private final @Nullable RevisionMetadata metadata;
  private final byte[] key;
  private final StoredRecord newRecord;
  private final @Nullable StoredRecord oldRecord;

  private HistoryEntry(byte[] rowKey, byte[] value) {
    this.mainRevision = KeyLayout.parseMainRevision(rowKey);
    this.subRevision = KeyLayout.parseSubRevision(rowKey);
    ByteReader in = new ByteReader(value, 0, value.length);
    int flags = in.readUnsignedByte();
    boolean hasMetadata = (flags & CAUSE_MASK) != 0;
    if ((flags & ~(OLD_PRESENT | CAUSE_MASK)) != 0 || (hasMetadata && subRevision != 0)) {
      throw StorageException.corruption(
          "history entry %d.%d has invalid flags %02x", mainRevision, subRevision, flags);
    }
    this.cumulativeSize = in.readVarint();
    this.metadata =
        hasMetadata
            ? RevisionMetadata.readFrom(in, value, (flags & CAUSE_MASK) >> CAUSE_SHIFT)
            : null;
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
    if ((flags & OLD_PRESENT) != 0) {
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
      long cumulativeSize,
      @Nullable RevisionMetadata metadata,
      byte[] key,
      StoredRecord newRecord,
      @Nullable StoredRecord oldRecord) {
    byte[] author = metadata == null ? NO_METADATA : metadata.encode();
    int size =
        1
            + ByteWriter.varintSize(cumulativeSize)
            + author.length
            + ByteWriter.varintSize(key.length)
            + key.length
            + ByteWriter.varintSize(newRecord.encodedSize())
            + newRecord.encodedSize()
            + (oldRecord == null ? 0 : oldRecord.encodedSize());
    ByteWriter out = new ByteWriter(size);
    out.writeByte(
        (oldRecord == null ? 0 : OLD_PRESENT)
            | (metadata == null ? 0 : metadata.causeCode() << CAUSE_SHIFT));
    out.writeVarint(cumulativeSize);
    out.writeBytes(author, 0, author.length);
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
    return encode(cumulativeSize, metadata, key, newRecord, null);
  }

  /// Returns the approximate size of this entry in memory, once its values have been loaded.
  public long loadedBytes() {
    return OVERHEAD_BYTES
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

  /// Returns the revision's metadata, or `null` if this is not the revision's first entry or the
  /// revision was restored from a backup.
  public @Nullable RevisionMetadata metadata() {
    return metadata;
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
