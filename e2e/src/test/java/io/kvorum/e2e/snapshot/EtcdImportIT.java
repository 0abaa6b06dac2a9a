package io.kvorum.e2e.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.core.Get;
import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.RangeResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Starts Kvorum on directories written by etcdutl or etcd (decisions 18 and 29).
@Tag("slow")
class EtcdImportIT {
  private static final String LOG = "0000000000000000-0000000000000000.wal";

  /// The ID of etcdutl's default member.
  private static final long DEFAULT_MEMBER = 0x8e9e05c52164694dL;

  @TempDir private static Path source;
  @TempDir private Path directory;

  @BeforeAll
  static void saveBackup() throws Exception {
    OptionalProgram.ETCD.require();
    try (ServerProcess etcd = ServerProcess.start(ServerKind.ETCD.command(), source)) {
      put(etcd, "saved");
      run("etcdctl", List.of("--endpoints=" + etcd.endpoint(), "snapshot", "save", backup()));
    }
  }

  private static String backup() {
    return source.resolve("backup.db").toString();
  }

  private Path data() {
    return directory.resolve("default.etcd");
  }

  private void restore(String... flags) throws Exception {
    List<String> arguments =
        new ArrayList<>(List.of("snapshot", "restore", backup(), "--data-dir=" + data()));
    arguments.addAll(List.of(flags));
    run("etcdutl", arguments);
  }

  private static void run(String program, List<String> arguments) throws Exception {
    List<String> command = new ArrayList<>(arguments);
    command.addFirst(OptionalProgram.ofEtcdRelease(program).require().toString());
    Processes.run(command);
  }

  private static void put(ServerProcess server, String key) {
    try (RpcClient client = RpcClient.of(server.endpoint())) {
      var _ = client.kv().put(key, "value").join();
    }
  }

  private static void assertServes(ServerProcess server, long revision, String... keys) {
    try (RpcClient client = RpcClient.of(server.endpoint())) {
      RangeResponse all = client.kv().get(Get.prefix("")).join();
      assertThat(all.getKvsList())
          .extracting(pair -> pair.getKey().toStringUtf8())
          .containsExactly(keys);
      assertThat(all.getHeader().getRevision()).isEqualTo(revision);
      assertThat(all.getHeader().getMemberId()).isEqualTo(DEFAULT_MEMBER);
    }
  }

  private void assertStartFails() {
    assertThatThrownBy(() -> ServerProcess.kvorum(directory).close())
        .hasMessageContaining("belongs to etcd")
        .hasMessageContaining("kvorum snapshot restore");
    assertThat(data().resolve("member/snap/db")).exists();
  }

  @Test
  @Tag("full")
  void restoredByEtcdutl_started_isImportedOnce() throws Exception {
    Path wal = directory.resolve("wal");
    restore("--wal-dir=" + wal, "--bump-revision=1000", "--mark-compacted");

    try (ServerProcess first = ServerProcess.kvorum(directory, "--wal-dir=" + wal)) {
      assertServes(first, 1002, "saved");
      put(first, "written");
      first.kill();
      try (ServerProcess second = first.restart()) {
        assertServes(second, 1003, "saved", "written");
      }
    }

    assertThat(data().resolve("member/etcd-original/snap/db")).exists();
    assertThat(data().resolve("member/etcd-original/wal").resolve(LOG)).exists();
    assertThat(wal.resolve(LOG)).doesNotExist();
  }

  @Test
  @Tag("full")
  void sameBackup_restoredByEitherToolWithoutABump_hasTheSameFingerprint() throws Exception {
    restore();
    Path other = directory.resolve("other");
    List<String> restore = ServerKind.snapshotCommand("restore");
    restore.addAll(
        List.of(backup(), "--bump-revision=0", "--data-dir=" + other.resolve("default.etcd")));
    Processes.run(restore);

    assertThat(loggedFingerprint(directory)).isEqualTo(loggedFingerprint(other));
  }

  /// Only Kvorum's member would go on to raise its revision by the clock.
  @Test
  @Tag("full")
  void sameBackup_restoredByEitherToolWithABump_hasDifferentFingerprints() throws Exception {
    restore("--bump-revision=1000", "--mark-compacted");
    Path other = directory.resolve("other");
    List<String> restore = ServerKind.snapshotCommand("restore");
    restore.addAll(
        List.of(backup(), "--bump-revision=1000", "--data-dir=" + other.resolve("default.etcd")));
    Processes.run(restore);

    assertThat(loggedFingerprint(directory)).isNotEqualTo(loggedFingerprint(other));
  }

  private static String loggedFingerprint(Path directory) throws IOException {
    try (ServerProcess kvorum = ServerProcess.kvorum(directory)) {
      Matcher line =
          Pattern.compile("\\borigin\\W+(\\p{XDigit}+)")
              .matcher(Files.readString(kvorum.logFile()));
      assertThat(line.find()).isTrue();
      return line.group(1);
    }
  }

  @Test
  void interruptedImport_restarted_completes() throws Exception {
    restore();
    Path importing = Files.createDirectory(data().resolve("member/importing"));
    Path movedWal = Files.createDirectory(data().resolve("member/wal/etcd-original"));
    Files.move(data().resolve("member/wal").resolve(LOG), movedWal.resolve(LOG));
    Files.deleteIfExists(data().resolve("member/wal/0.tmp"));
    Files.move(data().resolve("member/snap"), importing.resolve("snap"));

    try (ServerProcess kvorum = ServerProcess.kvorum(directory)) {
      assertServes(kvorum, 2, "saved");
    }

    assertThat(importing).doesNotExist();
  }

  /// Recovery scripts delete only `member` before they restore again. It may be a mount point.
  @Test
  @Tag("full")
  void restoredByEtcdutl_imported_changesNothingOutsideMember() throws Exception {
    restore();
    Path member = data().resolve("member");
    Object inode = Files.getAttribute(member, "fileKey");

    ServerProcess.kvorum(directory).close();

    assertThat(data().toFile().list()).containsExactly("member");
    assertThat(Files.getAttribute(member, "fileKey")).isEqualTo(inode);
  }

  @ParameterizedTest
  @ValueSource(strings = {"member/./wal", "member/log"})
  @Tag("full")
  void logDirectoryInsideMember_started_isImported(String path) throws Exception {
    String flag = "--wal-dir=" + data().resolve(path);
    restore(flag);

    try (ServerProcess kvorum = ServerProcess.kvorum(directory, flag)) {
      assertServes(kvorum, 2, "saved");
    }
  }

  @Test
  @Tag("full")
  void restoredAndThenUsedByEtcd_started_hasTheNewerWrites() throws Exception {
    restore();
    try (ServerProcess etcd = ServerProcess.start(ServerKind.ETCD.command(), directory)) {
      put(etcd, "newer");
      etcd.kill();
    }

    try (ServerProcess kvorum = ServerProcess.kvorum(directory)) {
      assertServes(kvorum, 3, "newer", "saved");
    }
  }

  @Test
  @Tag("full")
  void databaseWithoutLog_started_isRejected() throws IOException {
    Path snap = Files.createDirectories(data().resolve("member/snap"));
    Files.copy(Path.of(backup()), snap.resolve("db"));

    assertStartFails();
  }
}
