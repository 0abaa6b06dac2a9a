package io.kvorum.server.http.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Transcodes one call's responses from protobuf to JSON, matching the output of protobuf's JSON
/// printer (spec/api.md §6).
///
/// A response can be larger than the heap and can arrive in chunks of any size, so transcoding is
/// fully streaming: each field is written as soon as it is read, and long values are written in
/// chunks. The input format is:
///
/// ```
/// response  length  field …
/// field     tag  varint
///           tag  length  string, bytes, or the fields of a nested message
/// ```
///
/// Repeated numbers must therefore be declared `[packed = false]`. Not thread-safe.
final class ResponseTranscoder {
  /// The soft limit on the JSON produced per call to [#convert].
  private static final int MAX_OUTPUT_BYTES = 64 << 10;

  /// The number of bytes of a value converted at a time. Must be a multiple of three for Base64.
  private static final int VALUE_CHUNK_BYTES = 3 << 12;

  private final Descriptor type;
  private final boolean isStream;
  private final ByteString.Output json = ByteString.newOutput();

  /// The stack of open messages, innermost first.
  private final Deque<Frame> stack = new ArrayDeque<>();

  private long position; // offset in the response

  private long partialVarint; // the bits read so far
  private int varintBits;

  private @Nullable FieldDescriptor field; // null unless a field value is being read
  private byte[] chunk = {}; // the current chunk of a string or bytes value; otherwise empty
  private int chunkPosition; // bytes read into the chunk
  private int remainingBytes; // bytes of the value after the chunk

  private static final class Frame {
    private final Descriptor type;
    private final long end; // offset in the response
    private boolean hasFields;
    private @Nullable FieldDescriptor repeatedField; // the repeated field being written, if any

    Frame(Descriptor type, long end) {
      this.type = type;
      this.end = end;
    }
  }

  /// @param isStream whether the method is server-streaming, in which case each response is written
  ///   as a `{"result":…}` line
  ResponseTranscoder(Descriptor type, boolean isStream) {
    this.type = type;
    this.isStream = isStream;
  }

  /// Consumes input and returns the resulting JSON. Stops at the end of a response or when the
  /// output limit is reached.
  ByteString convert(InputStream bytes) throws IOException {
    boolean isComplete = false;
    while (!isComplete && json.size() < MAX_OUTPUT_BYTES && bytes.available() > 0) {
      if (chunk.length > 0) {
        readChunk(bytes);
      } else {
        readVarintByte(bytes.read());
      }
      isComplete = endMessages();
    }
    ByteString output = json.toByteString();
    json.reset();
    return output;
  }

  /// Returns whether no response is partially transcoded.
  boolean isAtMessageBoundary() {
    return stack.isEmpty() && varintBits == 0;
  }

  /// Returns how many bytes of a value have been consumed, but not yet converted.
  int bufferedBytes() {
    return chunkPosition;
  }

  /// Consumes one varint byte: seven bits, least significant group first, and a continuation bit.
  private void readVarintByte(int next) {
    position++;
    partialVarint |= (next & 0x7fL) << varintBits;
    varintBits += 7;
    if ((next & 0x80) == 0) {
      long varint = partialVarint;
      partialVarint = 0;
      varintBits = 0;
      onVarint(varint);
    }
  }

  private void onVarint(long varint) {
    if (stack.isEmpty()) {
      position = 0;
      write(isStream ? "{\"result\":" : "");
      beginMessage(type, varint);
    } else if (field == null) {
      field = beginField(stack.element(), WireFormat.getTagFieldNumber((int) varint));
    } else {
      writeValue(field, varint);
    }
  }

  private void beginMessage(Descriptor descriptor, long length) {
    write("{");
    stack.push(new Frame(descriptor, position + length));
    field = null;
  }

