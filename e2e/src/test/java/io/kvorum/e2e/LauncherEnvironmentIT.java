package io.kvorum.e2e;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks that the launcher's settings for the JVM do not reach the commands that `ctl` runs, and
/// that its shell hides no variable from the server.
@Tag("full")
class LauncherEnvironmentIT {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", ".")).toAbsolutePath();

  @Test
  void byteOrderMarkBeforeAVariable_started_stopsAndNamesIt(@TempDir Path directory)
      throws Exception {
    List<String> command =
        List.of(
            "sh",
            "-c",
            "cd \"$1\" && shift && exec env \"$(printf '\\357\\273\\277')ETCD_DATA_DIR=d\" \"$@\"",
            "sh",
            directory.toString(),
            "KVORUM_HOME=" + ROOT.resolve("cli/target/dist"),
            "KVORUM_JAVA_HOME=" + System.getProperty("java.home"),
            ROOT.resolve("deploy/distribution/kvorum").toString(),
            "server");
    int port = loopbackPort();
    List<String> flags =
        List.of(
            "--listen-client-urls=http://127.0.0.1:" + port,
            "--advertise-client-urls=http://127.0.0.1:" + port,
            "--listen-peer-urls=http://127.0.0.1:" + loopbackPort());

    try (ServerProcess server = ServerProcess.spawn(command, directory, Map.of(), port, flags)) {
      assertThatThrownBy(server::awaitHealthy)
          .hasMessageContaining("<U+FEFF>ETCD_DATA_DIR would change the data directory");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "TZ=UTC",
        "LC_ALL=POSIX",
        "LC_ALL=",
        "MALLOC_ARENA_MAX=7",
        "JAVA_TOOL_OPTIONS=-XX:+UseParallelGC -Da=b"
      })
  void lock_runsCommand_commandSeesCallersEnvironment(String variable, @TempDir Path directory)
      throws Exception {
    List<String> caller =
        List.of(
            "env",
            "-i",
            "PATH=" + System.getenv("PATH"),
            "KVORUM_HOME=" + ROOT.resolve("cli/target/dist"),
            "KVORUM_JAVA_HOME=" + System.getProperty("java.home"),
            variable);
    try (ServerProcess server = ServerProcess.start(ServerKind.KVORUM.command(), directory)) {
      List<String> command = new ArrayList<>(caller);
      command.add(ROOT.resolve("deploy/distribution/kvorum").toString());
      command.addAll(List.of("ctl", "--endpoints=" + server.endpoint(), "lock", "name", "env"));

      String environment = Processes.run(command);

      assertThat(environment.lines())
          .filteredOn(line ->
              line.matches(
                  "(TZ|LC_\\w+|MALLOC_\\w+|ROCKSDB_\\w+|\\w*JAVA_\\w*OPTIONS|_KVORUM\\w+)=.*"))
          .containsExactly(variable);
    }
  }
}
