package io.kvorum.mvcc.rocks;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.rocks.StoredRecord.SkipPointers;
import org.jspecify.annotations.Nullable;

/// Encodes the record for a put or delete and links it to its predecessor (spec/mvcc.md §2, rules
/// mvcc-K1 to mvcc-K3).
public final class RecordEncoder {
  private final long mainRevision;
  private final int subRevision;
  private final long retainedRevision;
  private @Nullable RevisionMetadata metadata;

  private RecordEncoder(long mainRevision, int subRevision, long retainedRevision) {
    this.mainRevision = mainRevision;
    this.subRevision = subRevision;
    this.retainedRevision = retainedRevision;
  }

  /// Returns an encoder for the change at revision (`mainRevision`, `subRevision`).
  ///
  /// @param retainedRevision below which a predecessor resets the ordinal (mvcc-K2)
  public static RecordEncoder forRevision(
      long mainRevision, int subRevision, long retainedRevision) {
    return new RecordEncoder(mainRevision, subRevision, retainedRevision);
  }

  /// Sets what a live record stores about its revision, if that is known.
  @CanIgnoreReturnValue
  public RecordEncoder writtenBy(@Nullable RevisionMetadata revisionMetadata) {
    metadata = revisionMetadata;
    return this;
  }

  /// A key's create revision and its number of puts since then.
  ///
  /// @param version starts at 1
  public record Generation(long createRevision, int createSubRevision, long version) {}

  /// The value field of a record: either the value itself or a reference to it.
  public record ValueField(int flags, ByteString bytes) {
    public static ValueField inline(ByteString value) {
      return new ValueField(0, value);
    }

    public static ValueField of(ValueRef ref) {
      return new ValueField(
          StoredRecord.VALUE_REF_FLAG, UnsafeByteOperations.unsafeWrap(ref.encode()));
    }
  }

  /// Encodes a put. `predecessor` is defined by mvcc-K1; if it is live, the new record continues
  /// its generation.
  public StoredRecord encodePut(@Nullable StoredRecord predecessor, ValueField value, long lease) {
    Generation generation =
        predecessor != null && predecessor.isLive()
            ? new Generation(
                predecessor.createRevision(),
                predecessor.createSubRevision(),
                predecessor.version() + 1)
            : new Generation(mainRevision, subRevision, 1);
    return encodeLive(generation, predecessor, value, lease);
  }

  /// Encodes a put whose predecessors have been compacted, starting a new version chain.
  public StoredRecord encodeRestoredPut(Generation generation, ValueField value, long lease) {
    return encodeLive(generation, null, value, lease);
  }

  private StoredRecord encodeLive(
      Generation generation, @Nullable StoredRecord predecessor, ValueField value, long lease) {
    long ordinal = nextOrdinal(predecessor);
    SkipPointers previous = skipPointers(predecessor);
    byte[] author = metadata == null ? new byte[0] : metadata.encode();
    int size =
        1
            + author.length
            + commonSize(generation.createRevision(), generation.createSubRevision(), ordinal)
            + ByteWriter.varintSize(generation.version())
            + (lease != 0 ? Long.BYTES : 0)
            + pointersSize(previous, ordinal)
            + value.bytes().size();
    ByteWriter out = new ByteWriter(size);
    out.writeByte(
        StoredRecord.LIVE
            | value.flags()
            | (lease != 0 ? StoredRecord.LEASE_FLAG : 0)
            | (metadata == null ? 0 : metadata.causeCode() << StoredRecord.CAUSE_SHIFT));
    writeCommon(out, generation.createRevision(), generation.createSubRevision(), ordinal);
    out.writeVarint(generation.version());
    if (lease != 0) {
      out.writeFixed64(lease);
    }
    out.writeBytes(author, 0, author.length);
    writePointers(out, previous, ordinal);
    out.writeBytes(value.bytes());
    return StoredRecord.parse(out.finish());
  }

  /// Encodes the tombstone for the live record `predecessor`. If that is unknown because it was
  /// compacted, the tombstone uses its own revision as the create revision.
  public StoredRecord encodeDelete(@Nullable StoredRecord predecessor) {
    long createRevision = predecessor == null ? mainRevision : predecessor.createRevision();
    int createSubRevision = predecessor == null ? subRevision : predecessor.createSubRevision();
    long ordinal = nextOrdinal(predecessor);
    SkipPointers previous = skipPointers(predecessor);
    int size =
        1
            + commonSize(createRevision, createSubRevision, ordinal)
            + pointersSize(previous, ordinal);
    ByteWriter out = new ByteWriter(size);
    out.writeByte(StoredRecord.TOMBSTONE);
    writeCommon(out, createRevision, createSubRevision, ordinal);
    writePointers(out, previous, ordinal);
    return StoredRecord.parse(out.finish());
  }

  private long nextOrdinal(@Nullable StoredRecord predecessor) {
    return predecessor == null || predecessor.modRevision() < retainedRevision
        ? 1
        : predecessor.ordinal() + 1;
  }

  private int commonSize(long createRevision, int createSubRevision, long ordinal) {
    return ByteWriter.varintSize(mainRevision)
        + ByteWriter.varintSize(subRevision)
        + ByteWriter.varintSize(mainRevision - createRevision)
        + ByteWriter.varintSize(createSubRevision)
        + ByteWriter.varintSize(ordinal);
  }

  private void writeCommon(
      ByteWriter out, long createRevision, int createSubRevision, long ordinal) {
    out.writeVarint(mainRevision);
    out.writeVarint(subRevision);
    out.writeVarint(mainRevision - createRevision);
    out.writeVarint(createSubRevision);
    out.writeVarint(ordinal);
  }

  private static SkipPointers skipPointers(@Nullable StoredRecord predecessor) {
    return predecessor == null ? SkipPointers.NONE : predecessor.pointers();
  }

  private int pointersSize(SkipPointers previous, long ordinal) {
    int size = 0;
    for (int level = 1; level <= StoredRecord.levels(ordinal); level++) {
      size += ByteWriter.varintSize(mainRevision - pointerRevision(previous, ordinal, level));
      size += ByteWriter.varintSize(pointerSubRevision(previous, ordinal, level));
    }
    return size;
  }

  private void writePointers(ByteWriter out, SkipPointers previous, long ordinal) {
    for (int level = 1; level <= StoredRecord.levels(ordinal); level++) {
      out.writeVarint(mainRevision - pointerRevision(previous, ordinal, level));
      out.writeVarint(pointerSubRevision(previous, ordinal, level));
    }
  }

  /// A level that the predecessor does not have always points to this record, because the first
  /// ordinal with level i is divisible by 8^i.
  private long pointerRevision(SkipPointers previous, long ordinal, int level) {
    return isSelfPointer(ordinal, level) ? mainRevision : previous.mainRevision(level);
  }

  private int pointerSubRevision(SkipPointers previous, long ordinal, int level) {
    return isSelfPointer(ordinal, level) ? subRevision : previous.subRevision(level);
  }

  private static boolean isSelfPointer(long ordinal, int level) {
    return (ordinal & ((1L << (3 * level)) - 1)) == 0;
  }
}
