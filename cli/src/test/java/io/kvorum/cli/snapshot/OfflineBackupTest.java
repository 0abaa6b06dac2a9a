package io.kvorum.cli.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.Client;
import io.kvorum.client.Get;
import io.kvorum.raft.snapshot.SnapshotFolder;
import io.kvorum.server.Member;
import io.kvorum.server.config.CommandLine;
import io.kvorum.server.config.ServerFlags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `kvorum snapshot save --data-dir`, which reads the directory of a stopped member.
class OfflineBackupTest {
  @TempDir private Path directory;

  private static int snapshot(Object... arguments) {
    return SnapshotCommand.run(Stream.of(arguments).map(String::valueOf).toList());
  }

  private static Member start(Path data, String... more) throws Exception {
    List<String> flags =
        new java.util.ArrayList<>(
            List.of(
                "--data-dir=" + data,
                "--listen-client-urls=unix://" + data + ".sock",
                "--advertise-client-urls=unix://" + data + ".sock",
                "--listen-peer-urls=http://127.0.0.1:0",
                "--unsafe-no-fsync"));
    flags.addAll(List.of(more));
    var run = (CommandLine.Run) ServerFlags.parse(flags, Map.of(), java.util.Optional::empty);
    return Member.start(run.config(), _ -> {}, () -> {});
  }

  private static void put(Path data, String key, String... flags) throws Exception {
    try (Member _ = start(data, flags);
        Client client = Client.of("unix://" + data + ".sock")) {
      var _ = client.kv().put(key, "value").join();
    }
  }

  private static Map<Path, Integer> hashes(Path root) throws IOException {
    Map<Path, Integer> hashes = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return hashes;
  }

  @Test
  void databaseBehindTheLog_saved_hasEveryWriteAndLeavesTheMemberUnchanged() throws Exception {
    Path member = directory.resolve("stopped");
    Path wal = directory.resolve("wal");
    Path database = member.resolve("member/db");
    Path flushed = Files.createDirectory(directory.resolve("flushed"));
    put(member, "flushed", "--wal-dir=" + wal);
    try (Stream<Path> files = Files.list(database)) {
      for (Path file : files.toList()) {
        Files.copy(file, flushed.resolve(database.relativize(file)));
      }
    }
    put(member, "logged", "--wal-dir=" + wal);
    SnapshotFolder.deleteTree(database);
    Files.move(flushed, database); // as after a crash, which loses the memtables
    List<Map<Path, Integer>> before = List.of(hashes(member), hashes(wal));
    Path file = Files.createDirectory(directory.resolve("backups")).resolve("backup.db");

    assertThat(snapshot("save", file, "--data-dir", member, "--wal-dir", wal)).isZero();

    assertThat(List.of(hashes(member), hashes(wal))).isEqualTo(before);
    assertThat(hashes(directory.resolve("backups"))).containsOnlyKeys(file);
    Path restored = directory.resolve("restored");
    assertThat(snapshot("restore", file, "--data-dir", restored)).isZero();
    try (Member _ = start(restored);
        Client client = Client.of("unix://" + restored + ".sock")) {
      assertThat(client.kv().get(Get.prefix("")).join().getKvsList())
          .extracting(pair -> pair.getKey().toStringUtf8())
          .containsExactly("flushed", "logged");
    }
  }

  @Test
  void runningOrMissingMember_saved_isRefused() throws Exception {
    Path member = directory.resolve("running");
    Path file = directory.resolve("backup.db");

    assertThat(snapshot("save", file, "--data-dir", member)).isOne();
    assertThat(member).doesNotExist();
    try (Member _ = start(member)) {
      assertThat(snapshot("save", file, "--data-dir", member)).isOne();
    }

    assertThat(file).doesNotExist();
  }
}
