package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.kvorum.e2e.OptionalProgram;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Shifts the clock as seen by the `date` command.
class ClockFaultsIT {
  @TempDir private Path directory;

  private static Instant time(ClockFaults jumps) throws Exception {
    ProcessBuilder program = new ProcessBuilder("date", "+%s");
    program.environment().putAll(jumps.environment());
    Process process = program.start();
    String seconds =
        new String(process.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).strip();
    return Instant.ofEpochSecond(Long.parseLong(seconds));
  }

  @Test
  void clock_shifted_isOffByRequestedAmount() throws Exception {
    Path compiler = OptionalProgram.GCC.require();
    ClockFaults jumps = ClockFaults.prepare(compiler, directory);
    assertThat(time(jumps)).isCloseTo(Instant.now(), within(1, ChronoUnit.MINUTES));

    for (Duration ahead : new Duration[] {Duration.ofDays(400), Duration.ofMillis(-7_200_500)}) {
      jumps.setOffset(ahead);
      assertThat(time(jumps)).isCloseTo(Instant.now().plus(ahead), within(1, ChronoUnit.MINUTES));
    }
  }
}
