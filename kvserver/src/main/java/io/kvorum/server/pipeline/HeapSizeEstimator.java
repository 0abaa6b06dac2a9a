package io.kvorum.server.pipeline;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/// Estimates the heap footprint of a protobuf message without parsing it into objects. Two bytes on
/// the wire can expand to a 100-byte object, so the encoded size is not an upper bound.
final class HeapSizeEstimator {
  /// The API's largest message object, plus its list slot.
  private static final int MESSAGE_BYTES = 112;

  /// A slice of the encoded message, or a string's object header.
  private static final int VALUE_BYTES = 48;

  /// One element of a packed numeric field, which can be a single byte on the wire.
  private static final int NUMBER_BYTES = 8;

  private record Parent(Descriptor type, int limit) {}

  private final Descriptor root;
  private final int maxDepth;

  /// Whether the type has only singular numeric and bytes fields, as most requests do.
  private final boolean isFlat;

  /// @param maxDepth the parser's recursion limit
  HeapSizeEstimator(Descriptor root, int maxDepth) {
    this.root = root;
    this.maxDepth = maxDepth;
    this.isFlat =
        root.getFields().stream()
            .noneMatch(field ->
                field.isRepeated()
                    || field.getType() == FieldDescriptor.Type.MESSAGE
                    || field.getType() == FieldDescriptor.Type.STRING);
  }

  /// Returns the estimate, excluding `encoded` itself.
  ///
  /// @throws IOException if the scan detects a malformed message
  long estimate(ByteString encoded) throws IOException {
    return isFlat ? MESSAGE_BYTES + 2 * VALUE_BYTES : scan(encoded);
  }

  private long scan(ByteString encoded) throws IOException {
    CodedInputStream input = encoded.newCodedInput();
    input.setRecursionLimit(maxDepth);
    Deque<Parent> parents = new ArrayDeque<>(0);
    Descriptor type = root;
    long bytes = MESSAGE_BYTES;
    while (parents.size() <= maxDepth) {
      int tag = input.readTag();
      if (tag == 0) {
        if (parents.isEmpty()) {
          break;
        }
        Parent parent = parents.pop();
        input.popLimit(parent.limit());
        type = parent.type();
        continue;
      }
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      if (field == null || WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        bytes += field != null && field.isRepeated() ? NUMBER_BYTES : 0;
        input.skipField(tag);
      } else if (field.getType() == FieldDescriptor.Type.MESSAGE) {
        parents.push(new Parent(type, input.pushLimit(input.readRawVarint32())));
        type = field.getMessageType();
        bytes += MESSAGE_BYTES;
      } else {
        int length = input.readRawVarint32();
        input.skipRawBytes(length);
        bytes += VALUE_BYTES + (long) length * copiedBytesPerByte(field);
      }
    }
    return bytes;
  }

  private static int copiedBytesPerByte(FieldDescriptor field) {
    if (field.getType() == FieldDescriptor.Type.BYTES) {
      return 0;
    }
    return field.getType() == FieldDescriptor.Type.STRING ? Character.BYTES : NUMBER_BYTES;
  }
}
