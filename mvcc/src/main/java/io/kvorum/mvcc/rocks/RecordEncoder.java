package io.kvorum.mvcc.rocks;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.StoredRecord.SkipPointers;
import org.jspecify.annotations.Nullable;

/// Encodes the record for a put or delete and links it to its predecessor (spec/mvcc.md §2, rules
/// mvcc-K1 to mvcc-K3).
public final class RecordEncoder {
  private final long main;
  private final int sub;
  private final long compacted;

  /// `compacted` is the logical compacted revision when the change is applied, so that all members
  /// reset ordinals at the same change (mvcc-K2).
  private RecordEncoder(long main, int sub, long compacted) {
    this.main = main;
    this.sub = sub;
    this.compacted = compacted;
  }

  /// Returns an encoder for the change at revision (`main`, `sub`).
  public static RecordEncoder at(long main, int sub, long compacted) {
    return new RecordEncoder(main, sub, compacted);
  }

  /// A key's create revision and its number of puts since then.
  ///
  /// @param version starts at 1
  public record Generation(long createMain, int createSub, long version) {}

  /// Encodes a put. `predecessor` is defined by mvcc-K1; if it is live, the new record continues
  /// its generation.
  public StoredRecord put(@Nullable StoredRecord predecessor, ByteString value, long lease) {
    Generation generation =
        predecessor != null && predecessor.isLive()
            ? new Generation(
                predecessor.createMain(), predecessor.createSub(), predecessor.version() + 1)
            : new Generation(main, sub, 1);
    return encodeLive(generation, predecessor, value, lease);
  }

  /// Encodes a put whose predecessors have been compacted, starting a new version chain.
  public StoredRecord restore(Generation generation, ByteString value, long lease) {
    return encodeLive(generation, null, value, lease);
  }

  private StoredRecord encodeLive(
      Generation generation, @Nullable StoredRecord predecessor, ByteString value, long lease) {
    long ordinal = ordinalAfter(predecessor);
    SkipPointers previous = pointersOf(predecessor);
    int size =
        1
            + commonSize(generation.createMain(), generation.createSub(), ordinal)
            + ByteWriter.varintSize(generation.version())
            + (lease != 0 ? Long.BYTES : 0)
            + pointersSize(previous, ordinal)
            + value.size();
    ByteWriter out = new ByteWriter(size);
    out.u8(StoredRecord.LIVE | (lease != 0 ? StoredRecord.LEASE_FLAG : 0));
    writeCommon(out, generation.createMain(), generation.createSub(), ordinal);
    out.varint(generation.version());
    if (lease != 0) {
      out.fixed64(lease);
    }
    writePointers(out, previous, ordinal);
    out.raw(value);
    return StoredRecord.parse(out.finish());
  }

  /// Encodes the tombstone for the live record `predecessor`. If that is unknown because it was
  /// compacted, the tombstone uses its own revision as the create revision.
  public StoredRecord delete(@Nullable StoredRecord predecessor) {
    long createMain = predecessor == null ? main : predecessor.createMain();
    int createSub = predecessor == null ? sub : predecessor.createSub();
    long ordinal = ordinalAfter(predecessor);
    SkipPointers previous = pointersOf(predecessor);
    int size = 1 + commonSize(createMain, createSub, ordinal) + pointersSize(previous, ordinal);
    ByteWriter out = new ByteWriter(size);
    out.u8(StoredRecord.TOMBSTONE);
    writeCommon(out, createMain, createSub, ordinal);
    writePointers(out, previous, ordinal);
    return StoredRecord.parse(out.finish());
  }

  private long ordinalAfter(@Nullable StoredRecord predecessor) {
    return predecessor == null || predecessor.modMain() < compacted ? 1 : predecessor.ordinal() + 1;
  }

  private int commonSize(long createMain, int createSub, long ordinal) {
    return ByteWriter.varintSize(main)
        + ByteWriter.varintSize(sub)
        + ByteWriter.varintSize(main - createMain)
        + ByteWriter.varintSize(createSub)
        + ByteWriter.varintSize(ordinal);
  }

  private void writeCommon(ByteWriter out, long createMain, int createSub, long ordinal) {
    out.varint(main);
    out.varint(sub);
    out.varint(main - createMain);
    out.varint(createSub);
    out.varint(ordinal);
  }

  private static SkipPointers pointersOf(@Nullable StoredRecord predecessor) {
    return predecessor == null ? SkipPointers.NONE : predecessor.pointers();
  }

  private int pointersSize(SkipPointers previous, long ordinal) {
    int size = 0;
    for (int level = 1; level <= StoredRecord.levels(ordinal); level++) {
      size += ByteWriter.varintSize(main - pointerMain(previous, ordinal, level));
      size += ByteWriter.varintSize(pointerSub(previous, ordinal, level));
    }
    return size;
  }

  private void writePointers(ByteWriter out, SkipPointers previous, long ordinal) {
    for (int level = 1; level <= StoredRecord.levels(ordinal); level++) {
      out.varint(main - pointerMain(previous, ordinal, level));
      out.varint(pointerSub(previous, ordinal, level));
    }
  }

  /// A level that the predecessor does not have always points to this record, because the first
  /// ordinal with level i is divisible by 8^i.
  private long pointerMain(SkipPointers previous, long ordinal, int level) {
    return isSelfPointer(ordinal, level) ? main : previous.main(level);
  }

  private int pointerSub(SkipPointers previous, long ordinal, int level) {
    return isSelfPointer(ordinal, level) ? sub : previous.sub(level);
  }

  private static boolean isSelfPointer(long ordinal, int level) {
    return (ordinal & ((1L << (3 * level)) - 1)) == 0;
  }
}
