package io.kvorum.cli.ctl.golang;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DurationsTest {
  @ParameterizedTest
  @CsvSource({
    "0s, PT0S",
    "17ns, PT0.000000017S",
    "1.5ms, PT0.0015S",
    "1.25s, PT1.25S",
    "1m0.5s, PT1M0.5S",
    "2h3m4s, PT2H3M4S"
  })
  void duration_writtenAndRead_isTheSame(String text, Duration duration) {
    assertThat(Durations.format(duration)).isEqualTo(text);
    assertThat(Durations.parse(text)).isEqualTo(duration);
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '`',
      value = {
        "5, time: missing unit in duration \"5\"",
        "five, time: invalid duration \"five\"",
        "5x, time: unknown unit \"x\" in duration \"5x\""
      })
  void textThatIsNoDuration_read_isRefusedInTheWordsOfGo(String text, String message) {
    assertThatThrownBy(() -> Durations.parse(text)).hasMessage(message);
  }
}
