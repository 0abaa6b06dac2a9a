package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.OptionalProgram;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Injects fsync faults into the `sync` command, which uses the same system calls as the server.
class SyncFaultsIT {
  private static final int SLOW_MILLIS = 1_500;

  @TempDir private Path directory;

  private int sync(SyncFaults faults) throws Exception {
    Path file = Files.writeString(directory.resolve("file"), "content");
    ProcessBuilder program = new ProcessBuilder("sync", "--data", file.toString());
    program.environment().putAll(faults.environment());
    return program.start().waitFor();
  }

  @Test
  void fsync_failsOrIsDelayed_untilHealed() throws Exception {
    Path compiler = OptionalProgram.GCC.require();
    SyncFaults faults = SyncFaults.prepare(compiler, directory);
    assertThat(sync(faults)).isZero();

    faults.fail();
    assertThat(sync(faults)).isEqualTo(1);

    faults.delay(Duration.ofMillis(SLOW_MILLIS));
    long startNanos = System.nanoTime();
    assertThat(sync(faults)).isZero();
    assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
        .isGreaterThan(Duration.ofMillis(SLOW_MILLIS - 1));

    faults.heal();
    assertThat(sync(faults)).isZero();
  }
}