  /// Closes all completed messages. Returns whether the top-level response is complete.
  private boolean endMessages() {
    boolean isResponseComplete = false;
    while (!stack.isEmpty() && stack.element().end == position) {
      endArray(stack.pop());
      write("}");
      isResponseComplete = stack.isEmpty();
    }
    if (isResponseComplete && isStream) {
      write("}\n");
    }
    return isResponseComplete;
  }

  private FieldDescriptor beginField(Frame frame, int fieldNumber) {
    FieldDescriptor next = Objects.requireNonNull(frame.type.findFieldByNumber(fieldNumber));
    if (next.equals(frame.repeatedField)) {
      write(",");
      return next;
    }
    endArray(frame);
    write((frame.hasFields ? ",\"" : "\"") + next.getName() + "\":");
    frame.hasFields = true;
    if (next.isRepeated()) {
      write("[");
      frame.repeatedField = next;
    }
    return next;
  }

  private void endArray(Frame frame) {
    if (frame.repeatedField != null) {
      write("]");
      frame.repeatedField = null;
    }
  }

  /// Handles the varint after a tag: writes a scalar, or starts a length-delimited value.
  private void writeValue(FieldDescriptor descriptor, long varint) {
    switch (descriptor.getType()) {
      case MESSAGE -> beginMessage(descriptor.getMessageType(), varint);
      case STRING, BYTES -> {
        write("\"");
        remainingBytes = (int) varint;
        nextChunk();
      }
      case BOOL -> writeScalar(varint == 0 ? "false" : "true");
      case INT32 -> writeScalar(Integer.toString((int) varint));
      case UINT32 -> writeScalar(Integer.toUnsignedString((int) varint));
      case INT64 ->
          writeScalar("\"" + varint + "\""); // JavaScript numbers have only 53 bits of precision
      case UINT64 -> writeScalar("\"" + Long.toUnsignedString(varint) + "\"");
      case ENUM -> writeScalar(enumName(descriptor, (int) varint));
      case DOUBLE, FLOAT, FIXED32, FIXED64, GROUP, SFIXED32, SFIXED64, SINT32, SINT64 ->
          throw new IllegalArgumentException("unsupported field type in response: " + descriptor);
    }
  }

  private void writeScalar(String text) {
    write(text);
    field = null;
  }

  /// Returns the name of an enum value, or its number if it has no name.
  private static String enumName(FieldDescriptor descriptor, int value) {
    EnumValueDescriptor enumValue = descriptor.getEnumType().findValueByNumber(value);
    return enumValue == null ? Integer.toString(value) : "\"" + enumValue.getName() + "\"";
  }

  private void nextChunk() {
    chunk = new byte[Math.min(remainingBytes, VALUE_CHUNK_BYTES)];
    chunkPosition = 0;
    remainingBytes -= chunk.length;
    if (chunk.length == 0) {
      write("\"");
      field = null;
    }
  }

  private void readChunk(InputStream bytes) throws IOException {
    int read = bytes.read(chunk, chunkPosition, chunk.length - chunkPosition);
    position += read;
    chunkPosition += read;
    if (chunkPosition == chunk.length) {
      if (Objects.requireNonNull(field).getType() == FieldDescriptor.Type.BYTES) {
        write(Base64.getEncoder().encode(chunk));
      } else {
        writeEscaped(chunk);
      }
      nextChunk();
    }
  }

  /// Writes a chunk of a UTF-8 string. Bytes of non-ASCII characters are negative and pass through.
  private void writeEscaped(byte[] text) {
    for (byte next : text) {
      if (next == '"' || next == '\\') {
        json.write('\\');
        json.write(next);
      } else if (next >= 0 && next < ' ') {
        write("\\u%04x".formatted(next));
      } else {
        json.write(next);
      }
    }
  }

  private void write(String ascii) {
    write(ascii.getBytes(StandardCharsets.US_ASCII));
  }

  private void write(byte[] bytes) {
    json.write(bytes, 0, bytes.length);
  }
}
