package io.kvorum.raft.log;

import io.kvorum.common.Invariant;
import java.io.IOException;
import java.nio.ByteBuffer;

/// A reusable buffer in which frames are assembled for a single write.
///
/// Confined to the `log` thread. It grows to fit a large batch and shrinks afterward, so that one
/// huge command does not pin memory indefinitely.
final class FrameBuffer {
  private static final int INITIAL_BYTES = 256 << 10;

  /// Large enough for any typical batch, yet small relative to a member's total memory.
  private static final int MAX_RETAINED_BYTES = 16 << 20;

  private ByteBuffer buffer = ByteBuffer.allocateDirect(INITIAL_BYTES);
  private final ByteBuffer sectors = ByteBuffer.allocateDirect(INITIAL_BYTES);
  private int frameStart;

  /// Starts a frame. The caller must write exactly `payloadBytes` of records to the returned
  /// buffer.
  ByteBuffer startFrame(int payloadBytes) {
    ensureCapacity(Math.toIntExact(FrameLayout.frameBytes(payloadBytes)));
    frameStart = buffer.position();
    buffer.putInt(payloadBytes).putInt(FrameLayout.KIND_BATCH);
    buffer.position(frameStart + FrameLayout.HEADER_BYTES);
    return buffer;
  }

  /// The buffer offset of the most recently started frame.
  int frameStart() {
    return frameStart;
  }

  /// Completes the frame for the given log position and returns the new chained checksum.
  int finishFrame(FrameContext context) {
    int payloadBytes = buffer.position() - frameStart - FrameLayout.HEADER_BYTES;
    Invariant.check(
        payloadBytes == buffer.getInt(frameStart) && payloadBytes > 0,
        "frame has %d payload bytes, but %d were declared",
        payloadBytes,
        buffer.getInt(frameStart));
    int trailer =
        frameStart
            + Math.toIntExact(FrameLayout.frameBytes(payloadBytes))
            - FrameLayout.TRAILER_BYTES;
    while (buffer.position() < trailer) {
      buffer.put((byte) 0);
    }
    int end = trailer + FrameLayout.TRAILER_BYTES;
    buffer.putLong(frameStart + FrameLayout.SEQUENCE_OFFSET, context.sequence());
    buffer.putLong(frameStart + FrameLayout.SYNCED_OFFSET, context.syncedSequence());
    buffer.putInt(
        frameStart + FrameLayout.ZERO_SECTORS_OFFSET,
        FrameLayout.countZeroSectors(buffer, frameStart, end, context.offset()));
    ByteBuffer header = buffer.slice(frameStart, FrameLayout.HEADER_CHECKSUM_OFFSET);
    buffer.putInt(
        frameStart + FrameLayout.HEADER_CHECKSUM_OFFSET,
        Checksum.computeSalted(context.salt(), header));
    int checksum =
        Checksum.computeSalted(context.salt(), buffer.slice(frameStart, trailer - frameStart));
    int chain = Checksum.chain(context.previousChainChecksum(), checksum);
    buffer.putInt(checksum).putInt(chain);
    return chain;
  }

  boolean isEmpty() {
    return buffer.position() == 0;
  }

  /// The total size of the completed frames.
  int bytes() {
    return buffer.position();
  }

  /// Writes the completed frames to a segment at `offset`, and clears the buffer.
  void writeTo(LogFile file, long fileBytes, int salt, long offset) throws IOException {
    Sectors.write(file, fileBytes, salt, offset, buffer.flip(), sectors);
    if (buffer.capacity() > MAX_RETAINED_BYTES) {
      buffer = ByteBuffer.allocateDirect(INITIAL_BYTES);
    }
    buffer.clear();
  }

  private void ensureCapacity(int bytes) {
    if (buffer.remaining() >= bytes) {
      return;
    }
    long newCapacity = Math.max((long) buffer.position() + bytes, 2L * buffer.capacity());
    ByteBuffer larger = ByteBuffer.allocateDirect((int) Math.min(newCapacity, Integer.MAX_VALUE));
    buffer = larger.put(buffer.flip());
  }

  /// The position of a frame and the preceding log state that it records.
  ///
  /// @param offset the offset in the segment
  /// @param syncedSequence the highest sequence number known to be synced
  record FrameContext(
      int salt, long offset, long sequence, long syncedSequence, int previousChainChecksum) {}
}
