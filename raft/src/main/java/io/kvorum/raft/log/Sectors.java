package io.kvorum.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/// Stores a segment's data in stamped sectors, so that whatever an earlier segment left in a
/// recycled file reads as zeros (raft-W6, decision 4).
///
/// | Offset | Size | Field |
/// |---|---|---|
/// | 0 | 504 | Data |
/// | 504 | 4+4 | Stamp: the segment's salt, twice |
///
/// The stamp comes last so that a partially written sector does not have it. One matching copy is
/// enough, so that a flipped bit cannot make a synced sector look unwritten.
///
/// An *offset* counts only data bytes, and a *position* counts all bytes of the file.
final class Sectors {
  /// The unit that a disk writes atomically.
  static final int BYTES = 512;

  static final int DATA_BYTES = BYTES - 2 * Integer.BYTES;

  /// The kernel reads a page that is not in memory before it changes a part of it.
  static final int PAGE_BYTES = 4096;

  private static final byte[] PADDING = new byte[PAGE_BYTES];

  private Sectors() {}

  /// The file position of the byte at `offset`.
  static long position(long offset) {
    return offset / DATA_BYTES * BYTES + offset % DATA_BYTES;
  }

  /// The size of the smallest file that holds `dataBytes`.
  static long fileBytes(long dataBytes) {
    return Math.ceilDiv(dataBytes, DATA_BYTES) * BYTES;
  }

  /// The amount of data that fits in the complete sectors of a file.
  static long dataBytes(long fileBytes) {
    return fileBytes / BYTES * DATA_BYTES;
  }

  /// The first sector boundary at or after an offset.
  static long nextBoundary(long offset) {
    return dataBytes(fileBytes(offset));
  }

  /// Appends `data` at `offset`, and pads the last sector with zeros. A write that begins a page
  /// fills the rest of it with sectors that have no stamp.
  ///
  /// @param fileBytes the size of the file, which that padding does not exceed
  /// @param scratch a buffer of whole pages, whose capacity limits the size of each write
  static void write(
      LogFile file, long fileBytes, int salt, long offset, ByteBuffer data, ByteBuffer scratch)
      throws IOException {
    long position = position(offset);
    int room = DATA_BYTES - (int) (offset % DATA_BYTES);
    while (data.hasRemaining()) {
      int skippedBytes = (int) (position % PAGE_BYTES);
      scratch.clear().limit(scratch.capacity() - skippedBytes);
      while (data.hasRemaining() && scratch.hasRemaining()) {
        int bytes = Math.min(room, data.remaining());
        scratch.put(scratch.position(), data, data.position(), bytes);
        data.position(data.position() + bytes);
        scratch.position(scratch.position() + bytes);
        scratch.put(PADDING, 0, room - bytes).putInt(salt).putInt(salt);
        room = DATA_BYTES;
      }
      if (skippedBytes == 0 || skippedBytes + scratch.position() > PAGE_BYTES) {
        long end = position + scratch.position();
        scratch.put(PADDING, 0, Math.clamp(fileBytes - end, 0, Math.floorMod(-end, PAGE_BYTES)));
      }
      file.writeFully(scratch.flip(), position);
      position += scratch.limit();
    }
  }

  /// Reads `count` sectors, starting at the sector boundary `offset`, and returns their data.
  ///
  /// @param bytes backs the result; must be large enough for the sectors, including their stamps
  static ByteBuffer read(LogFile file, int salt, long offset, int count, byte[] bytes)
      throws IOException {
    ByteBuffer target = ByteBuffer.wrap(bytes, 0, count * BYTES);
    file.readFully(target, position(offset));
    int end = 0;
    for (int sector = 0; sector < target.limit(); sector += BYTES, end += DATA_BYTES) {
      int stamp = sector + DATA_BYTES;
      if (target.getInt(stamp) == salt || target.getInt(stamp + Integer.BYTES) == salt) {
        System.arraycopy(bytes, sector, bytes, end, DATA_BYTES);
      } else {
        Arrays.fill(bytes, end, end + DATA_BYTES, (byte) 0);
      }
    }
    return ByteBuffer.wrap(bytes, 0, end);
  }
}
