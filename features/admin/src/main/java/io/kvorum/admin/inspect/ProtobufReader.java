package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import com.google.protobuf.WireFormat;
import java.util.OptionalLong;

/// Iterates over the fields of a protobuf message without its schema. Most of its input is not a
/// message at all, so unlike `CodedInputStream`, it reports that without the cost of an exception.
final class ProtobufReader {
  private static final int MAX_FIELD_NUMBER = (1 << 29) - 1;

  private final ByteString message;
  private int position;
  private boolean isMalformed;

  private long tag;
  private long scalar;
  private int payloadStart;

  ProtobufReader(ByteString message) {
    this.message = message;
  }

  /// Returns whether the bytes are a sequence of well-formed fields. Does not look inside them.
  static boolean isMessage(ByteString bytes) {
    ProtobufReader fields = new ProtobufReader(bytes);
    while (fields.next()) {}
    return !fields.isMalformed;
  }

  /// Returns the payload of the first length-delimited field with this number, or no bytes if there
  /// is none.
  static ByteString find(ByteString message, int number) {
    ProtobufReader fields = new ProtobufReader(message);
    while (fields.next()) {
      if (fields.number() == number && fields.isLengthDelimited()) {
        return fields.payload();
      }
    }
    return ByteString.EMPTY;
  }

  /// Returns the value of the first field with this number that is not length-delimited.
  static OptionalLong findScalar(ByteString message, int number) {
    ProtobufReader fields = new ProtobufReader(message);
    while (fields.next()) {
      if (fields.number() == number && !fields.isLengthDelimited()) {
        return OptionalLong.of(fields.scalar());
      }
    }
    return OptionalLong.empty();
  }

  /// Advances to the next field. Returns false at the end, or at a malformed field.
  boolean next() {
    if (isMalformed || position == message.size()) {
      return false;
    }
    tag = readVarint();
    isMalformed |= tag >>> 3 == 0 || tag >>> 3 > MAX_FIELD_NUMBER;
    switch (WireFormat.getTagWireType((int) tag)) {
      case WireFormat.WIRETYPE_VARINT -> scalar = readVarint();
      case WireFormat.WIRETYPE_FIXED64 -> scalar = readFixed(Long.BYTES);
      case WireFormat.WIRETYPE_FIXED32 -> scalar = readFixed(Integer.BYTES);
      case WireFormat.WIRETYPE_LENGTH_DELIMITED -> skip(readVarint());
      default -> isMalformed = true; // Kubernetes does not use groups
    }
    return !isMalformed;
  }

  int number() {
    return (int) (tag >>> 3);
  }

  boolean isLengthDelimited() {
    return WireFormat.getTagWireType((int) tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
  }

  /// Returns the content of a length-delimited field, without copying it.
  ByteString payload() {
    return message.substring(payloadStart, position);
  }

  /// Returns the value of a field that is not length-delimited.
  long scalar() {
    return scalar;
  }

  private long readVarint() {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE && position < message.size(); shift += 7) {
      byte next = message.byteAt(position++);
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    isMalformed = true;
    return 0;
  }

  private long readFixed(int length) {
    skip(length);
    long value = 0;
    for (int i = position - 1; i >= payloadStart; i--) {
      value = (value << 8) | Byte.toUnsignedLong(message.byteAt(i));
    }
    return value;
  }

  private void skip(long length) {
    payloadStart = position;
    if (length < 0 || length > message.size() - position) {
      isMalformed = true;
    } else {
      position += (int) length;
    }
  }
}
