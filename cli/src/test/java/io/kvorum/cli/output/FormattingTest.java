package io.kvorum.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FormattingTest {
  @ParameterizedTest
  @CsvSource({
    "0, 0 B",
    "999, 999 B",
    "1000, 1.0 kB",
    "4096, 4.1 kB",
    "12345678, 12 MB",
    "2147483648, 2.1 GB"
  })
  void byteCount_formatted_usesSiUnits(long bytes, String expected) {
    assertThat(Formatting.size(bytes)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "61, a",
    "c3a4, ä",
    "f09f9491, 🔑",
    "0a225c, \\n\\\"\\\\",
    "007f, \\x00\\x7f",
    "ffc361, \\xff\\xc3a",
    "c2a0, \\u00a0",
    "f3a08081, \\U000e0001"
  })
  void bytes_quoted_keepOnlyPrintableCharacters(String hex, String expected) {
    assertThat(Formatting.quote(ByteString.fromHex(hex))).isEqualTo('"' + expected + '"');
  }

  @ParameterizedTest
  @CsvSource({"255, 00000000000000ff", "-255, -0000000000000ff"})
  void leaseId_formatted_isSignedAndPadded(long id, String expected) {
    assertThat(Formatting.leaseId(id)).isEqualTo(expected);
  }
}
