package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.Client;
import io.kvorum.client.Get;
import io.kvorum.raft.snapshot.SnapshotFolder;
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

  private static void put(EmbeddedMember member, String key, String... flags) throws Exception {
    try (Member _ = member.start(List.of(member), flags);
        Client client = Client.of("127.0.0.1:" + member.clientPort())) {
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
    EmbeddedMember member = EmbeddedMember.in(directory, "stopped");
    Path wal = directory.resolve("wal");
    Path database = member.data().resolve("member/db");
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
    List<Map<Path, Integer>> before = List.of(hashes(member.data()), hashes(wal));
    Path file = Files.createDirectory(directory.resolve("backups")).resolve("backup.db");

    assertThat(snapshot("save", file, "--data-dir", member.data(), "--wal-dir", wal)).isZero();

    assertThat(List.of(hashes(member.data()), hashes(wal))).isEqualTo(before);
    assertThat(hashes(directory.resolve("backups"))).containsOnlyKeys(file);
    EmbeddedMember restored = EmbeddedMember.in(directory, "restored");
    assertThat(snapshot("restore", file, "--data-dir", restored.data())).isZero();
    try (Member _ = restored.start(List.of(restored));
        Client client = Client.of("127.0.0.1:" + restored.clientPort())) {
      assertThat(client.kv().get(Get.prefix("")).join().getKvsList())
          .extracting(pair -> pair.getKey().toStringUtf8())
          .containsExactly("flushed", "logged");
    }
  }

  @Test
  void runningOrMissingMember_saved_isRefused() throws Exception {
    EmbeddedMember member = EmbeddedMember.in(directory, "running");
    Path file = directory.resolve("backup.db");

    assertThat(snapshot("save", file, "--data-dir", member.data())).isOne();
    assertThat(member.data()).doesNotExist();
    try (Member _ = member.start(List.of(member))) {
      assertThat(snapshot("save", file, "--data-dir", member.data())).isOne();
    }

    assertThat(file).doesNotExist();
  }
}
