package io.kvorum.cli.admin;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class EscapingTest {
  @Test
  void visibleKey_escaped_isUnchanged() {
    assertThat(Escaping.key(copyFromUtf8("/app/größe"))).isEqualTo("/app/größe");
  }

  @Test
  void ambiguousKeys_escaped_areQuoted() {
    assertThat(Escaping.key(ByteString.fromHex("611b5b324aff0a")))
        .isEqualTo("\"a\\x1b[2J\\xff\\n\"");
    assertThat(Escaping.key(copyFromUtf8("a "))).isEqualTo("\"a \"");
    assertThat(Escaping.key(copyFromUtf8("\"a\""))).isEqualTo("\"\\\"a\\\"\"");
  }

  @Test
  void controlAndBidirectionalCharacters_escaped_becomeVisible() {
    String hostile = "a\u009b\r\t" + Character.toString(0x202e) + "$1";

    assertThat(Escaping.text(hostile)).isEqualTo("a\\u009b\\r\\t\\u202e$1");
    assertThat(Escaping.line(hostile)).isEqualTo("a\\u009b\\r\t\\u202e$1");
    assertThat(Escaping.json("\"\u009b\u007f\"")).isEqualTo("\"\\u009b\\u007f\"");
  }
}
