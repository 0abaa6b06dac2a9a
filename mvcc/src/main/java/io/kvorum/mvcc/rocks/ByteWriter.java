package io.kvorum.mvcc.rocks;

import com.google.protobuf.ByteString;
import io.kvorum.common.Invariant;
import java.nio.ByteBuffer;

/// Encodes values sequentially into an array of precomputed size (spec/mvcc.md §2).
final class ByteWriter {
  private final byte[] bytes;
  private int position;

  ByteWriter(int size) {
    this.bytes = new byte[size];
  }

  static int varintSize(long value) {
    return value == 0 ? 1 : (Long.SIZE - Long.numberOfLeadingZeros(value) + 6) / 7;
  }

  void writeByte(int value) {
    bytes[position++] = (byte) value;
  }

  void writeVarint(long value) {
    long remaining = value;
    while (remaining >= 0x80) {
      bytes[position++] = (byte) (remaining | 0x80);
      remaining >>>= 7;
    }
    bytes[position++] = (byte) remaining;
  }

  void writeFixed32(int value) {
    ByteBuffer.wrap(bytes).putInt(position, value);
    position += Integer.BYTES;
  }

  void writeFixed64(long value) {
    KeyLayout.putFixed64(bytes, position, value);
    position += Long.BYTES;
  }

  void writeBytes(byte[] source, int from, int to) {
    System.arraycopy(source, from, bytes, position, to - from);
    position += to - from;
  }

  void writeBytes(ByteString source) {
    source.copyTo(bytes, position);
    position += source.size();
  }

  byte[] finish() {
    Invariant.check(
        position == bytes.length,
        "encoded size mismatch: wrote %d bytes, expected %d",
        position,
        bytes.length);
    return bytes;
  }
}
