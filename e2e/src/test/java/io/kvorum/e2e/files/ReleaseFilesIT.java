package io.kvorum.e2e.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RpcClient;
import io.kvorum.common.FileOperations;
import io.kvorum.e2e.ArchiveKey;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/// Reads the files that each release has written with `e2e/src/test/releases/write` (decision 17).
@Tag("slow")
@ParameterizedClass
@MethodSource("releases")
class ReleaseFilesIT {
  private final Path directory;

  static Stream<Path> releases() throws IOException {
    Path releases = Path.of(System.getProperty("kvorum.root"), "e2e/src/test/releases");
    return FileOperations.list(releases).stream()
        .filter(file -> file.toString().endsWith(".tar.gz"));
  }

  ReleaseFilesIT(Path release, @TempDir Path directory) throws IOException {
    this.directory = directory;
    Processes.run("tar", "-xzf", release.toString(), "-C", directory.toString());
  }

  @Test
  void dataDirectory_opened_hasEverything() throws Exception {
    assertServesEverything();
  }

  @Test
  void backup_restored_hasEverything() throws Exception {
    restore("backup.db");

    assertServesEverything();
  }

  @Test
  void encryptedArchive_restored_hasEverything() throws Exception {
    restore("archive", ArchiveKey.IDENTITY_FLAG, "--bump-revision=0");

    assertServesEverything();
  }

  private void restore(String source, String... flags) throws IOException {
    Path data = directory.resolve("default.etcd");
    Directories.delete(data);
    List<String> command =
        ServerKind.snapshotCommand(
            "restore", directory.resolve(source).toString(), "--data-dir=" + data);
    command.addAll(List.of(flags));
    Processes.run(command);
  }

  private void assertServesEverything() throws IOException {
    try (ServerProcess server = ServerProcess.kvorum(directory);
        RpcClient root = connect(server, "root");
        RpcClient reader = connect(server, "reader")) {
      assertThat(read(reader, 0))
          .containsExactly(
              "app/color@8=blue", "app/large@4=" + "0".repeat(5_000), "app/leased@6=x");
      assertThat(read(reader, 5)).contains("app/color@3=green", "app/deleted@5=x");
      assertThatThrownBy(() -> read(reader, 2)).hasMessageContaining("compacted");
      assertThatThrownBy(() -> reader.kv().delete(Delete.of("app/color")).join())
          .hasMessageContaining("permission denied");

      long lease = root.kv().get(Get.of("app/leased")).join().getKvs(0).getLease();
      var _ = root.lease().revoke(lease).join();
      assertThat(read(root, 9)).hasSize(2);
    }
  }

  private static RpcClient connect(ServerProcess server, String user) {
    return RpcClient.builder(server.endpoint())
        .credentials(user, "secret")
        .allowPlaintextCredentials()
        .callTimeout(Duration.ofMinutes(1))
        .build();
  }

  private static List<String> read(RpcClient client, long revision) {
    return client.kv().get(Get.prefix("app/").revision(revision)).join().getKvsList().stream()
        .map(
            kv ->
                "%s@%d=%s"
                    .formatted(
                        kv.getKey().toStringUtf8(),
                        kv.getModRevision(),
                        kv.getValue().toStringUtf8()))
        .toList();
  }
}
