package io.kvorum.server.admin.inspect;

import static java.util.Map.entry;

import java.util.Map;

/// What is known about a field of a Kubernetes object. Only `ObjectMeta` is described, because it
/// is the same for every kind, and `Secret`, because it must be masked.
///
/// @param fields the known fields of a message, by number
record FieldSchema(String name, Type type, Map<Integer, FieldSchema> fields) {
  enum Type {
    UNKNOWN,
    STRING,
    BOOLEAN,
    INTEGER,
    TIME,
    MESSAGE,
    MAP,
    /// A map whose values are masked in a Secret. That includes its annotations, where tools such
    /// as `kubectl apply` store copies of the data, each with its own name and encoding.
    SENSITIVE_MAP
  }

  private static final FieldSchema OWNER_REFERENCES =
      new FieldSchema(
          "ownerReferences",
          Type.MESSAGE,
          Map.ofEntries(
              field(1, "kind", Type.STRING),
              field(3, "name", Type.STRING),
              field(4, "uid", Type.STRING),
              field(5, "apiVersion", Type.STRING),
              field(6, "controller", Type.BOOLEAN),
              field(7, "blockOwnerDeletion", Type.BOOLEAN)));

  private static final FieldSchema MANAGED_FIELDS =
      new FieldSchema(
          "managedFields",
          Type.MESSAGE,
          Map.ofEntries(
              field(1, "manager", Type.STRING),
              field(2, "operation", Type.STRING),
              field(3, "apiVersion", Type.STRING),
              field(4, "time", Type.TIME),
              field(6, "fieldsType", Type.STRING),
              entry(
                  7,
                  new FieldSchema(
                      "fieldsV1", Type.MESSAGE, Map.ofEntries(field(1, "raw", Type.STRING)))),
              field(8, "subresource", Type.STRING)));

  private static final FieldSchema METADATA =
      new FieldSchema(
          "metadata",
          Type.MESSAGE,
          Map.ofEntries(
              field(1, "name", Type.STRING),
              field(2, "generateName", Type.STRING),
              field(3, "namespace", Type.STRING),
              field(4, "selfLink", Type.STRING),
              field(5, "uid", Type.STRING),
              field(6, "resourceVersion", Type.STRING),
              field(7, "generation", Type.INTEGER),
              field(8, "creationTimestamp", Type.TIME),
              field(9, "deletionTimestamp", Type.TIME),
              field(10, "deletionGracePeriodSeconds", Type.INTEGER),
              field(11, "labels", Type.MAP),
              field(12, "annotations", Type.SENSITIVE_MAP),
              entry(13, OWNER_REFERENCES),
              field(14, "finalizers", Type.STRING),
              entry(17, MANAGED_FIELDS)));

  /// An object of any kind.
  static final FieldSchema OBJECT = new FieldSchema("object", Type.MESSAGE, Map.of(1, METADATA));

  static final FieldSchema SECRET =
      new FieldSchema(
          "object",
          Type.MESSAGE,
          Map.ofEntries(
              entry(1, METADATA),
              field(2, "data", Type.SENSITIVE_MAP),
              field(3, "type", Type.STRING),
              field(4, "stringData", Type.SENSITIVE_MAP),
              field(5, "immutable", Type.BOOLEAN)));

  private static Map.Entry<Integer, FieldSchema> field(int number, String name, Type type) {
    return entry(number, new FieldSchema(name, type, Map.of()));
  }

  /// Returns a field of this message. An unknown field is named by its number.
  FieldSchema field(int number) {
    FieldSchema known = fields.get(number);
    return known != null
        ? known
        : new FieldSchema(Integer.toString(number), Type.UNKNOWN, Map.of());
  }

  boolean isMap() {
    return type == Type.MAP || type == Type.SENSITIVE_MAP;
  }
}
