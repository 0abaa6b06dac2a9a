package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.FieldSource;

/// Sends each of Linux's signals to etcd and to Kvorum. Both are started like a script's background
/// job, which inherits SIGINT as ignored, on a host that has options for other Java programs.
@Tag("full")
@EnabledOnOs(OS.LINUX)
class SignalParityIT {
  private static final String SCRIPT =
      """
      ulimit -c 0
      trap '' INT
      export JAVA_TOOL_OPTIONS=-XX:+UseParallelGC JDK_JAVA_OPTIONS=-javaagent:missing.jar
      export _JAVA_OPTIONS=-Xmx1m _JAVA_SR_SIGNUM=15
      exec "$@"
      """;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int SIGINT = 2;
  private static final int SIGQUIT = 3;
  private static final int SIGRTMAX = 64;

  /// HUP, INT, ILL, TRAP, ABRT, BUS, FPE, KILL, SEGV, TERM, STKFLT, SYS, and RTMIN.
  private static final List<Integer> FATAL = List.of(1, 2, 4, 5, 6, 7, 8, 9, 11, 15, 16, 31, 34);

  /// The C library keeps these for itself.
  private static final List<Integer> RESERVED = List.of(32, 33);

  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource(names = {"ETCD", "KVORUM"})
  void server_receivesEveryHarmlessSignal_servesUntilInterrupted(Implementation implementation)
      throws Exception {
    int[] harmless =
        IntStream.rangeClosed(1, SIGRTMAX)
            .filter(n -> n != SIGQUIT && !FATAL.contains(n) && !RESERVED.contains(n))
            .toArray();
    try (ServerProcess server = implementation.startFromScript(directory, SCRIPT)) {
      for (int signal : harmless) {
        send(server, signal);
        server.resume(); // undoes the signals of job control

        assertThat(server.get("/health")).as("after signal %d", signal).contains("true");
      }
      assertThat(server.logFile()).content().doesNotContain("received signal");

      send(server, SIGINT);

      await().atMost(TIMEOUT).until(() -> !server.isHealthy());
      assertThat(server.logFile()).content().contains("received signal; shutting down");
    }
  }

  @ParameterizedTest
  @FieldSource("FATAL")
  void bothServers_receiveFatalSignal_endAlikeForSystemd(int signal) throws Exception {
    boolean expected = stopsCleanly(Implementation.ETCD, signal);

    assertThat(stopsCleanly(Implementation.KVORUM, signal)).isEqualTo(expected);
  }

  /// "Kvorum and etcd" lists this difference.
  @Test
  void bothServers_receiveSigquit_onlyKvorumSurvivesItsThreadDump() throws Exception {
    assertThat(stopsCleanly(Implementation.ETCD, SIGQUIT)).isFalse();
    try (ServerProcess server = Implementation.KVORUM.startFromScript(directory, SCRIPT)) {
      send(server, SIGQUIT);

      await()
          .atMost(TIMEOUT)
          .until(() -> Files.readString(server.logFile()).contains("Full thread dump"));
      assertThat(server.get("/health")).contains("true");
    }
  }

  /// For systemd, a clean stop is exit status 0, or death by SIGHUP, SIGINT, or SIGTERM.
  private boolean stopsCleanly(Implementation implementation, int signal) throws Exception {
    Path home = directory.resolve(implementation.name());
    try (ServerProcess server =
        implementation.startFromScript(home, "ulimit -c 0; exec env --default-signal \"$@\"")) {
      send(server, signal);
      return List.of(0, 129, 130, 143).contains(server.awaitExit(TIMEOUT));
    }
  }

  private static void send(ServerProcess server, int signal) throws Exception {
    Processes.signal(ProcessHandle.of(server.pid()).orElseThrow(), Integer.toString(signal));
  }
}
