package io.kvorum.cli.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestorePointTest {
  private static final Clock BERLIN =
      Clock.fixed(Instant.parse("2026-03-01T15:00:00Z"), ZoneId.of("Europe/Berlin"));

  @ParameterizedTest
  @CsvSource({
    "14:05, 2026-03-01T14:05:00Z for UTC",
    "2026-03-01 14:05, 2026-03-01T14:05:00+01:00 for local",
    "2026-03-02T00:00:00Z, in the future"
  })
  void ambiguousOrFutureTime_parsed_isRefused(String time, String message) {
    assertThatThrownBy(() -> RestorePoint.parseTime(time, BERLIN)).hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource({"55m, Europe/Berlin", "2026-03-01T15:05:00+01:00, Europe/Berlin", "14:05, UTC"})
  void unambiguousTime_parsed_isAccepted(String time, ZoneId zone) {
    assertThat(RestorePoint.parseTime(time, BERLIN.withZone(zone)))
        .isEqualTo("2026-03-01T14:05:00Z");
  }
}
