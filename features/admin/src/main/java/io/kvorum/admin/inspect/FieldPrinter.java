package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.admin.inspect.FieldSchema.Shape;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/// Prints protobuf fields in the style of YAML, one to a line, and omits those that are not set.
///
/// ```
/// metadata:
///   name: web
///   managedFields: <managed by helm, kubectl>
/// spec:
///   containers:
///   - name: nginx
///   99:
///     7: DB_HOST = postgres
/// ```
///
/// The wire format does not distinguish strings, bytes and messages, so the type of an unknown
/// field is a guess. When a Secret is masked, nothing is guessed: a field is printed only if its
/// schema says that it is harmless and its content agrees with that schema.
final class FieldPrinter {
  /// Deeper messages are printed as bytes. This bounds the recursion, and how often a byte is read.
  private static final int MAX_DEPTH = 20;

  /// The start of the year 10000.
  private static final long MAX_TIME_SECONDS = 253_402_300_800L;

  /// The number of managers that the summary of `managedFields` names.
  private static final int MAX_MANAGERS = 32;

  private static final ByteString LINE_FEED = ByteString.copyFromUtf8("\n");
  private static final String LIST_ITEM = "-";
  // The field numbers in an entry of a protobuf map.
  private static final int KEY = 1;
  private static final int VALUE = 2;

  private static final ByteString MASK = ByteString.copyFromUtf8(ValueFormatter.MASK);

  private final boolean masks;
  private final int maxBytes;
  private byte[] buffer = new byte[256];
  private int size;

  /// Whether the current line already has the dash of a list item in place of its indentation.
  private boolean isIndented;

