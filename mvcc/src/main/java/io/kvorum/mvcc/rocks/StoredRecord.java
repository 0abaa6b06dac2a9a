package io.kvorum.mvcc.rocks;

import java.nio.ByteBuffer;
import java.util.Arrays;

/// A version of a key, either a live record or a tombstone, decoded in place (spec/mvcc.md §2.1,
/// §2.2).
///
/// | field | encoding | |
/// |---|---|---|
/// | flags | 1 B | bits 0–1: 1 live, 2 tombstone; bit 2: lease present; others 0 |
/// | mod main, mod sub | varint, varint | |
/// | create | varint (mod main − create main), varint create sub | first put of this generation |
/// | ordinal | varint ≥ 1 | position in the chain (mvcc-K2), not the version |
/// | version | varint | live only |
/// | lease | 8 B | only if flagged, never 0 |
/// | pointers | varint (mod main − pointer main), varint sub | per i ≥ 1 with 8^i ≤ ordinal (mvcc-K3) |
/// | value | remaining bytes | live only |
///
/// Immutable. The encoded bytes are retained because history entries copy them verbatim.
public final class StoredRecord {
  static final int LIVE = 1;
  static final int TOMBSTONE = 2;
  static final int KIND_MASK = 3;
  static final int LEASE_FLAG = 4;

  private final byte[] bytes;
  private final int from;
  private final int to;
  private final boolean live;
  private final long modMain;
  private final int modSub;
  private final long createMain;
  private final int createSub;
  private final long ordinal;
  private final long version;
  private final long lease;
  private final int pointersOffset;
  private final int valueOffset;

  private StoredRecord(byte[] bytes, int from, int to) {
    this.bytes = bytes;
    this.from = from;
    this.to = to;
    ByteReader in = new ByteReader(bytes, from, to);
    int flags = in.u8();
    this.live = isLive(flags);
    this.modMain = in.varint();
    this.modSub = in.varint31();
    this.createMain = resolveDelta(in.varint());
    this.createSub = in.varint31();
    this.ordinal = in.varint();
    if (ordinal < 1) {
      throw StorageException.corruption("invalid record ordinal: %d", ordinal);
    }
    this.version = live ? in.varint() : 0;
    this.lease = (flags & LEASE_FLAG) != 0 ? in.fixed64() : 0;
    this.pointersOffset = in.position();
    for (int level = levels(ordinal); level > 0; level--) {
      resolveDelta(in.varint());
      in.varint31();
    }
    this.valueOffset = in.position();
    if (!live) {
      in.expectEnd();
    }
  }

  /// Decodes a value from the `latest` or `deleted` column family.
  public static StoredRecord parse(byte[] bytes) {
    return new StoredRecord(bytes, 0, bytes.length);
  }

  static StoredRecord parse(byte[] bytes, int from, int to) {
    return new StoredRecord(bytes, from, to);
  }

  /// Returns the number of skip pointers for this ordinal: the largest i with 8^i ≤ ordinal.
  static int levels(long ordinal) {
    return (Long.SIZE - 1 - Long.numberOfLeadingZeros(ordinal)) / 3;
  }

  private static boolean isLive(int flags) {
    int kind = flags & KIND_MASK;
    int allowed = kind == LIVE ? KIND_MASK | LEASE_FLAG : KIND_MASK;
    if ((kind != LIVE && kind != TOMBSTONE) || (flags & ~allowed) != 0) {
      throw StorageException.corruption("invalid record flags: %02x", flags);
    }
    return kind == LIVE;
  }

  private long resolveDelta(long delta) {
    if (delta > modMain) {
      throw StorageException.corruption("revision %d has out-of-range delta %d", modMain, delta);
    }
    return modMain - delta;
  }

  public boolean isLive() {
    return live;
  }

  public long modMain() {
    return modMain;
  }

  public int modSub() {
    return modSub;
  }

  public long createMain() {
    return createMain;
  }

  public int createSub() {
    return createSub;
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

  /// Decodes the skip pointers. This is done on demand, because most records are read only for
  /// their value.
  SkipPointers pointers() {
    int levels = levels(ordinal);
    long[] mains = new long[levels];
    int[] subs = new int[levels];
    ByteReader in = new ByteReader(bytes, pointersOffset, valueOffset);
    for (int level = 0; level < levels; level++) {
      mains[level] = modMain - in.varint();
      subs[level] = in.varint31();
    }
    return new SkipPointers(mains, subs);
  }

  /// A record's skip pointers, starting at level 1.
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record SkipPointers(long[] mains, int[] subs) {
    static final SkipPointers NONE = new SkipPointers(new long[0], new int[0]);

    int levels() {
      return mains.length;
    }

    long main(int level) {
      return mains[level - 1];
    }

    int sub(int level) {
      return subs[level - 1];
    }
  }

  /// Returns the farthest skip pointer at or after (`endMain`, `endSub`), or the record's own
  /// revision if there is none (mvcc-K5).
  public Target farthestPointer(long endMain, int endSub) {
    SkipPointers skipPointers = pointers();
    for (int level = skipPointers.levels(); level > 0; level--) {
      long main = skipPointers.main(level);
      if (main > endMain || (main == endMain && skipPointers.sub(level) >= endSub)) {
        return new Target(main, skipPointers.sub(level));
      }
    }
    return new Target(modMain, modSub);
  }

  /// The revision of the next history entry to read.
  public record Target(long main, int sub) {}

  /// Returns this record, or a copy if it would otherwise retain a much larger backing array.
  public StoredRecord detached() {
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

  /// Appends the encoded record to `target`.
  public void copyTo(ByteBuffer target) {
    target.put(bytes, from, to - from);
  }

  /// Returns the offset of the value in [#bytes()]. Its length is [#valueSize()].
  public int valueOffset() {
    return valueOffset;
  }

  public int valueSize() {
    return to - valueOffset;
  }
}
