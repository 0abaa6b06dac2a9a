package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.CharacterCodingException;
import org.junit.jupiter.api.Test;

class Utf8CodecTest {
  private final Codec<String> codec = Codec.string();

  @Test
  void wellFormedString_roundTrip_isUnchanged() throws Exception {
    String value = "a?é\uFFFD" + Character.toString(0x1F600);

    assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
  }

  @Test
  void malformedInput_convert_isRejected() {
    assertThatThrownBy(() -> codec.encode("a\uD800")).isInstanceOf(CharacterCodingException.class);
    assertThatThrownBy(() -> codec.decode(new byte[] {'a', (byte) 0xC3}))
        .isInstanceOf(CharacterCodingException.class);
  }
}
