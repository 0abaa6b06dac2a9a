package io.kvorum.cli.command;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SurrogateEscapeTest {
  @Test
  void validUtf8_decoded_isNotEscaped() {
    assertThat(SurrogateEscape.decode(copyFromUtf8("größe 🔑"))).isEqualTo("größe 🔑");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "00",
        "ff",
        "c3",
        "c328",
        "e282",
        "eda080",
        "edb280",
        "f09f9491ff",
        "80f09f9491"
      })
  void arbitraryBytes_decodedAndEncoded_areUnchanged(String hex) {
    ByteString bytes = ByteString.fromHex(hex);

    assertThat(SurrogateEscape.encode(SurrogateEscape.decode(bytes))).isEqualTo(bytes);
  }
}
