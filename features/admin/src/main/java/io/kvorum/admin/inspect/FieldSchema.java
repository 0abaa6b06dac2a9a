package io.kvorum.admin.inspect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/// What is known about a field of a Kubernetes object.
///
/// The source is the generated resource `kubernetes-fields.txt`, which is loaded on first use. It
/// lists each message, followed by the number, name, [Type] or message, and [Shape] of its fields.
///
/// ```
/// apps/v1/DeploymentSpec
///  1 replicas integer explicit
///  3 template v1/PodTemplateSpec
/// ```
///
/// @param message the name of the field's message in the table, or empty if it has none
record FieldSchema(String name, Type type, Shape shape, String message) {
  enum Type {
    UNKNOWN,
    STRING,
    BOOLEAN,
    INTEGER,
    TIME,

    /// An amount such as `500m` or `2Gi`, which is encoded as a message with one string.
    QUANTITY,

    /// A number or a string, such as a port that is given by number or by name.
    INT_OR_STRING,

    /// An entry of `metadata.managedFields`. [FieldPrinter] summarizes them all in one line.
    MANAGED_FIELDS,
    MESSAGE
  }

  enum Shape {
    /// One value. Kubernetes encodes it even if it is not set, so a zero value means nothing.
    PLAIN,
    /// One value, which is meaningful even if it is zero, false, or empty.
    EXPLICIT,
    /// A message whose fields appear in YAML as fields of its parent.
    INLINE,
    LIST,
    /// A map from strings to values of the field's type.
    MAP
  }

  static final FieldSchema SECRET = object("v1/Secret");

  private static final FieldSchema METADATA =
      new FieldSchema("metadata", Type.MESSAGE, Shape.PLAIN, "meta/ObjectMeta");

  /// The name of a made-up message that stands for any kind that the table lacks. Only its metadata
  /// is known.
  private static final String OTHER_KIND = "other";

  /// Returns the schema of a whole object. The table also lists the messages that objects are made
  /// of, so an entry counts as a kind only if its first field is the metadata.
  static FieldSchema ofKind(String apiVersion, String kind) {
    FieldSchema object = object(apiVersion + "/" + kind);
    return object.field(1).equals(METADATA) ? object : object(OTHER_KIND);
  }

  private static FieldSchema object(String message) {
    return new FieldSchema("object", Type.MESSAGE, Shape.PLAIN, message);
  }

  static FieldSchema unknown(int number) {
    return new FieldSchema(Integer.toString(number), Type.UNKNOWN, Shape.EXPLICIT, "");
  }

  /// Returns a field of this message. An unknown field is named by its number.
  FieldSchema field(int number) {
    FieldSchema known = Table.MESSAGES.getOrDefault(message, Map.of()).get(number);
    return known != null ? known : unknown(number);
  }

  private static final class Table {
    static final Map<String, Map<Integer, FieldSchema>> MESSAGES = load();

    private static Map<String, Map<Integer, FieldSchema>> load() {
      Map<String, Map<Integer, FieldSchema>> messages = new HashMap<>();
      messages.put(OTHER_KIND, Map.of(1, METADATA));
      Map<Integer, FieldSchema> fields = new HashMap<>();
      for (String line : read().lines().toList()) {
        if (line.startsWith(" ")) {
          String[] columns = line.strip().split(" ", -1);
          fields.put(Integer.parseInt(columns[0]), parse(columns));
        } else if (!line.startsWith("#")) {
          fields = new HashMap<>();
          messages.put(line, fields);
        }
      }
      return messages;
    }

    private static FieldSchema parse(String[] columns) {
      String type = columns[2];
      Shape shape =
          columns.length > 3 ? Shape.valueOf(columns[3].toUpperCase(Locale.ROOT)) : Shape.PLAIN;
      return type.contains("/")
          ? new FieldSchema(columns[1], Type.MESSAGE, shape, type)
          : new FieldSchema(columns[1], Type.valueOf(type.toUpperCase(Locale.ROOT)), shape, "");
    }

    private static String read() {
      try (InputStream table = FieldSchema.class.getResourceAsStream("kubernetes-fields.txt")) {
        return new String(requireNonNull(table).readAllBytes(), UTF_8);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
