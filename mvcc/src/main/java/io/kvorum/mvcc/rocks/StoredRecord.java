package io.kvorum.mvcc.rocks;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A version of a key, either a live record or a tombstone, decoded in place (spec/mvcc.md §2.1,
/// §2.2).
///
/// | field | encoding | |
/// |---|---|---|
/// | flags | 1 B | bits 0–1: 1 live, 2 tombstone; bit 2: lease present; bit 3: value by reference; bits 4–5: the cause, or 0; others 0 |
/// | mod main, mod sub | varint, varint | |
/// | create | varint (mod main − create main), varint create sub | first put of this generation |
/// | ordinal | varint ≥ 1 | position in the chain (mvcc-K2), not the version |
/// | version | varint | live only |
/// | lease | 8 B | only if flagged, never 0 |
/// | metadata | varint time, varint length, user | live only, and only if there is a cause |
/// | pointers | varint (mod main − pointer main), varint sub | per i ≥ 1 with 8^i ≤ ordinal (mvcc-K3) |
/// | value | remaining bytes | live only; if flagged, a [ValueRef]: varint ID, varint size, checksum 4 B |
///
/// Immutable. The encoded bytes are retained because history entries copy them verbatim.
public final class StoredRecord {
  static final int LIVE = 1;
  static final int TOMBSTONE = 2;
  static final int KIND_MASK = 3;
  static final int LEASE_FLAG = 4;
  static final int VALUE_REF_FLAG = 8;
  static final int CAUSE_SHIFT = 4;
  private static final int CAUSE_MASK = 3 << CAUSE_SHIFT;

  private final byte[] bytes;
  private final int from;
  private final int to;
  private final boolean live;
  private final long modRevision;
  private final int modSubRevision;
  private final long createRevision;
  private final int createSubRevision;
  private final long ordinal;
  private final long version;
  private final long lease;
  private final int metadataOffset;
  private final int pointersOffset;
  private final int valueOffset;
  private final @Nullable ValueRef valueRef;

  private StoredRecord(byte[] bytes, int from, int to) {
    this.bytes = bytes;
    this.from = from;
    this.to = to;
    ByteReader in = new ByteReader(bytes, from, to);
    int flags = in.readUnsignedByte();
    this.live = isLive(flags);
    this.modRevision = in.readVarint();
    this.modSubRevision = in.readVarint31();
    this.createRevision = resolveDelta(in.readVarint());
    this.createSubRevision = in.readVarint31();
    this.ordinal = in.readVarint();
    if (ordinal < 1) {
      throw StorageException.corruption("invalid record ordinal: %d", ordinal);
    }
    this.version = live ? in.readVarint() : 0;
    this.lease = (flags & LEASE_FLAG) != 0 ? in.readFixed64() : 0;
    this.metadataOffset = in.position();
    if ((flags & CAUSE_MASK) != 0) {
      in.readVarint();
      in.skip(in.readVarint31());
    }
    this.pointersOffset = in.position();
    for (int level = levels(ordinal); level > 0; level--) {
      resolveDelta(in.readVarint());
      in.readVarint31();
    }
    this.valueOffset = in.position();
    this.valueRef = (flags & VALUE_REF_FLAG) != 0 ? ValueRef.readFrom(in) : null;
    if (!live || valueRef != null) {
      in.expectEnd();
    }
  }

  /// Decodes a value from the `latest` or `deleted` column family.
  public static StoredRecord parse(byte[] bytes) {
    return new StoredRecord(bytes, 0, bytes.length);
  }

  public static StoredRecord parse(byte[] bytes, int from, int to) {
    return new StoredRecord(bytes, from, to);
  }

  /// Returns the number of skip pointers for this ordinal: the largest i with 8^i ≤ ordinal.
  static int levels(long ordinal) {
    return (Long.SIZE - 1 - Long.numberOfLeadingZeros(ordinal)) / 3;
  }

  private static boolean isLive(int flags) {
    int kind = flags & KIND_MASK;
    int validFlags =
        kind == LIVE ? KIND_MASK | LEASE_FLAG | VALUE_REF_FLAG | CAUSE_MASK : KIND_MASK;
    if ((kind != LIVE && kind != TOMBSTONE) || (flags & ~validFlags) != 0) {
      throw StorageException.corruption("invalid record flags: %02x", flags);
    }
    return kind == LIVE;
  }

  private long resolveDelta(long delta) {
    if (delta > modRevision) {
      throw StorageException.corruption(
          "revision %d has out-of-range delta %d", modRevision, delta);
    }
    return modRevision - delta;
  }

  public boolean isLive() {
    return live;
  }

  public long modRevision() {
    return modRevision;
  }

  public int modSubRevision() {
    return modSubRevision;
  }

  public long createRevision() {
    return createRevision;
  }

  public int createSubRevision() {
    return createSubRevision;
  }

  public long ordinal() {
    return ordinal;
  }

  public long version() {
    return version;
  }

  /// Returns the ID of the attached lease, or 0 for none.
  public long lease() {
    return lease;
  }

  /// Returns when and by whom a live record was written, or `null` if that is unknown.
  public @Nullable RevisionMetadata metadata() {
    int causeCode = (bytes[from] & CAUSE_MASK) >> CAUSE_SHIFT;
    return causeCode == 0
        ? null
        : RevisionMetadata.readFrom(
            new ByteReader(bytes, metadataOffset, pointersOffset), bytes, causeCode);
  }

  /// Decodes the skip pointers. This is done on demand, because most records are read only for
  /// their value.
  SkipPointers pointers() {
    int levels = levels(ordinal);
    long[] mainRevisions = new long[levels];
    int[] subRevisions = new int[levels];
    ByteReader in = new ByteReader(bytes, pointersOffset, valueOffset);
    for (int level = 0; level < levels; level++) {
      mainRevisions[level] = modRevision - in.readVarint();
      subRevisions[level] = in.readVarint31();
    }
    return new SkipPointers(mainRevisions, subRevisions);
  }

  /// A record's skip pointers, starting at level 1.
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record SkipPointers(long[] mainRevisions, int[] subRevisions) {
    static final SkipPointers NONE = new SkipPointers(new long[0], new int[0]);

    int levels() {
      return mainRevisions.length;
    }

    long mainRevision(int level) {
      return mainRevisions[level - 1];
    }

    int subRevision(int level) {
      return subRevisions[level - 1];
    }
  }

  /// Returns the farthest skip pointer at or after (`endRevision`, `endSubRevision`), or the
  /// record's own revision if there is none (mvcc-K5).
  public SkipTarget farthestPointer(long endRevision, int endSubRevision) {
    SkipPointers skipPointers = pointers();
    for (int level = skipPointers.levels(); level > 0; level--) {
      long mainRevision = skipPointers.mainRevision(level);
      if (mainRevision > endRevision
          || (mainRevision == endRevision && skipPointers.subRevision(level) >= endSubRevision)) {
        return new SkipTarget(mainRevision, skipPointers.subRevision(level));
      }
    }
    return new SkipTarget(modRevision, modSubRevision);
  }

  /// The revision of the next history entry to read.
  public record SkipTarget(long mainRevision, int subRevision) {}

  /// Returns this record, or a copy if it would otherwise retain a much larger backing array.
  public StoredRecord trimToSize() {
    return bytes.length <= 4L * encodedSize() ? this : parse(Arrays.copyOfRange(bytes, from, to));
  }

  /// Returns the backing array, which must not be modified.
  public byte[] bytes() {
    return bytes;
  }

  int from() {
    return from;
  }

  int to() {
    return to;
  }

  public int encodedSize() {
    return to - from;
  }

  /// Copies the encoded record into `target`, starting at `offset`.
  public void copyTo(byte[] target, int offset) {
    System.arraycopy(bytes, from, target, offset, to - from);
  }

  /// Returns the encoded record, which must not be modified.
  public byte[] encoded() {
    return encodedSize() == bytes.length ? bytes : Arrays.copyOfRange(bytes, from, to);
  }

  /// Returns the reference to the value, or `null` if the value is inline; see [ValueTable#get].
  public @Nullable ValueRef valueRef() {
    return valueRef;
  }

  ByteString inlineValue() {
    return UnsafeByteOperations.unsafeWrap(bytes, valueOffset, to - valueOffset);
  }

  /// Returns the offset of an inline value in [#bytes()]. Its length is [#valueSize()].
  public int valueOffset() {
    return valueOffset;
  }

  /// Returns the uncompressed length of the value, wherever it is stored; 0 for a tombstone.
  public int valueSize() {
    return valueRef == null ? to - valueOffset : valueRef.size();
  }
}
