package io.kvorum.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.proto.admin.RevisionSelector;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.TypeConversionException;

class RevisionArgumentTest {
  private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

  private static RevisionArgument parse(String text, String now) {
    return RevisionArgument.parse(text, () -> Clock.fixed(Instant.parse(now), BERLIN));
  }

  @ParameterizedTest
  @CsvSource({"17, 17", "0, 0", "-1, -1", "+5, 5", "1405, 1405"})
  void number_parsed_isARevision(String text, long number) {
    assertThat(RevisionArgument.parse(text)).isEqualTo(new RevisionArgument.Revision(number));
  }

  @ParameterizedTest
  @CsvSource({"10m, 600000", "2h30m, 9000000", "1.5s, 1500", "0s, 0"})
  void duration_parsed_isAnAge(String text, long millis) {
    assertThat(RevisionArgument.parse(text).selector())
        .isEqualTo(RevisionSelector.newBuilder().setAgeMillis(millis).build());
  }

  @ParameterizedTest
  @CsvSource({
    "14:05,                       2026-01-10T15:00:00Z, 2026-01-10T13:05:00Z",
    "9:05:30,                     2026-01-10T15:00:00Z, 2026-01-10T08:05:30Z",
    "16:01,                       2026-01-10T15:00:00Z, 2026-01-09T15:01:00Z",
    // The clocks showed 02:30 twice on October 25, and not at all on March 29.
    "02:30,                       2026-10-25T01:00:00Z, 2026-10-25T00:30:00Z",
    "02:30,                       2026-10-25T02:00:00Z, 2026-10-25T01:30:00Z",
    "02:30,                       2026-03-29T12:00:00Z, 2026-03-28T01:30:00Z",
    "2026-01-02T03:04:05Z,        2026-01-10T15:00:00Z, 2026-01-02T03:04:05Z",
    "2026-01-02T03:04:05.6-07:00, 2026-01-10T15:00:00Z, 2026-01-02T10:04:05.600Z",
    "2026-01-02 03:04:05,         2026-01-10T15:00:00Z, 2026-01-02T02:04:05Z"
  })
  void time_parsed_isItsMostRecentOccurrence(String text, String now, Instant expected) {
    assertThat(parse(text, now)).isEqualTo(new RevisionArgument.Time(expected));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "x",
        "-10m",
        "25:00",
        "2026-01-02",
        "99999999999999999999",
        "+999999999-01-01T00:00Z"
      })
  void malformedText_parsed_isRejected(String text) {
    assertThatThrownBy(() -> RevisionArgument.parse(text))
        .isInstanceOf(TypeConversionException.class)
        .hasMessageContaining("is not a revision");
  }
}
