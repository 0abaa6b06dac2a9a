package io.kvorum.raft.proto;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;

/// Pins the encoding of a `.proto` file to golden bytes, which are derived from the field numbers
/// rather than produced by the code under test.
///
/// Blank lines separate the cases in a golden file. Each case has a type name, the message in
/// protobuf text format, and its encoding in hex on lines that start with `=`.
public final class GoldenFile {
  private record Case(Message message, String hex) {}

  private GoldenFile() {}

  /// Returns one test per case in `golden/<name>`, and one that fails if the cases miss a field or
  /// an enum value of the schema.
  public static Stream<DynamicTest> tests(FileDescriptor schema, String name) throws IOException {
    List<Case> cases = parse(schema, Files.readString(Path.of("src/test/resources/golden", name)));
    return Stream.concat(
        cases.stream().map(golden -> dynamicTest(describe(golden), () -> assertRoundTrip(golden))),
        Stream.of(dynamicTest("covers the schema", () -> assertCovered(schema, cases))));
  }

  private static List<Case> parse(FileDescriptor schema, String file) throws IOException {
    List<Case> cases = new ArrayList<>();
    for (String block : file.replaceAll("(?m)^#.*\n", "").strip().split("\n\n+", -1)) {
      String[] typeAndRest = block.split("\n", 2);
      String[] textAndHex = typeAndRest[1].split("(?m)^= ", 2);
      String type = typeAndRest[0].substring(schema.getPackage().length() + 1);
      Message.Builder message = DynamicMessage.newBuilder(schema.findMessageTypeByName(type));
      TextFormat.merge(textAndHex[0], message);
      cases.add(new Case(message.build(), textAndHex[1].replaceAll("[=\\s]", "")));
    }
    return cases;
  }

  private static String describe(Case golden) {
    return TextFormat.printer().emittingSingleLine(true).printToString(golden.message());
  }

  private static void assertRoundTrip(Case golden) throws IOException {
    Message message = golden.message();
    byte[] bytes = HexFormat.of().parseHex(golden.hex());

    assertThat(message.toByteArray()).isEqualTo(bytes);
    assertThat(message.getParserForType().parseFrom(bytes)).isEqualTo(message);
  }

  private static void assertCovered(FileDescriptor schema, List<Case> cases) {
    Set<String> uncovered = new TreeSet<>();
    schema.getMessageTypes().forEach(type -> addDeclared(type, uncovered));
    schema.getEnumTypes().forEach(type -> addDeclared(type, uncovered));

    cases.forEach(golden -> removeUsed(golden.message(), uncovered));

    assertThat(uncovered).isEmpty();
  }

  private static void addDeclared(Descriptor type, Set<String> names) {
    type.getFields().forEach(field -> names.add(field.getFullName()));
    type.getNestedTypes().forEach(nested -> addDeclared(nested, names));
    type.getEnumTypes().forEach(nested -> addDeclared(nested, names));
  }

  /// Skips the zero value, which proto3 requires but never encodes.
  private static void addDeclared(EnumDescriptor type, Set<String> names) {
    type.getValues().stream()
        .filter(value -> value.getNumber() != 0)
        .forEach(value -> names.add(value.getFullName()));
  }

  private static void removeUsed(Object value, Set<String> names) {
    switch (value) {
      case Message message ->
          message
              .getAllFields()
              .forEach((field, content) -> {
                names.remove(field.getFullName());
                removeUsed(content, names);
              });
      case List<?> elements -> elements.forEach(element -> removeUsed(element, names));
      case EnumValueDescriptor constant -> names.remove(constant.getFullName());
      default -> {}
    }
  }
}
