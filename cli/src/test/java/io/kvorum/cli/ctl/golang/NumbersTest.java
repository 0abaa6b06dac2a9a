package io.kvorum.cli.ctl.golang;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NumbersTest {
  @ParameterizedTest
  @CsvSource({"17, 0, 17", "-0x1f, 0, -31", "010, 0, 8", "ff, 16, 255", "0, 0, 0"})
  void signedNumber_readInItsBase_hasItsValue(String text, int base, long value) {
    assertThat(Numbers.signed(text, base)).isEqualTo(value);
  }

  @Test
  void largestId_readUnsigned_hasAllBits() {
    assertThat(Numbers.unsigned("ffffffffffffffff", 16)).isEqualTo(-1);
  }

  @Test
  void unfitTexts_read_areRefusedInTheWordsOfGo() {
    assertThatThrownBy(() -> Numbers.signed("1z", 10))
        .hasMessage("strconv.ParseInt: parsing \"1z\": invalid syntax");
    assertThatThrownBy(() -> Numbers.signed("ffffffffffffffff", 16))
        .hasMessage("strconv.ParseInt: parsing \"ffffffffffffffff\": value out of range");
    assertThatThrownBy(() -> Numbers.unsigned("-5", 10))
        .hasMessage("strconv.ParseUint: parsing \"-5\": invalid syntax");
    assertThatThrownBy(() -> Numbers.truth("yes"))
        .hasMessage("strconv.ParseBool: parsing \"yes\": invalid syntax");
  }
}
