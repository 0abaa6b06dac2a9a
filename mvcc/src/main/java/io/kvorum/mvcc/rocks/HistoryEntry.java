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
  static final int ROW_COST = 64;

  private final long main;
  private final int sub;
  private final long cum;
  private final byte[] key;
  private final StoredRecord next;
  private final @Nullable StoredRecord old;

  private HistoryEntry(byte[] rowKey, byte[] value) {
    this.main = KeyLayout.historyMain(rowKey);
    this.sub = KeyLayout.historySub(rowKey);
    ByteReader in = new ByteReader(value, 0, value.length);
    int flags = in.u8();
    if ((flags & ~OLD_PRESENT) != 0) {
      throw StorageFailure.damaged("entry %d.%d with flags %02x", main, sub, flags);
    }
    this.cum = in.varint();
    int keySize = in.varint31();
    int keyFrom = in.skip(keySize);
    this.key = Arrays.copyOfRange(value, keyFrom, keyFrom + keySize);
    int nextSize = in.varint31();
    int nextFrom = in.skip(nextSize);
    this.next = StoredRecord.parse(value, nextFrom, nextFrom + nextSize);
    if (next.modMain() != main || next.modSub() != sub) {
      throw StorageFailure.damaged(
          "entry %d.%d holds record %d.%d", main, sub, next.modMain(), next.modSub());
    }
    if (flags == OLD_PRESENT) {
      this.old = StoredRecord.parse(value, in.position(), in.end());
    } else {
      in.expectEnd();
      this.old = null;
    }
  }

  public static HistoryEntry parse(byte[] rowKey, byte[] value) {
    return new HistoryEntry(rowKey, value);
  }

  /// Encodes an entry. `cum` must already include the entry's own cost.
  public static byte[] encode(long cum, byte[] key, StoredRecord next, @Nullable StoredRecord old) {
    int size =
        1
            + ByteWriter.varintSize(cum)
            + ByteWriter.varintSize(key.length)
            + key.length
            + ByteWriter.varintSize(next.encodedSize())
            + next.encodedSize()
            + (old == null ? 0 : old.encodedSize());
    ByteWriter out = new ByteWriter(size);
    out.u8(old == null ? 0 : OLD_PRESENT);
    out.varint(cum);
    out.varint(key.length);
    out.raw(key, 0, key.length);
    out.varint(next.encodedSize());
    out.raw(next.bytes(), next.from(), next.to());
    if (old != null) {
      out.raw(old.bytes(), old.from(), old.to());
    }
    return out.filled();
  }

  /// Re-encodes this entry without the replaced record.
  public byte[] withoutOld() {
    return encode(cum, key, next, null);
  }

  /// Returns an entry's contribution to the history size (spec/mvcc.md §8), based on logical rather
  /// than encoded lengths.
  public static long cost(byte[] key, StoredRecord next, @Nullable StoredRecord old) {
    return ROW_COST + (long) key.length + next.valueSize() + (old == null ? 0 : old.valueSize());
  }

  public long main() {
    return main;
  }

  public int sub() {
    return sub;
  }

  public long cum() {
    return cum;
  }

  /// Returns the user key, which must not be modified.
  public byte[] key() {
    return key;
  }

  public StoredRecord next() {
    return next;
  }

  public @Nullable StoredRecord old() {
    return old;
  }
}
