package io.kvorum.raft.log;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/// CRC32C checksums for the log format.
final class Checksum {
  private Checksum() {}

  /// Returns the checksum of the remaining `bytes` without changing the buffer's position.
  static int compute(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.duplicate());
    return (int) crc.getValue();
  }

  /// The checksum of the salt followed by the bytes.
  static int computeSalted(int salt, ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    update(crc, salt);
    crc.update(bytes.duplicate());
    return (int) crc.getValue();
  }

  /// Returns the chained checksum after a frame with the given checksum. Its last byte is never
  /// zero, even after a single bit flip, so a zero in that position indicates a partially written
  /// frame.
  static int chain(int previous, int frameChecksum) {
    CRC32C crc = new CRC32C();
    update(crc, previous);
    update(crc, frameChecksum);
    return (int) crc.getValue() | 0x81;
  }

  private static void update(CRC32C crc, int value) {
    crc.update(value >>> 24);
    crc.update(value >>> 16);
    crc.update(value >>> 8);
    crc.update(value);
  }
}
