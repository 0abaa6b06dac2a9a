package io.kvorum.e2e.badinput;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.LogAssertions;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A member that fails to start must report what failed and why.
@Tag("slow")
class StartupFailureIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @TempDir static Path running;
  @TempDir Path directory;
  private static ServerProcess server;

  @BeforeAll
  static void start() throws Exception {
    server = ServerProcess.kvorum(running);
  }

  @AfterAll
  static void stop() throws Exception {
    server.close();
    LogAssertions.assertNoJavaInternals(server.logFile());
  }

  /// Starts a server that must exit with status 1, and returns its last line of output.
  private String startExpectingFailure(String... flags) throws Exception {
    List<String> all =
        new ArrayList<>(
            List.of(
                "--name=default",
                "--data-dir=" + directory.resolve("data"),
                "--listen-peer-urls=http://127.0.0.1:" + loopbackPort(),
                "--listen-client-urls=http://127.0.0.1:" + loopbackPort(),
                "--advertise-client-urls=http://127.0.0.1:1"));
    all.addAll(List.of(flags));
    try (ServerProcess failing =
        ServerProcess.spawn(ServerKind.KVORUM, directory, Map.of(), 1, all)) {
      assertThat(failing.awaitExit(TIMEOUT)).isEqualTo(1);
      LogAssertions.assertNoJavaInternals(failing.logFile());
      return Files.readAllLines(failing.logFile()).stream()
          .filter(line -> line.contains("\"level\":\"error\""))
          .reduce("", (_, last) -> last);
    }
  }

  @Test
  void clientPortInUse_started_reportsUrlAndReason() throws Exception {
    String url = "http://" + server.endpoint();

    assertThat(startExpectingFailure("--listen-client-urls=" + url))
        .contains(
            "\"msg\":\"failed to start\"",
            "\"error\":\"cannot listen on " + url + ": Address already in use\"");
  }

  @Test
  void peerPortInUse_started_reportsAddressAndReason() throws Exception {
    assertThat(startExpectingFailure("--listen-peer-urls=http://" + server.endpoint()))
        .contains(
            "\"msg\":\"failed to start\"",
            "\"error\":\"cannot listen on " + server.endpoint() + ": Address already in use\"");
  }

  @Test
  void dataDirectoryInUse_started_reportsIt() throws Exception {
    assertThat(startExpectingFailure("--data-dir=" + running.resolve("default.etcd")))
        .contains("\"msg\":\"failed to start\"", "data directory is in use by another process");
  }

  @Test
  void configFileMissing_started_reportsIt() throws Exception {
    assertThat(startExpectingFailure("--config-file=" + directory.resolve("none.yaml")))
        .contains("no such file: ");
  }
}
