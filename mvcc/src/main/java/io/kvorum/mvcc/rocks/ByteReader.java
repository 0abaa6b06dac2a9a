package io.kvorum.mvcc.rocks;

import java.nio.ByteBuffer;

/// A sequential, bounds-checked decoder for a stored value (spec/mvcc.md §2).
///
/// All bytes read from disk are validated here and trusted afterward.
final class ByteReader {
  private static final int MAX_VARINT_BYTES = 10;

  private final byte[] bytes;
  private final int end;
  private int position;

  ByteReader(byte[] bytes, int from, int to) {
    this.bytes = bytes;
    this.position = from;
    this.end = to;
  }

  int position() {
    return position;
  }

  int end() {
    return end;
  }

  int readUnsignedByte() {
    checkRemaining(1);
    return bytes[position++] & 0xff;
  }

  /// Reads a canonical unsigned LEB128 value of at most 63 bits.
  long readVarint() {
    long value = 0;
    for (int shift = 0; shift < 7 * MAX_VARINT_BYTES; shift += 7) {
      int next = readUnsignedByte();
      value |= (long) (next & 0x7f) << shift;
      if (next < 0x80) {
        if (value < 0 || (next == 0 && shift > 0)) {
          throw StorageException.corruption("varint out of range or not canonical");
        }
        return value;
      }
    }
    throw StorageException.corruption("varint longer than %d bytes", MAX_VARINT_BYTES);
  }

  int readVarint31() {
    long value = readVarint();
    if (value > Integer.MAX_VALUE) {
      throw StorageException.corruption("varint %d does not fit in 31 bits", value);
    }
    return (int) value;
  }

  int readFixed32() {
    return ByteBuffer.wrap(bytes).getInt(skip(Integer.BYTES));
  }

  long readFixed64() {
    checkRemaining(Long.BYTES);
    long value = KeyLayout.getFixed64(bytes, position);
    position += Long.BYTES;
    return value;
  }

  /// Skips `length` bytes and returns their start offset.
  int skip(int length) {
    checkRemaining(length);
    int from = position;
    position += length;
    return from;
  }

  void expectEnd() {
    if (position != end) {
      throw StorageException.corruption("value has %d trailing bytes", end - position);
    }
  }

  private void checkRemaining(int length) {
    if (length > end - position) {
      throw StorageException.corruption(
          "truncated value: %d bytes required, %d remaining", length, end - position);
    }
  }
}
