package io.kvorum.server.http.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.StatusException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonObjectSplitterTest {
  /// Feeds the body one byte at a time and returns the objects found.
  private static List<String> objectsIn(String body) throws StatusException {
    ByteBuffer bytes = StandardCharsets.UTF_8.encode(body);
    JsonObjectSplitter objects = new JsonObjectSplitter();
    List<String> found = new ArrayList<>();
    int begin = 0;
    for (int end = 1; end <= bytes.limit(); end++) {
      ByteBuffer shown = bytes.slice(begin, end - begin);
      OptionalInt length = objects.next(shown, end == bytes.limit());
      if (length.isPresent()) {
        found.add(StandardCharsets.UTF_8.decode(shown.slice(0, length.getAsInt())).toString());
        begin += length.getAsInt();
      }
    }
    return found;
  }

  @Test
  void objects_fedByteByByte_areSplitCorrectly() throws Exception {
    String tricky = "{\"a\\\\\":[{\"}\\\"]\":\"é{\"},[]]}";

    assertThat(objectsIn(tricky + "{}\n {\"b\":1}\r\n\t"))
        .containsExactly(tricky, "{}", "\n {\"b\":1}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"x", "[]", "\"{}\"", "}", "null", "{} 1", "{\"a\":1", "{\"a\":\"}", "{[}"})
  void nonObjectInput_isRejected(String body) {
    assertThatThrownBy(() -> objectsIn(body))
        .isInstanceOf(StatusException.class)
        .hasMessageStartingWith("INVALID_ARGUMENT: ");
  }
}
