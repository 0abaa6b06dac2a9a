package io.kvorum.cli.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.backup.OfflineBackup;
import io.kvorum.cli.features.Features;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcClient;
import io.kvorum.common.FileOperations;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.server.KvorumServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests `kvorum snapshot save --data-dir`, which reads a stopped member's directory.
@Tag("slow")
class OfflineBackupIT {
  @TempDir private Path directory;

  private static int snapshot(Object... arguments) {
    return SnapshotCommand.run(Stream.of(arguments).map(String::valueOf).toList());
  }

  private static KvorumServer.Builder member(Path data) {
    return KvorumServer.builder()
        .features(Features.ALL)
        .dataDir(data)
        .ephemeralPorts()
        .set("unsafe-no-fsync", "true");
  }

  private static void put(KvorumServer.Builder member, String key) throws Exception {
    try (KvorumServer server = member.start();
        RpcClient client = RpcClient.of(server.endpoint().toString())) {
      var _ = client.kv().put(key, value(key)).join();
    }
  }

  /// Returns a value that is large enough to be stored in a blob file.
  private static String value(String key) {
    return key.repeat(1_000);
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
    Path data = directory.resolve("stopped");
    Path wal = directory.resolve("wal");
    Path database = data.resolve("member/db");
    Path flushed = Files.createDirectory(directory.resolve("flushed"));
    put(member(data).set("wal-dir", wal.toString()), "flushed");
    try (Stream<Path> files = Files.list(database)) {
      for (Path file : files.toList()) {
        Files.copy(file, flushed.resolve(database.relativize(file)));
      }
    }
    put(member(data).set("wal-dir", wal.toString()), "logged");
    FileOperations.deleteTree(database);
    Files.move(flushed, database); // as after a crash, which loses the memtables
    List<Map<Path, Integer>> before = List.of(hashes(data), hashes(wal));
    Path file = Files.createDirectory(directory.resolve("backups")).resolve("backup.db");

    assertThat(snapshot("save", file, "--data-dir", data, "--wal-dir", wal)).isZero();

    assertThat(List.of(hashes(data), hashes(wal))).isEqualTo(before);
    assertThat(hashes(directory.resolve("backups"))).containsOnlyKeys(file);
    Path restored = directory.resolve("restored");
    assertThat(snapshot("restore", file, "--data-dir", restored)).isZero();
    try (KvorumServer server = member(restored).start();
        RpcClient client = RpcClient.of(server.endpoint().toString())) {
      assertThat(client.kv().get(Get.prefix("")).join().getKvsList())
          .extracting(pair -> pair.getValue().toStringUtf8())
          .containsExactly(value("flushed"), value("logged"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void logLostOrRolledBack_savedWithoutIt_hasTheDatabase(boolean isRolledBack) throws Exception {
    Path data = directory.resolve("stopped");
    Path wal = directory.resolve("wal");
    Path old = directory.resolve("old");
    put(member(data).set("wal-dir", wal.toString()), "first");
    if (isRolledBack) {
      for (Path file : FileOperations.list(wal)) {
        Files.copy(file, Files.createDirectories(old).resolve(wal.relativize(file)));
      }
    }
    put(member(data).set("wal-dir", wal.toString()), "second");
    Path file = directory.resolve("backup.db");
    assertThatThrownBy(() ->
            new OfflineBackup(data, Optional.of(old)).saveTo(file, LogOptions.defaults(() -> 0)))
        .hasMessageContaining("--without-log");

    assertThat(snapshot("save", file, "--data-dir", data, "--wal-dir", old, "--without-log"))
        .isZero();

    Path restored = directory.resolve("restored");
    assertThat(snapshot("restore", file, "--data-dir", restored)).isZero();
    try (KvorumServer server = member(restored).start();
        RpcClient client = RpcClient.of(server.endpoint().toString())) {
      assertThat(client.kv().get(Get.prefix("")).join().getKvsList())
          .extracting(pair -> pair.getValue().toStringUtf8())
          .containsExactly(value("first"), value("second"));
    }
  }

  @Test
  void keyOverTheDefaultLimit_restored_isKeptWithAWarningThatNamesTheFlag() throws Exception {
    Path data = directory.resolve("stopped");
    String key = "k".repeat(40_000);
    try (KvorumServer server =
            member(data).set("max-key-bytes", String.valueOf(key.length())).start();
        RpcClient client = RpcClient.of(server.endpoint().toString())) {
      var _ = client.kv().put(key, "v").join();
    }
    Path file = directory.resolve("backup.db");
    Path restored = directory.resolve("restored");
    assertThat(snapshot("save", file, "--data-dir", data)).isZero();
    ByteArrayOutputStream warnings = new ByteArrayOutputStream();
    PrintStream stderr = System.err;

    System.setErr(new PrintStream(warnings, true, UTF_8));
    try {
      assertThat(snapshot("restore", file, "--data-dir", restored)).isZero();
    } finally {
      System.setErr(stderr);
    }

    assertThat(warnings.toString(UTF_8)).contains("--max-key-bytes=40000");
    try (KvorumServer server = member(restored).start();
        RpcClient client = RpcClient.of(server.endpoint().toString())) {
      assertThat(client.kv().get(key).join().getCount()).isOne();
      assertThat(client.kv().delete(key).join().getDeleted()).isOne();
    }
  }

  @Test
  void backupTakenAfterRevocation_restoredToRevision_hasTheKeyUntilItsLeaseEnds() throws Exception {
    Path data = directory.resolve("stopped");
    try (KvorumServer server = member(data).start();
        RpcClient client = RpcClient.of(server.endpoint().toString())) {
      var _ = client.lease().grant(7, Duration.ofHours(1)).join();
      var _ = client.kv().put(Put.of("leased", "v").lease(7)).join();
      var _ = client.lease().revoke(7).join();
    }
    Path file = directory.resolve("backup.db");
    Path restored = directory.resolve("restored");
    assertThat(snapshot("save", file, "--data-dir", data)).isZero();
    assertThat(snapshot("restore", file, "--data-dir", restored, "--to-revision=10m"))
        .isEqualTo(128);
    assertThat(snapshot("restore", file, "--data-dir", restored, "--to-revision=4")).isEqualTo(1);
    assertThat(restored).doesNotExist();

    assertThat(
            snapshot(
                "restore", file, "--data-dir", restored, "--to-revision=2", "--bump-revision=0"))
        .isZero();

    try (KvorumServer server = member(restored).start();
        RpcClient client = RpcClient.of(server.endpoint().toString())) {
      assertThat(client.kv().get("leased").join().getKvs(0).getLease()).isEqualTo(7);
      assertThat(client.lease().timeToLive(7).join().getGrantedTTL()).isEqualTo(60);
      assertThat(client.lease().revoke(7).join().getHeader().getRevision()).isEqualTo(3);
      assertThat(client.kv().get("leased").join().getCount()).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"--skip-hash-check=false", "--bump-revision=1000000000"})
  void backup_restoredTwice_reusesNoRevision(String flag) throws Exception {
    Path file = backUpOneKey();

    long first = restoreAndPut(file, "first", flag);
    long second = restoreAndPut(file, "second", flag);

    assertThat(second - 1).isGreaterThan(first).isLessThan(100_000_000_000_000L);
  }

  @Test
  void backupOfARestoredCluster_restoredTwiceAndThenAnOlderOne_reusesNoRevision() throws Exception {
    Path older = backUpOneKey();
    Path newer = directory.resolve("newer.db");
    List<Long> revisions = new ArrayList<>(List.of(restoreAndPut(older, "a", "--mark-compacted")));
    assertThat(snapshot("save", newer, "--data-dir", directory.resolve("a"))).isZero();

    revisions.add(restoreAndPut(newer, "b", "--mark-compacted"));
    revisions.add(restoreAndPut(newer, "c", "--mark-compacted"));
    revisions.add(restoreAndPut(older, "d", "--mark-compacted"));

    assertThat(revisions).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void amountBeyondTheClock_restored_isAddedInFull() throws Exception {
    assertThat(restoreAndPut(backUpOneKey(), "far", "--bump-revision=" + (1L << 50)))
        .isGreaterThan(1L << 50);
  }

  private Path backUpOneKey() throws Exception {
    Path data = directory.resolve("stopped");
    Path file = directory.resolve("backup.db");
    put(member(data), "key");
    assertThat(snapshot("save", file, "--data-dir", data)).isZero();
    return file;
  }

  /// Restores a member, and returns the revision of its first put.
  private long restoreAndPut(Path file, String name, String flag) throws Exception {
    assertThat(snapshot("restore", file, "--data-dir", directory.resolve(name), flag)).isZero();
    try (KvorumServer server = member(directory.resolve(name)).start();
        RpcClient client = RpcClient.of(server.endpoint().toString())) {
      var restored = client.kv().get("key").join();
      assertThat(restored.getCount()).isOne();
      long before = restored.getHeader().getRevision() - 1;
      assertThatThrownBy(() -> client.kv().get(Get.of("key").revision(before)).join())
          .hasMessageContaining("compacted");
      return client.kv().put(name, "").join().getHeader().getRevision();
    }
  }

  @Test
  void runningOrMissingMember_saved_isRejected() throws Exception {
    Path data = directory.resolve("running");
    Path file = directory.resolve("backup.db");

    assertThat(snapshot("save", file, "--data-dir", data)).isOne();
    assertThat(data).doesNotExist();
    try (KvorumServer _ = member(data).start()) {
      assertThat(snapshot("save", file, "--data-dir", data)).isOne();
    }

    assertThat(file).doesNotExist();
  }
}
