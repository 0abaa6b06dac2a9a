package io.kvorum.raft.log;

import java.nio.ByteBuffer;

/// Frame field sizes and offsets (raft-W2). See decision 4 for the layout.
final class FrameLayout {
  static final int ALIGNMENT = 8;
  static final int HEADER_BYTES = 32;
  static final int TRAILER_BYTES = 8;
  static final int KIND_BATCH = 1;

  static final int KIND_OFFSET = 4;
  static final int SEQUENCE_OFFSET = 8;
  static final int SYNCED_OFFSET = 16;
  static final int ZERO_SECTORS_OFFSET = 24;
  static final int HEADER_CHECKSUM_OFFSET = 28;

  private FrameLayout() {}

  /// The total size of a frame with the given payload size.
  static long frameBytes(long payloadBytes) {
    return HEADER_BYTES + (payloadBytes + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT + TRAILER_BYTES;
  }

  /// Counts the all-zero sectors in the frame at `[start, end)` of the buffer, excluding sectors
  /// that overlap its header or trailer.
  static int countZeroSectors(ByteBuffer buffer, int start, int end, long frameOffset) {
    int zeros = 0;
    long firstSector = Sectors.nextBoundary(frameOffset + HEADER_BYTES);
    int position = start + (int) (firstSector - frameOffset);
    for (; position + Sectors.DATA_BYTES <= end - TRAILER_BYTES; position += Sectors.DATA_BYTES) {
      if (isZero(buffer, position, position + Sectors.DATA_BYTES)) {
        zeros++;
      }
    }
    return zeros;
  }

  /// Whether `[from, to)` of the buffer is all zero.
  static boolean isZero(ByteBuffer buffer, int from, int to) {
    int position = from;
    for (; position + Long.BYTES <= to; position += Long.BYTES) {
      if (buffer.getLong(position) != 0) {
        return false;
      }
    }
    for (; position < to; position++) {
      if (buffer.get(position) != 0) {
        return false;
      }
    }
    return true;
  }
}
