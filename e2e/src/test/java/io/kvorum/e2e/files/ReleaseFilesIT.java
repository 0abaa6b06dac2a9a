package io.kvorum.e2e.files;

import io.kvorum.common.FileOperations;
import io.kvorum.e2e.ArchiveKey;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/// Reads the files that released builds have written with `e2e/src/test/releases/write` (decision
/// 17). A store must not only open: the next backup of it must be whole too, for Kvorum and for
/// etcd.
///
/// In `9183dd1e-restored`, several keys share a revision and its sub-revision. That is so in the
/// data directory, in the backup, which etcdutl cannot read, and in the archive's base.
@Tag("slow")
@ParameterizedClass
@MethodSource("releases")
class ReleaseFilesIT {
  private static final String DATA = "default.etcd";

  private final Path directory;
  private final ReleasedStore store;

  static Stream<Path> releases() throws IOException {
    Path releases = Path.of(System.getProperty("kvorum.root"), "e2e/src/test/releases");
    return FileOperations.list(releases).stream()
        .filter(file -> file.toString().endsWith(".tar.gz"));
  }

  ReleaseFilesIT(Path release, @TempDir Path directory) throws IOException {
    this.directory = directory;
    this.store =
        release.toString().endsWith("-restored.tar.gz")
            ? ReleasedStore.RESTORED
            : ReleasedStore.WRITTEN;
    Processes.run("tar", "-xzf", release.toString(), "-C", directory.toString());
  }

  @Test
  void dataDirectory_opened_hasEverythingAndSoHasItsBackup() throws Exception {
    assertStoreAndItsBackupAreWhole();
  }

  @Test
  void backup_restored_hasEverythingAndSoHasItsBackup() throws Exception {
    restore("backup.db", "--bump-revision=0");

    assertStoreAndItsBackupAreWhole();
  }

  @Test
  void encryptedArchive_restored_hasEverythingAndSoHasItsBackup() throws Exception {
    restore("archive", ArchiveKey.IDENTITY_FLAG, "--bump-revision=0");

    assertStoreAndItsBackupAreWhole();
  }

  private void restore(String source, String... flags) throws IOException {
    Path data = directory.resolve(DATA);
    Directories.delete(data);
    List<String> command =
        ServerKind.snapshotCommand(
            "restore", directory.resolve(source).toString(), "--data-dir=" + data);
    command.addAll(List.of(flags));
    Processes.run(command);
  }

  private void assertStoreAndItsBackupAreWhole() throws IOException {
    String backup = directory.resolve("next.db").toString();
    try (ServerProcess server = ServerProcess.kvorum(directory)) {
      List<String> save =
          new ArrayList<>(
              List.of(OptionalProgram.ETCDCTL.require().toString(), "snapshot", "save"));
      save.addAll(List.of(backup, "--endpoints=" + server.endpoint()));
      save.addAll(store.rootFlags());
      Processes.run(save);
      store.assertServedBy(server);
    }

    restore(backup, "--bump-revision=0");
    try (ServerProcess server = ServerProcess.kvorum(directory)) {
      store.assertServedBy(server);
    }

    Path etcd = Files.createDirectory(directory.resolve("etcd"));
    String etcdutl = OptionalProgram.ETCDUTL.require().toString();
    Processes.run(etcdutl, "snapshot", "restore", backup, "--data-dir=" + etcd.resolve(DATA));
    try (ServerProcess server =
        ServerProcess.start(
            ServerKind.ETCD.command(), etcd, "--heartbeat-interval=10", "--election-timeout=100")) {
      store.assertServedBy(server);
    }
  }
}
