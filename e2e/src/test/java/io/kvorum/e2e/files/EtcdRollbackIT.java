package io.kvorum.e2e.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Starts etcd on a member's directories, as happens when an image is rolled back (decision 7).
@Tag("full")
class EtcdRollbackIT {
  @TempDir private Path directory;

  @BeforeEach
  void requireEtcd() {
    OptionalProgram.ETCD.require();
  }

  /// Tries the current etcd, and the one on the PATH if there is one.
  private void assertEtcdFailsToStart(Path home, String... flags) throws IOException {
    for (OptionalProgram etcd : List.of(OptionalProgram.ETCD, OptionalProgram.ETCD_3_4)) {
      if (etcd.isInstalled()) {
        assertThatThrownBy(
                () -> ServerProcess.start(List.of(etcd.require().toString()), home, flags).close())
            .hasMessageContaining("server exited with status")
            .hasMessageContaining("kvorum.wal");
      }
    }
  }

  private static void put(ServerProcess server) {
    try (RpcClient client = RpcClient.of(server.endpoint())) {
      var _ = client.kv().put("key", "value").join();
    }
  }

  private static void assertHasKey(ServerProcess server) {
    try (server;
        RpcClient client = RpcClient.of(server.endpoint())) {
      assertThat(client.kv().put("other", "value").join().getHeader().getRevision()).isEqualTo(3);
    }
  }

  @Test
  void separateLogDirectory_etcdStartedWithAndWithoutIt_failsAndLeavesDataIntact()
      throws Exception {
    String walDir = "--wal-dir=" + directory.resolve("log");
    try (ServerProcess member = ServerProcess.kvorum(directory, walDir)) {
      put(member);
      member.kill();

      assertEtcdFailsToStart(directory, walDir);
      assertEtcdFailsToStart(directory);

      assertHasKey(member.restart());
    }
  }

  @Test
  void usedAndRestoredDirectories_etcdStarted_failsAndLeavesDataIntact() throws Exception {
    Path restored = Files.createDirectory(directory.resolve("restored"));
    String backup = directory.resolve("backup.db").toString();
    try (ServerProcess member = ServerProcess.kvorum(directory)) {
      put(member);
      String etcdctl = OptionalProgram.ETCDCTL.require().toString();
      Processes.run(
          List.of(etcdctl, "--endpoints=" + member.endpoint(), "snapshot", "save", backup));
      member.kill();
      List<String> restore = ServerKind.snapshotCommand("restore");
      restore.addAll(
          List.of(backup, "--bump-revision=0", "--data-dir=" + restored.resolve("default.etcd")));
      Processes.run(restore);

      assertEtcdFailsToStart(directory);
      assertEtcdFailsToStart(restored);

      assertHasKey(member.restart());
      assertHasKey(ServerProcess.kvorum(restored));
    }
  }
}
