package io.kvorum.server.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/// Estimates the heap that the objects of a protobuf message will take, without creating them. Two
/// bytes on the wire can become an object of a hundred, so the encoded size is no bound.
final class DecodedSize {
  /// The largest message object of the API, and its place in a list.
  private static final int MESSAGE_BYTES = 112;

  /// A slice of the encoded message, or the header of a string.
  private static final int VALUE_BYTES = 48;

  /// One element of a packed list of numbers, which may take a single byte on the wire.
  private static final int NUMBER_BYTES = 8;

  private record Parent(Descriptor type, int limit) {}

  private final Descriptor root;
  private final int maxDepth;

  /// Whether the type has only single numbers and byte strings, like most requests.
  private final boolean isFlat;

  /// @param maxDepth the nesting at which the parser gives up
  DecodedSize(Descriptor root, int maxDepth) {
    this.root = root;
    this.maxDepth = maxDepth;
    this.isFlat =
        root.getFields().stream()
            .noneMatch(
                field ->
                    field.isRepeated()
                        || field.getType() == FieldDescriptor.Type.MESSAGE
                        || field.getType() == FieldDescriptor.Type.STRING);
  }

  /// Returns the estimate, without the bytes of `encoded` itself.
  ///
  /// @throws IOException if the message is found to be malformed
  long of(ByteString encoded) throws IOException {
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
