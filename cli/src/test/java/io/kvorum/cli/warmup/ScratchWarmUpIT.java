package io.kvorum.cli.warmup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class ScratchWarmUpIT {
  @TempDir private Path parent;

  /// The gate's training run shows that the whole load succeeds.
  @Test
  void closedInTheMiddleOfTheLoad_leavesNoFileThreadOrProcess() {
    Path directory = parent.resolve("warm-up");
    var options = new ScratchCluster.Options(List.of("https"), true, true);
    var steps = new SyntheticLoad.Steps(0, Integer.MAX_VALUE);

    try (var run = new ScratchWarmUp(directory, options, steps, Duration.ofHours(1))) {
      await()
          .atMost(Duration.ofMinutes(2))
          .ignoreExceptions()
          .failFast(run.finished()::isDone)
          .untilAsserted(() ->
              assertThat(directory.resolve("second.audit")).content().contains("KV/Put", "user"));
    }

    assertNothingIsLeft(directory);
  }

  @Test
  void closedWhileItsMembersStart_leavesNoFileThreadOrProcess() {
    Path directory = parent.resolve("warm-up");
    var options = new ScratchCluster.Options(List.of("http"), false, false);

    new ScratchWarmUp(directory, options, new SyntheticLoad.Steps(1, 0), Duration.ofHours(1))
        .close();

    assertNothingIsLeft(directory);
  }

  /// The other member would wait for it forever.
  @Test
  void oneMemberCannotStart_fails_andLeavesNothing() throws IOException {
    Path directory = Files.createDirectory(parent.resolve("warm-up"));
    Files.createFile(directory.resolve("second"));
    var options = new ScratchCluster.Options(List.of("http"), false, false);

    try (var run =
        new ScratchWarmUp(directory, options, new SyntheticLoad.Steps(1, 0), Duration.ofHours(1))) {
      assertThat(run.finished())
          .failsWithin(Duration.ofMinutes(1))
          .withThrowableOfType(ExecutionException.class);
    }

    assertNothingIsLeft(directory);
  }

  private static void assertNothingIsLeft(Path directory) {
    assertThat(directory).doesNotExist();
    assertThat(ProcessHandle.current().children()).isEmpty();
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(Thread.getAllStackTraces().keySet())
                .map(Thread::getName)
                .noneMatch(name -> name.startsWith("warm-up")));
  }
}
