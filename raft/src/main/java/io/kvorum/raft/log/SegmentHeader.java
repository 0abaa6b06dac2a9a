package io.kvorum.raft.log;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import java.nio.ByteBuffer;
import java.util.UUID;

/// The first sector of a segment (raft-W1). See decision 4 for the layout.
///
/// @param capacity the size of the preallocated file
/// @param number the segment's position in the log, starting at 1
/// @param previous the last entry before this segment
/// @param firstSequence the sequence number of the first frame
/// @param syncedSequence the last frame that was synced before the file was renamed into place
/// @param start the end offset and chained checksum of the previous segment
record SegmentHeader(
    LogIdentity identity,
    int capacity,
    long number,
    EntryId previous,
    long firstSequence,
    long syncedSequence,
    Boundary start) {
  static final int BYTES = Sectors.DATA_BYTES;
  static final int FORMAT_VERSION = 2;

  private static final long MAGIC = 0x4b56524146544c47L; // KVRAFTLG
  private static final int CHECKSUM_OFFSET = 96;

  /// The boundary between two consecutive segments.
  ///
  /// @param previousEnd the end offset of the previous segment; any later bytes in it are unused
  /// @param chainChecksum the chained checksum of the last frame before the boundary
  record Boundary(int previousEnd, int chainChecksum) {
    /// The boundary before the first segment of a log.
    static final Boundary NONE = new Boundary(0, 1);
  }

  /// A checksum salt specific to this segment and log, so that a misplaced frame fails
  /// verification. It also stamps the segment's [Sectors].
  int salt() {
    ByteBuffer seed = ByteBuffer.allocate(24);
    putUuid(seed, identity.logId());
    seed.putLong(number).flip();
    return Checksum.compute(seed);
  }

  ByteBuffer encode() {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES);
    bytes.putLong(MAGIC).putInt(FORMAT_VERSION).putInt(capacity);
    bytes.putLong(identity.clusterId()).putLong(identity.memberId().value());
    putUuid(bytes, identity.logId());
    bytes.putLong(number).putLong(previous.term()).putLong(previous.index());
    bytes.putLong(firstSequence).putLong(syncedSequence);
    bytes.putInt(start.previousEnd()).putInt(start.chainChecksum());
    bytes.putInt(Checksum.compute(bytes.duplicate().flip()));
    return bytes.clear();
  }

  /// Decodes the first [#BYTES] bytes of the segment `name`.
  static SegmentHeader decode(ByteBuffer bytes, String name) throws UnusableLogException {
    if (bytes.getLong(0) != MAGIC) {
      throw UnusableLogException.corrupt(name, "invalid segment header");
    }
    int version = bytes.getInt(8);
    if (version != FORMAT_VERSION) {
      throw new UnusableLogException(
          UnusableLogException.Reason.UNSUPPORTED_FORMAT,
          "segment %s has format %d, this version reads format %d"
              .formatted(name, version, FORMAT_VERSION));
    }
    if (bytes.getInt(CHECKSUM_OFFSET)
        != Checksum.compute(bytes.duplicate().limit(CHECKSUM_OFFSET))) {
      throw UnusableLogException.corrupt(name, "header checksum mismatch");
    }
    ByteBuffer fields = bytes.duplicate().position(12);
    int capacity = fields.getInt();
    LogIdentity identity =
        new LogIdentity(
            fields.getLong(),
            new MemberId(fields.getLong()),
            new UUID(fields.getLong(), fields.getLong()));
    long number = fields.getLong();
    return new SegmentHeader(
        identity,
        capacity,
        number,
        new EntryId(fields.getLong(), fields.getLong()),
        fields.getLong(),
        fields.getLong(),
        new Boundary(fields.getInt(), fields.getInt()));
  }

  private static void putUuid(ByteBuffer target, UUID uuid) {
    target.putLong(uuid.getMostSignificantBits()).putLong(uuid.getLeastSignificantBits());
  }
}
