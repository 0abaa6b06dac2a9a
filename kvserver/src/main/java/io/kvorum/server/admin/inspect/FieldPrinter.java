package io.kvorum.server.admin.inspect;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;

/// Prints protobuf fields as indented text, one to a line, and omits the empty ones.
///
/// ```
/// metadata:
///   name: web
///   labels:
///     app: web
/// 2:
///   1: 3
///   7: DB_HOST = postgres
/// ```
///
/// The wire format does not distinguish strings, bytes and messages, so the type of an unknown
/// field is a guess. When masking, nothing is guessed: a field is printed only if its schema says
/// that it is harmless and its content agrees with that schema.
final class FieldPrinter {
  /// Deeper messages are printed as bytes. This bounds the recursion, and how often a byte is read.
  private static final int MAX_DEPTH = 20;

  /// The start of the year 10000.
  private static final long MAX_TIME_SECONDS = 253_402_300_800L;

  private static final ByteString LINE_FEED = ByteString.copyFromUtf8("\n");
  private static final int KEY = 1;
  private static final int VALUE = 2;

  private static final ByteString MASK = ByteString.copyFromUtf8(ValueFormatter.MASK);

  private final boolean masks;
  private final int maxBytes;
  private byte[] buffer = new byte[256];
  private int size;

  /// @param maxBytes longer text is cut off one byte after this, possibly within a character
  FieldPrinter(boolean masks, int maxBytes) {
    this.masks = masks;
    this.maxBytes = maxBytes;
  }

  ByteString text() {
    return ByteString.copyFrom(buffer, 0, size);
  }

  private boolean isFull() {
    return size > maxBytes;
  }

  void printHeader(String name, String value) {
    printText(0, name + ":", ByteString.copyFromUtf8(value));
  }

  void printObject(FieldSchema schema, ByteString object) {
    if (WireReader.isMessage(object)) {
      printFields(0, schema, object);
    } else {
      printUnknown(0, schema, object);
    }
  }

  private void printFields(int depth, FieldSchema schema, ByteString message) {
    WireReader fields = new WireReader(message);
    int openMap = 0; // the number of the previous field, if it was a map entry
    while (!isFull() && fields.next()) {
      FieldSchema field = schema.field(fields.number());
      if (field.isMap() && fields.isLengthDelimited() && isMapEntry(fields.payload())) {
        if (openMap != fields.number()) {
          printLine(depth, field.name() + ":");
        }
        openMap = fields.number();
        printMapEntry(depth + 1, field.type(), fields.payload());
        continue;
      }
      openMap = 0;
      if (!fields.isLengthDelimited()) {
        printLine(depth, field.name() + ": " + formatScalar(field.type(), fields.scalar()));
      } else if (!fields.payload().isEmpty()) {
        printPayload(depth, field, fields.payload());
      }
    }
  }

  private String formatScalar(FieldSchema.Type type, long value) {
    if (type == FieldSchema.Type.BOOLEAN) {
      return Boolean.toString(value != 0);
    }
    return masks && type != FieldSchema.Type.INTEGER ? ValueFormatter.MASK : Long.toString(value);
  }

  private void printPayload(int depth, FieldSchema field, ByteString payload) {
    if (field.type() == FieldSchema.Type.STRING && Utf8Text.isText(payload)) {
      printText(depth, field.name() + ":", payload);
    } else if (field.type() == FieldSchema.Type.MESSAGE && WireReader.isMessage(payload)) {
      printMessage(depth, field, payload);
    } else if (field.type() != FieldSchema.Type.TIME || !printTime(depth, field, payload)) {
      printUnknown(depth, field, payload);
    }
  }

  private void printMessage(int depth, FieldSchema field, ByteString message) {
    printLine(depth, field.name() + ":");
    printFields(depth + 1, field, message);
  }

  /// Returns false if the payload is not a `Time`.
  private boolean printTime(int depth, FieldSchema field, ByteString payload) {
    WireReader seconds = new WireReader(payload);
    boolean isTime =
        seconds.next()
            && seconds.number() == 1
            && !seconds.isLengthDelimited()
            && seconds.scalar() >= 0
            && seconds.scalar() < MAX_TIME_SECONDS;
    if (isTime) {
      printLine(depth, field.name() + ": " + Instant.ofEpochSecond(seconds.scalar()));
    }
    return isTime;
  }

