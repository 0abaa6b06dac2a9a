package io.kvorum.benchmarks.calls;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// What two servers must agree on in their responses. Headers are never compared, and neither is
/// how a stream is divided into messages.
enum Check {
  /// Every field, in the same order.
  EXACT(),
  /// The order is unspecified, and so is the time that a lease has left.
  UNORDERED("TTL", "watch_id"),
  /// The faster server has taken more writes.
  WITHOUT_REVISIONS("create_revision", "mod_revision", "version", "rev", "authRevision"),
  /// The responses describe the server itself. The calls must succeed.
  SUCCESS();

  @SuppressWarnings("ImmutableEnumChecker") // made by Set.of
  private final Set<String> ignoredFields;

  Check(String... ignoredFields) {
    this.ignoredFields = Set.of(ignoredFields);
  }

  private record Field(String name, Object value) {}

  /// Describes the first difference, if there is one.
  Optional<String> findDifference(
      List<? extends Response<?>> expected, List<? extends Response<?>> actual) {
    Iterator<Field> left = fields(expected).iterator();
    Iterator<Field> right = fields(actual).iterator();
    while (left.hasNext() || right.hasNext()) {
      Object want = left.hasNext() ? left.next() : "the end";
      Object got = right.hasNext() ? right.next() : "the end";
      if (!want.equals(got)) {
        return Optional.of("expected " + want + ", got " + got);
      }
    }
    return Optional.empty();
  }

  private Stream<Field> fields(List<? extends Response<?>> responses) {
    Stream<Field> fields = responses.stream().flatMap(response -> fields(response.parse()));
    return switch (this) {
      case EXACT, WITHOUT_REVISIONS -> fields;
      case UNORDERED ->
          fields.sorted(
              Comparator.comparing(Field::name)
                  .thenComparingInt(field -> field.value().hashCode()));
      case SUCCESS -> Stream.empty();
    };
  }

  private Stream<Field> fields(Message message) {
    return message.getAllFields().entrySet().stream()
        .filter(field -> isCompared(field.getKey()))
        .flatMap(field -> fields(field.getKey().getName(), field.getValue()));
  }

  private boolean isCompared(FieldDescriptor field) {
    return !field.getName().equals("header") && !ignoredFields.contains(field.getName());
  }

  private Stream<Field> fields(String name, Object value) {
    return switch (value) {
      case List<?> elements -> elements.stream().flatMap(element -> fields(name, element));
      case Message message -> fields(message);
      default -> Stream.of(new Field(name, value));
    };
  }
}
