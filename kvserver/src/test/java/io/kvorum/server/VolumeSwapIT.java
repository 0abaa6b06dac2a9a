package io.kvorum.server;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.RpcClient;
import io.kvorum.common.DirectoryChangedException;
import io.kvorum.common.FileOperations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Puts a member's real volume in place after the member has started on another (decision 20).
@Tag("slow")
class VolumeSwapIT {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({"'', forming or joining", "wal, replacing itself", "db, repairing"})
  void waitingMember_realVolumeArrives_startsOverWithIt(String lost, String state)
      throws Exception {
    List<RunningMember> cluster = RunningMember.cluster(directory, 3, builder -> builder);
    try (var a = cluster.get(0);
        var b = cluster.get(1);
        var c = cluster.get(2)) {
      eventually(() -> a.put("key", "value"));
      long id = a.id();
      cluster.forEach(RunningMember::stop);
      Path data = a.embedded().data();
      Path real = copy(data, directory.resolve("real"));
      FileOperations.deleteTree(a.file(lost));
      a.launch(builder -> builder.set("auto-replace", String.valueOf(!lost.equals("db"))));
      // Without a log, the member starts only after a peer has reported, or after half a minute.
      // The full tier waits for the latter.
      if (lost.equals("wal") && !Boolean.getBoolean("kvorum.exhaustive")) {
        c.launch();
        eventually(() -> assertThat(a.get("/readyz")).contains(state));
        c.stop();
      }
      eventually(() ->
          assertThat(a.get("/readyz")).contains(state).containsAnyOf("waiting for", "it is down"));

      Files.move(data, directory.resolve("wrong"));
      eventually(() -> assertThat(a.get("/readyz")).contains("to be put back"));
      Files.move(real, data);
      b.launch();

      assertThat(a.id()).isEqualTo(id);
      eventually(() -> assertThat(a.readAll(0)).hasSize(1));
      assertThat(a.file("")).isDirectoryNotContaining("glob:**/{stale-*,repaired-*,damaged}");
    }
  }

  @Test
  void runningMember_realVolumeArrives_stopsWithoutTouchingIt() throws Exception {
    try (var member = new RunningMember(directory)) {
      member.put("key", "value");
      member.stop();
      Path data = member.embedded().data();
      List<Path> files = FileOperations.list(member.database());
      Path real = Files.move(data, directory.resolve("real"));
      CompletableFuture<Throwable> failure = new CompletableFuture<>();
      member.launch(builder -> builder.onFailure(failure::complete));
      try (RpcClient client = RpcClient.of(member.server().endpoints())) {
        // RocksDB now takes the real volume's file numbers for obsolete ones.
        client.maintenance().defragment().join();
      }

      Files.move(data, directory.resolve("wrong"));
      Files.move(real, data);

      assertThat(failure)
          .succeedsWithin(Duration.ofMinutes(1))
          .isInstanceOf(DirectoryChangedException.class);
      member.stop();
      assertThat(FileOperations.list(member.database())).isEqualTo(files);
      Files.move(data, real); // RocksDB keeps the other path locked in this JVM
      member.launch(builder -> builder.dataDir(real));
      eventually(() -> assertThat(member.readAll(0)).hasSize(1));
    }
  }

  private static Path copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
    return to;
  }
}
