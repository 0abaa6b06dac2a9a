package io.kvorum.server.gateway;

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
/// Not thread-safe.
final class AnswerWriter {
  /// The soft limit on the JSON produced per call to [#convert].
  private static final int PIECE_BYTES = 64 << 10;

  /// The number of bytes of a value converted at a time. Must be a multiple of three for Base64.
  private static final int PART_BYTES = 3 << 12;

  private final Descriptor type;
  private final boolean isStream;
  private final ByteString.Output json = ByteString.newOutput();

  /// The stack of open messages, innermost first.
  private final Deque<Level> levels = new ArrayDeque<>();

  private long position; // offset in the response

  private long number; // the bits read so far
  private int numberBits;

  private @Nullable FieldDescriptor field; // null unless a field value is being read
  private byte[] part = {}; // the current chunk of a string or bytes value; otherwise empty
  private int partBytes; // bytes read into the chunk
  private int restBytes; // bytes of the value after the chunk

  private static final class Level {
    private final Descriptor type;
    private final long end; // offset in the response
    private boolean hasFields;
    private @Nullable FieldDescriptor list; // the repeated field being written, if any

    Level(Descriptor type, long end) {
      this.type = type;
      this.end = end;
    }
  }

  /// @param isStream whether the method is server-streaming, in which case each response is written
  ///   as a `{"result":…}` line
  AnswerWriter(Descriptor type, boolean isStream) {
    this.type = type;
    this.isStream = isStream;
  }

  /// Consumes input and returns the resulting JSON. Stops at the end of a response or when the
  /// output limit is reached.
  ByteString convert(InputStream bytes) throws IOException {
    boolean isComplete = false;
    while (!isComplete && json.size() < PIECE_BYTES && bytes.available() > 0) {
      if (part.length > 0) {
        readPart(bytes);
      } else {
        readNumber(bytes.read());
      }
      isComplete = endMessages();
    }
    ByteString piece = json.toByteString();
    json.reset();
    return piece;
  }

  /// Returns whether no response is partially transcoded.
  boolean isBetweenAnswers() {
    return levels.isEmpty() && numberBits == 0;
  }

  /// Consumes one varint byte: seven bits, least significant group first, and a continuation bit.
  private void readNumber(int next) {
    position++;
    number |= (next & 0x7fL) << numberBits;
    numberBits += 7;
    if ((next & 0x80) == 0) {
      long complete = number;
      number = 0;
      numberBits = 0;
      take(complete);
    }
  }

  private void take(long complete) {
    if (levels.isEmpty()) {
      position = 0;
      write(isStream ? "{\"result\":" : "");
      beginMessage(type, complete);
    } else if (field == null) {
      field = beginField(levels.element(), WireFormat.getTagFieldNumber((int) complete));
    } else {
      value(field, complete);
    }
  }

  private void beginMessage(Descriptor of, long length) {
    write("{");
    levels.push(new Level(of, position + length));
    field = null;
  }

  /// Closes all completed messages. Returns whether the top-level response is complete.
  private boolean endMessages() {
    boolean hasEnded = false;
    while (!levels.isEmpty() && levels.element().end == position) {
      endList(levels.pop());
      write("}");
      hasEnded = levels.isEmpty();
    }
    if (hasEnded && isStream) {
      write("}\n");
    }
    return hasEnded;
  }

  private FieldDescriptor beginField(Level level, int fieldNumber) {
    FieldDescriptor next = Objects.requireNonNull(level.type.findFieldByNumber(fieldNumber));
    if (next.equals(level.list)) {
      write(",");
      return next;
    }
    endList(level);
    write((level.hasFields ? ",\"" : "\"") + next.getName() + "\":");
    level.hasFields = true;
    if (next.isRepeated()) {
      write("[");
      level.list = next;
    }
    return next;
  }

  private void endList(Level level) {
    if (level.list != null) {
      write("]");
      level.list = null;
    }
  }

  /// Handles the varint after a tag: writes a scalar, or starts a length-delimited value.
  private void value(FieldDescriptor of, long complete) {
    switch (of.getType()) {
      case MESSAGE -> beginMessage(of.getMessageType(), complete);
      case STRING, BYTES -> {
        write("\"");
        restBytes = (int) complete;
        nextPart();
      }
      case BOOL -> number(complete == 0 ? "false" : "true");
      case INT32 -> number(Integer.toString((int) complete));
      case UINT32 -> number(Integer.toUnsignedString((int) complete));
      case INT64 ->
          number("\"" + complete + "\""); // JavaScript numbers have only 53 bits of precision
      case UINT64 -> number("\"" + Long.toUnsignedString(complete) + "\"");
      case ENUM -> number(name(of, (int) complete));
      case DOUBLE, FLOAT, FIXED32, FIXED64, GROUP, SFIXED32, SFIXED64, SINT32, SINT64 ->
          throw new IllegalArgumentException("unsupported field type in response: " + of);
    }
  }

  private void number(String text) {
    write(text);
    field = null;
  }

  /// Returns the name of an enum value, or its number if it has no name.
  private static String name(FieldDescriptor of, int value) {
    EnumValueDescriptor named = of.getEnumType().findValueByNumber(value);
    return named == null ? Integer.toString(value) : "\"" + named.getName() + "\"";
  }

  private void nextPart() {
    part = new byte[Math.min(restBytes, PART_BYTES)];
    partBytes = 0;
    restBytes -= part.length;
    if (part.length == 0) {
      write("\"");
      field = null;
    }
  }

  private void readPart(InputStream bytes) throws IOException {
    int read = bytes.read(part, partBytes, part.length - partBytes);
    position += read;
    partBytes += read;
    if (partBytes == part.length) {
      if (Objects.requireNonNull(field).getType() == FieldDescriptor.Type.BYTES) {
        write(Base64.getEncoder().encode(part));
      } else {
        writeEscaped(part);
      }
      nextPart();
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
