package io.kvorum.e2e.nemesis;

import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Seeds;
import io.kvorum.simulation.migration.MigrationRun;
import java.nio.file.Path;
import java.time.Instant;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Switches from the real etcd under faults and an unrestricted operator. `-Dkvorum.migrations`
/// sets the number of runs, and `-Dkvorum.etcd` selects another release of etcd. A seed does not
/// reproduce a run, so a failure keeps its logs and directories.
@Tag("full")
class MigrationIT {
  static LongStream seeds() {
    return LongStream.iterate(Seeds.current(), seed -> seed + 1)
        .limit(Integer.getInteger("kvorum.migrations", 4));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void migration_anythingGoesWrong_losesNoWriteSilently(
      long seed, @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) {
    OptionalProgram.ETCD.require();
    MigrationRun.Method method =
        seed % 2 == 0 ? MigrationRun.Method.PROMOTION : MigrationRun.Method.IN_PLACE;
    try (ProcessPlatform platform = new ProcessPlatform(directory, seed)) {
      platform.record(
          "seed", "%d: %s in %s at %s".formatted(seed, method, directory, Instant.now()));
      new MigrationRun(platform, method).run();
    }
  }
}