  /// @param masks whether to hide everything that could be a Secret's data
  /// @param maxBytes longer text is cut off one byte after this, possibly within a character. The
  ///   extra byte tells the caller that the text is incomplete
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
    if (ProtobufReader.isMessage(object)) {
      printFields(0, schema, object);
    } else {
      printUnknown(0, schema.name() + ":", object);
    }
  }

  private void printFields(int depth, FieldSchema schema, ByteString message) {
    ProtobufReader fields = new ProtobufReader(message);
    int openCollection = 0; // the number of the previous field, if it was in a list or map
    boolean hasPrintedManagers = false;
    while (!isFull() && fields.next()) {
      FieldSchema field = schema.field(fields.number());
      String label = field.name() + ":";
      if (isManagedFieldsEntry(field, fields)) {
        if (!hasPrintedManagers) {
          printText(depth, label, foldManagedFields(schema, message));
        }
        hasPrintedManagers = true;
        openCollection = 0;
      } else if (field.shape() != Shape.LIST && field.shape() != Shape.MAP) {
        printValue(depth, label, field, fields);
        openCollection = 0;
      } else {
        if (openCollection != fields.number()) {
          printLine(depth, label);
        }
        printElement(depth, field, fields);
        openCollection = fields.number();
      }
    }
  }

  private static boolean isManagedFieldsEntry(FieldSchema field, ProtobufReader value) {
    return field.type() == FieldSchema.Type.MANAGED_FIELDS
        && value.isLengthDelimited()
        && ProtobufReader.isMessage(value.payload());
  }

  /// Summarizes all entries of `managedFields` in one line that names their managers. The names are
  /// sorted, because Kubernetes reorders the entries as they are updated, which would show up in a
  /// diff.
  private static ByteString foldManagedFields(FieldSchema schema, ByteString metadata) {
    NavigableSet<String> managers = new TreeSet<>();
    boolean hasMore = false;
    ProtobufReader fields = new ProtobufReader(metadata);
    while (fields.next()) {
      if (isManagedFieldsEntry(schema.field(fields.number()), fields)) {
        managers.add(KubernetesProtobuf.name(ProtobufReader.find(fields.payload(), 1)));
      }
      if (managers.size() > MAX_MANAGERS) {
        managers.pollLast();
        hasMore = true;
      }
    }
    return ByteString.copyFromUtf8(
        "<managed by " + String.join(", ", managers) + (hasMore ? ", ...>" : ">"));
  }

  private void printElement(int depth, FieldSchema field, ProtobufReader element) {
    if (field.shape() == Shape.LIST) {
      printValue(depth, LIST_ITEM, field, element);
    } else if (element.isLengthDelimited() && isMapEntry(element.payload())) {
      printMapEntry(depth + 1, field, element.payload());
    } else {
      printValue(depth + 1, "?:", FieldSchema.unknown(element.number()), element);
    }
  }

  /// Prints one entry of a map. When masking, this hides the values of every map except `labels`.
  /// That includes the annotations, where tools such as `kubectl apply` store copies of a Secret's
  /// data, each under its own name and in its own encoding.
  private void printMapEntry(int depth, FieldSchema field, ByteString entry) {
    String label = ProtobufReader.find(entry, KEY).toStringUtf8() + ":";
    ByteString value = ProtobufReader.find(entry, VALUE);
    if (masks && !(field.name().equals("labels") && Utf8Text.isText(value))) {
      printText(depth, label, MASK);
    } else if (field.type() == FieldSchema.Type.STRING) {
      printTextOrHex(depth, label, value);
    } else {
      printPayload(depth, label, field, value);
    }
  }

  private void printValue(int depth, String label, FieldSchema field, ProtobufReader value) {
    boolean showsZero = field.shape() != Shape.PLAIN;
    if (!value.isLengthDelimited()) {
      if (showsZero || value.scalar() != 0) {
        printLine(depth, label + " " + formatScalar(field.type(), value.scalar()));
      }
    } else if (!value.payload().isEmpty() || field.type() == FieldSchema.Type.MESSAGE) {
      printPayload(depth, label, field, value.payload());
    } else if (showsZero && field.type() == FieldSchema.Type.STRING) {
      printLine(depth, label + " \"\"");
    }
  }

  private String formatScalar(FieldSchema.Type type, long value) {
    if (type == FieldSchema.Type.BOOLEAN) {
      return Boolean.toString(value != 0);
    }
    return masks && type != FieldSchema.Type.INTEGER ? ValueFormatter.MASK : Long.toString(value);
  }

  private void printPayload(int depth, String label, FieldSchema field, ByteString payload) {
    if (field.type() != FieldSchema.Type.MESSAGE
        || depth >= MAX_DEPTH
        || !ProtobufReader.isMessage(payload)) {
      toText(field.type(), payload)
          .filter(Utf8Text::isText)
          .ifPresentOrElse(
              text -> printText(depth, label, text), () -> printUnknown(depth, label, payload));
    } else if (field.shape() == Shape.INLINE) {
      printFields(depth, field, payload);
    } else {
      printMessage(depth, label, field, payload);
    }
  }

  /// Returns empty unless the payload is of a type that YAML shows as a scalar.
  private Optional<ByteString> toText(FieldSchema.Type type, ByteString payload) {
    return switch (type) {
      case STRING -> Optional.of(payload);
      case TIME -> toTime(payload).map(time -> ByteString.copyFromUtf8(time.toString()));
      case QUANTITY -> Optional.of(ProtobufReader.find(payload, 1)).filter(text -> !text.isEmpty());
      case INT_OR_STRING -> toIntOrString(payload);
      case UNKNOWN, BOOLEAN, INTEGER, MANAGED_FIELDS, MESSAGE -> Optional.empty();
    };
  }

  /// Decodes `1: seconds, 2: nanoseconds`. When masking, the nanoseconds are left out: the times in
  /// a Secret are whole seconds, so anything in that field could be its data.
  private Optional<Instant> toTime(ByteString time) {
    ProtobufReader seconds = new ProtobufReader(time);
    boolean isTime =
        seconds.next()
            && seconds.number() == 1
            && !seconds.isLengthDelimited()
            && seconds.scalar() >= 0
            && seconds.scalar() < MAX_TIME_SECONDS;
    int nanos = masks ? 0 : (int) ProtobufReader.findScalar(time, 2).orElse(0);
    return isTime ? Optional.of(Instant.ofEpochSecond(seconds.scalar(), nanos)) : Optional.empty();
  }

  /// Decodes `1: whether it is a string, 2: integer, 3: string`.
  private static Optional<ByteString> toIntOrString(ByteString value) {
    long type = ProtobufReader.findScalar(value, 1).orElse(-1);
    if (type == 0) {
      long integer = ProtobufReader.findScalar(value, 2).orElse(0);
      return Optional.of(ByteString.copyFromUtf8(Long.toString(integer)));
    }
    return type == 1 ? Optional.of(ProtobufReader.find(value, 3)) : Optional.empty();
  }

  private void printMessage(int depth, String label, FieldSchema field, ByteString message) {
    startLine(depth, label);
    isIndented = label.equals(LIST_ITEM);
    append(isIndented ? ' ' : '\n');
    int start = size;
    printFields(depth + 1, field, message);
    if (size == start && !isFull()) {
      size--; // back to the end of the label
      isIndented = false;
      printLine(0, " {}");
    }
  }

  private void printUnknown(int depth, String label, ByteString payload) {
    if (masks) {
      printText(depth, label, MASK);
    } else if (depth >= MAX_DEPTH || !looksLikeMessage(payload)) {
      printTextOrHex(depth, label, payload);
    } else if (isStringPair(payload)) {
      String key = ProtobufReader.find(payload, KEY).toStringUtf8();
      printText(depth, label + " " + key + " =", ProtobufReader.find(payload, VALUE));
    } else {
      printMessage(depth, label, FieldSchema.unknown(0), payload);
    }
  }

  /// Guesses whether a field of unknown type is a message. Many short strings also parse as
  /// messages, so printable text is taken to be a string. The exception is text that starts with a
  /// line feed, because that byte is also the tag of a length-delimited field 1, with which most
  /// messages begin.
  private static boolean looksLikeMessage(ByteString payload) {
    return (payload.startsWith(LINE_FEED) || !Utf8Text.isText(payload))
        && ProtobufReader.isMessage(payload);
  }

  private static boolean isStringPair(ByteString message) {
    if (!isMapEntry(message)) {
      return false;
    }
    ByteString value = ProtobufReader.find(message, VALUE);
    return !looksLikeMessage(ProtobufReader.find(message, KEY))
        && !looksLikeMessage(value)
        && Utf8Text.isText(value);
  }

  /// Returns whether the bytes consist of exactly a key, which is text, and a value.
  private static boolean isMapEntry(ByteString bytes) {
    ProtobufReader fields = new ProtobufReader(bytes);
    return fields.next()
        && fields.number() == KEY
        && fields.isLengthDelimited()
        && !fields.payload().isEmpty()
        && Utf8Text.isText(fields.payload())
        && fields.next()
        && fields.number() == VALUE
        && fields.isLengthDelimited()
        && !fields.next()
        && ProtobufReader.isMessage(bytes);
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
    for (int i = 0; i < 2 * depth && !isIndented; i++) {
      append(' ');
    }
    isIndented = false;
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
