package io.kvorum.raft.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.kvorum.raft.proto.PeerProto;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Pins the encoding of `peer.proto`, which members of adjacent versions must agree on. The golden
/// bytes were derived from the field numbers, not produced by the code under test.
class WireFormatTest {
  private static final FileDescriptor SCHEMA = PeerProto.getDescriptor();

  record Golden(Message message, String hex) {}

  @ParameterizedTest
  @MethodSource("cases")
  void goldenMessage_encodedAndDecoded_matchesTheGoldenBytes(Golden golden) throws IOException {
    Message message = golden.message();
    byte[] bytes = HexFormat.of().parseHex(golden.hex());

    assertThat(message.toByteArray()).isEqualTo(bytes);
    assertThat(message.getParserForType().parseFrom(bytes)).isEqualTo(message);
  }

  @Test
  void everyFieldAndEnumValue_declared_hasAGoldenCase() throws IOException {
    Set<String> uncovered = new TreeSet<>();
    SCHEMA.getMessageTypes().forEach(type -> addDeclared(type, uncovered));
    SCHEMA.getEnumTypes().forEach(type -> addDeclared(type, uncovered));

    cases().forEach(golden -> removeUsed(golden.message(), uncovered));

    assertThat(uncovered).isEmpty();
  }

  /// Parses the golden file. Blank lines separate the cases; each has a type name, the message in
  /// protobuf text format, and its encoding in hex on lines that start with `=`.
  static List<Golden> cases() throws IOException {
    String file = Files.readString(Path.of("src/test/resources/golden/peer.txt"));
    List<Golden> cases = new ArrayList<>();
    for (String block : file.replaceAll("(?m)^#.*\n", "").strip().split("\n\n+", -1)) {
      String[] typeAndRest = block.split("\n", 2);
      String[] textAndHex = typeAndRest[1].split("(?m)^= ", 2);
      String type = typeAndRest[0].substring(SCHEMA.getPackage().length() + 1);
      Message.Builder message = DynamicMessage.newBuilder(SCHEMA.findMessageTypeByName(type));
      TextFormat.merge(textAndHex[0], message);
      cases.add(new Golden(message.build(), textAndHex[1].replaceAll("[=\\s]", "")));
    }
    return cases;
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
              .forEach(
                  (field, content) -> {
                    names.remove(field.getFullName());
                    removeUsed(content, names);
                  });
      case List<?> elements -> elements.forEach(element -> removeUsed(element, names));
      case EnumValueDescriptor constant -> names.remove(constant.getFullName());
      default -> {}
    }
  }
}
