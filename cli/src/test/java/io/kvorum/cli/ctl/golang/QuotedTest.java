package io.kvorum.cli.ctl.golang;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuotedTest {
  @Test
  void bytesOfManyKinds_quoted_onlyPrintableOnesStay() {
    String text = Utf8.encode("a\"\\\n\u0001 ä\u00a0\u2028\ud83d\ude00") + "\u00ff\u007f";

    assertThat(Quoted.quote(text))
        .isEqualTo(Utf8.encode("\"a\\\"\\\\\\n\\x01 ä\\u00a0\\u2028\ud83d\ude00\\xff\\x7f\""));
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '`',
      value = {
        "\"a b\", a b",
        "\"\\x41\\102\\u0043\", ABC",
        "\"tab\\\\ \\\"x\\\"\", tab\\ \"x\"",
      })
  void escapes_unquoted_becomeBytes(String quoted, String text) {
    assertThat(Quoted.end(quoted, 0)).isEqualTo(quoted.length());
    assertThat(Quoted.unquote(quoted)).isEqualTo(text);
  }

  @Test
  void unknownEscape_unquoted_isRefused() {
    assertThatThrownBy(() -> Quoted.unquote("\"\\q\"")).isInstanceOf(BadText.class);
  }

  @Test
  void quoteThatNothingCloses_lookedAt_hasNoEnd() {
    assertThat(Quoted.end("\"open\\\"", 0)).isEqualTo(-1);
  }
}
