package io.kvorum.backup.adoption;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import java.util.List;
import java.util.Set;

/// One of etcd's internal Protobuf messages, accessed by field number. Immutable.
record WireMessage(UnknownFieldSet fields) {
  static final WireMessage EMPTY = new WireMessage(UnknownFieldSet.getDefaultInstance());

  static WireMessage parse(ByteString bytes) throws InvalidProtocolBufferException {
    return new WireMessage(UnknownFieldSet.parseFrom(bytes));
  }

  Set<Integer> fieldNumbers() {
    return fields.asMap().keySet();
  }

  List<Long> varints(int field) {
    return fields.getField(field).getVarintList();
  }

  /// Returns 0 if the field is absent.
  long varint(int field) {
    return varints(field).isEmpty() ? 0 : varints(field).getLast();
  }

  /// Returns no bytes if the field is absent.
  ByteString bytes(int field) {
    List<ByteString> values = fields.getField(field).getLengthDelimitedList();
    return values.isEmpty() ? ByteString.EMPTY : values.getLast();
  }

  WireMessage message(int field) throws InvalidProtocolBufferException {
    return parse(bytes(field));
  }

  /// Returns a copy with a value appended to the field.
  WireMessage with(int field, long value) {
    return with(field, Field.newBuilder().addVarint(value));
  }

  WireMessage with(int field, ByteString value) {
    return with(field, Field.newBuilder().addLengthDelimited(value));
  }

  private WireMessage with(int field, Field.Builder value) {
    return new WireMessage(fields.toBuilder().mergeField(field, value.build()).build());
  }

  ByteString encode() {
    return fields.toByteString();
  }
}
