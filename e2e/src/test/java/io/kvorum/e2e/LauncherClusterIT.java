package io.kvorum.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.common.PortReservations;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks how `kvorum cluster` and its member end.
@Tag("full")
class LauncherClusterIT {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", ".")).toAbsolutePath();

  @TempDir private Path directory;
  private final PortReservations ports = new PortReservations();
  private Process supervisor;
  private ProcessHandle member;

  @BeforeEach
  void start() throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(
                ROOT.resolve("deploy/distribution/kvorum").toString(),
                "cluster",
                "1",
                "--base-port=" + reserveAdjacentPorts())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log").toFile());
    builder.environment().put("KVORUM_HOME", ROOT.resolve("cli/target/dist").toString());
    builder.environment().put("KVORUM_JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("ETCD_NAME", "another-member");
    supervisor = Processes.start(builder);
    Polling.await("the console's URL")
        .untilAsserted(() -> assertThat(log()).contains("the web console is at"));
    member = supervisor.children().findFirst().orElseThrow();
  }

  @AfterEach
  void stop() {
    Processes.killTree(supervisor.toHandle());
    if (member != null) {
      member.destroyForcibly();
    }
    ports.close();
  }

  /// Returns a free port whose successor is free as well.
  private int reserveAdjacentPorts() throws IOException {
    while (true) {
      int port = ports.reserve("127.0.0.1", 0);
      try {
        return ports.reserve("127.0.0.1", port + 1) - 1;
      } catch (BindException _) {
        // The next iteration gets another port, because this one stays reserved.
      }
    }
  }

  private String log() throws IOException {
    return Files.readString(directory.resolve("log"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"INT", "TERM"})
  void supervisor_signaled_waitsForAGracefulShutdown(String signal) throws Exception {
    Processes.signal(supervisor.toHandle(), signal);

    assertThat(supervisor.waitFor()).isZero();
    assertThat(member.isAlive()).isFalse();
    assertThat(log()).contains("closed etcd server");
  }

  @Test
  void supervisor_killed_memberExits() {
    supervisor.toHandle().destroyForcibly();

    // An orphan can remain a zombie, which counts as alive but has no command.
    Polling.await("the member has exited").until(() -> member.info().command().isEmpty());
  }

  @Test
  void lastMember_killed_supervisorFails() throws Exception {
    member.destroyForcibly();

    assertThat(supervisor.waitFor()).isEqualTo(1);
    assertThat(log()).contains("n1 has exited with code 137");
  }
}
