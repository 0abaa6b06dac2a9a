package io.kvorum.client.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestRangeTest {
  private static ByteString hex(String digits) {
    return ByteString.copyFrom(HexFormat.of().parseHex(digits));
  }

  @ParameterizedTest
  @CsvSource({"61,62", "6162,6163", "61ff,62", "61ffff,62", "ff,00", "ffff,00", "7f,80"})
  void prefix_nonEmpty_endsAtNextKey(String prefix, String end) {
    assertThat(RequestRange.prefix(hex(prefix)))
        .isEqualTo(RequestRange.between(hex(prefix), hex(end)));
  }

  @ParameterizedTest
  @CsvSource("''")
  void prefix_empty_matchesAllKeys(String prefix) {
    assertThat(RequestRange.prefix(prefix)).isEqualTo(RequestRange.all());
  }
}
