package io.kvorum.e2e.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.PowerFailure;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks what remains of a file after a simulated power failure. The file is written by commands
/// that use the same system calls as the server.
class PowerFailureIT {
  private static final int INITIAL_BYTES = 2_000;
  private static final String INITIAL = "x".repeat(INITIAL_BYTES);
  private static final int TRIALS = 20;

  @TempDir private Path work;
  @TempDir private Path root;

  private long[] sizesAfter(String... program) throws Exception {
    LongStream.Builder sizes = LongStream.builder();
    afterPowerFailures(file -> sizes.add(Files.size(file)), program);
    return sizes.build().toArray();
  }

  /// Runs the command on a file of [#INITIAL_BYTES] bytes, simulates a power failure, and inspects
  /// the file, [#TRIALS] times.
  private void afterPowerFailures(ThrowingConsumer<Path> inspection, String... program)
      throws Exception {
    Path compiler = OptionalProgram.GCC.require();
    PowerFailure power = PowerFailure.prepare(compiler, work, root);
    Path file = root.resolve("file");
    for (int i = 0; i < TRIALS; i++) {
      Files.writeString(file, INITIAL);
      ProcessBuilder builder = new ProcessBuilder(program).directory(root.toFile());
      builder.environment().putAll(power.environment());
      assertThat(builder.start().waitFor()).isZero();
      power.simulate(new SplittableRandom(i));
      inspection.accept(file);
    }
  }

  @Test
  void truncatedFile_keepsRemainingBytes() throws Exception {
    assertThat(sizesAfter("truncate", "-s", "700", "file")).containsOnly(700);
  }

  @Test
  void extendedFile_losesAtMostAppendedBytes() throws Exception {
    long[] sizes =
        sizesAfter(
            "dd", "if=/dev/zero", "of=file", "bs=3000", "count=1", "oflag=append", "conv=notrunc");

    assertThat(Arrays.stream(sizes).summaryStatistics())
        .satisfies(all -> assertThat(all.getMin()).isEqualTo(INITIAL_BYTES))
        .satisfies(all -> assertThat(all.getMax()).isBetween(INITIAL_BYTES + 1L, 5_000L));
  }

  @Test
  void overwrittenFile_lostSectorsHaveTheirOldContents() throws Exception {
    Set<String> contents = new HashSet<>();

    afterPowerFailures(
        file -> contents.add(Files.readString(file)),
        "dd",
        "if=/dev/zero",
        "of=file",
        "bs=512",
        "count=1",
        "conv=notrunc");

    assertThat(contents).containsOnly(INITIAL, "\0".repeat(512) + INITIAL.substring(512));
  }

  @Test
  void syncedFile_losesNothing() throws Exception {
    long[] sizes =
        sizesAfter(
            "dd",
            "if=/dev/zero",
            "of=file",
            "bs=3000",
            "count=1",
            "oflag=append",
            "conv=notrunc,fsync");

    assertThat(sizes).containsOnly(5_000);
  }
}
