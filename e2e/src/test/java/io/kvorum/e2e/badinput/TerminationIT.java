package io.kvorum.e2e.badinput;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A service manager must see SIGTERM as a clean stop, without being configured for it.
class TerminationIT {
  @TempDir Path directory;

  @Test
  void servingMember_terminated_exitsWithZero() throws Exception {
    try (ServerProcess server = ServerProcess.kvorum(directory)) {
      assertThat(server.terminate()).isZero();
      assertThat(server.logFile()).content().contains("received signal; shutting down");
    }
  }

  @Test
  void memberWaitingForQuorum_terminated_exitsWithZero() throws Exception {
    int clientPort = loopbackPort();
    String client = "http://127.0.0.1:" + clientPort;
    String peer = "http://127.0.0.1:" + loopbackPort();
    Path data = directory.resolve("data");
    List<String> flags =
        List.of(
            "--name=n1",
            "--data-dir=" + data,
            "--listen-client-urls=" + client,
            "--advertise-client-urls=" + client,
            "--listen-peer-urls=" + peer,
            "--initial-advertise-peer-urls=" + peer,
            "--initial-cluster=n1=" + peer + ",n2=http://127.0.0.1:" + loopbackPort());

    try (ServerProcess server =
        ServerProcess.spawn(ServerKind.KVORUM, directory, Map.of(), clientPort, flags)) {
      await().atMost(Duration.ofMinutes(1)).until(() -> Files.exists(data));

      assertThat(server.terminate()).isZero();
    }
  }
}