  private void printMapEntry(int depth, FieldSchema.Type type, ByteString entry) {
    String key = WireReader.find(entry, KEY).toStringUtf8();
    ByteString value = WireReader.find(entry, VALUE);
    boolean isSensitive = type == FieldSchema.Type.SENSITIVE_MAP || !Utf8Text.isText(value);
    if (masks && isSensitive) {
      printText(depth, key + ":", MASK);
    } else {
      printTextOrHex(depth, key + ":", value);
    }
  }

  private void printUnknown(int depth, FieldSchema field, ByteString payload) {
    String label = field.name() + ":";
    if (masks) {
      printText(depth, label, MASK);
    } else if (depth >= MAX_DEPTH || !looksLikeMessage(payload)) {
      printTextOrHex(depth, label, payload);
    } else if (isStringPair(payload)) {
      String key = WireReader.find(payload, KEY).toStringUtf8();
      printText(depth, label + " " + key + " =", WireReader.find(payload, VALUE));
    } else {
      printMessage(depth, field, payload);
    }
  }

  /// Many short strings are also valid messages, so text wins. The exception is a leading line
  /// feed, which is the tag of field 1.
  private static boolean looksLikeMessage(ByteString payload) {
    return (payload.startsWith(LINE_FEED) || !Utf8Text.isText(payload))
        && WireReader.isMessage(payload);
  }

  private static boolean isStringPair(ByteString message) {
    if (!isMapEntry(message)) {
      return false;
    }
    ByteString value = WireReader.find(message, VALUE);
    return !looksLikeMessage(WireReader.find(message, KEY))
        && !looksLikeMessage(value)
        && Utf8Text.isText(value);
  }

  /// Returns whether the bytes consist of exactly a key, which is text, and a value.
  private static boolean isMapEntry(ByteString bytes) {
    WireReader fields = new WireReader(bytes);
    return fields.next()
        && fields.number() == KEY
        && fields.isLengthDelimited()
        && !fields.payload().isEmpty()
        && Utf8Text.isText(fields.payload())
        && fields.next()
        && fields.number() == VALUE
        && fields.isLengthDelimited()
        && !fields.next()
        && WireReader.isMessage(bytes);
  }

  private void printTextOrHex(int depth, String label, ByteString bytes) {
    if (Utf8Text.isText(bytes)) {
      printText(depth, label, bytes);
      return;
    }
    startLine(depth, label + " 0x");
    for (int i = 0; i < bytes.size() && !isFull(); i++) {
      append(HexFormat.of().toHighHexDigit(bytes.byteAt(i)));
      append(HexFormat.of().toLowHexDigit(bytes.byteAt(i)));
    }
    append('\n');
  }

  /// Text with several lines is printed as a block, so that it can be compared line by line.
  private void printText(int depth, String label, ByteString text) {
    if (!hasLineFeed(text)) {
      startLine(depth, text.isEmpty() ? label : label + " ");
      append(text);
      append('\n');
      return;
    }
    printLine(depth, label + " |");
    int position = 0;
    while (position < text.size() && !isFull()) {
      indent(depth + 1);
      position = printRestOfLine(text, position);
    }
  }

  private static boolean hasLineFeed(ByteString text) {
    for (int i = 0; i < text.size(); i++) {
      if (text.byteAt(i) == '\n') {
        return true;
      }
    }
    return false;
  }

  /// Returns the start of the next line. A line ends with LF, CR, or both.
  private int printRestOfLine(ByteString text, int start) {
    int end = start;
    while (end < text.size() && text.byteAt(end) != '\n' && text.byteAt(end) != '\r') {
      append(text.byteAt(end++));
    }
    append('\n');
    boolean isCrLf =
        end + 1 < text.size() && text.byteAt(end) == '\r' && text.byteAt(end + 1) == '\n';
    return end + (isCrLf ? 2 : 1);
  }

  private void printLine(int depth, String line) {
    startLine(depth, line);
    append('\n');
  }

  private void startLine(int depth, String text) {
    indent(depth);
    append(ByteString.copyFromUtf8(text));
  }

  private void indent(int depth) {
    for (int i = 0; i < 2 * depth; i++) {
      append(' ');
    }
  }

  private void append(ByteString text) {
    for (int i = 0; i < text.size() && !isFull(); i++) {
      append(text.byteAt(i));
    }
  }

  private void append(int oneByte) {
    if (!isFull()) {
      if (size == buffer.length) {
        buffer = Arrays.copyOf(buffer, Math.min(2 * size, maxBytes + 1));
      }
      buffer[size++] = (byte) oneByte;
    }
  }
}
