package io.kvorum.server.inspect;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Iterator;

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

  private final StringBuilder out = new StringBuilder();
  private final boolean masks;
  private final int maxChars;

  /// @param maxChars printing stops soon after the text has become longer than this
  FieldPrinter(boolean masks, int maxChars) {
    this.masks = masks;
    this.maxChars = maxChars;
  }

  String text() {
    return out.toString();
  }

  private boolean isFull() {
    return out.length() > maxChars;
  }

  void printHeader(String name, String value) {
    printText(0, name + ":", value);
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
      printText(depth, field.name() + ":", payload.toStringUtf8());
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
    printText(depth, key + ":", masks && isSensitive ? ValueFormatter.MASK : textOrHex(value));
  }

  private void printUnknown(int depth, FieldSchema field, ByteString payload) {
    String label = field.name() + ":";
    if (masks) {
      printText(depth, label, ValueFormatter.MASK);
    } else if (depth >= MAX_DEPTH || !looksLikeMessage(payload)) {
      printText(depth, label, textOrHex(payload));
    } else if (isStringPair(payload)) {
      String key = WireReader.find(payload, KEY).toStringUtf8();
      printText(depth, label + " " + key + " =", WireReader.find(payload, VALUE).toStringUtf8());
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

  private static String textOrHex(ByteString bytes) {
    return Utf8Text.isText(bytes)
        ? bytes.toStringUtf8()
        : "0x" + HexFormat.of().formatHex(bytes.toByteArray());
  }

  /// Text with several lines is printed as a block, so that it can be compared line by line.
  private void printText(int depth, String label, String text) {
    if (text.indexOf('\n') < 0) {
      printLine(depth, text.isEmpty() ? label : label + " " + text);
      return;
    }
    printLine(depth, label + " |");
    Iterator<String> lines = text.lines().iterator();
    while (!isFull() && lines.hasNext()) {
      printLine(depth + 1, lines.next());
    }
  }

  private void printLine(int depth, String line) {
    out.repeat("  ", depth).append(line).append('\n');
  }
}
