package io.kvorum.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The signals and file descriptors that the job of `ctl lock` receives.
@Tag("full")
class LockJobIT {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", ".")).toAbsolutePath();

  /// Records each signal, and then cleans up in a child process, which a second signal would end.
  private static final String JOB =
      """
      trap 'echo signal >>log; sleep 1 && echo tidied >>log; exit 7' INT TERM
      echo "${ETCD_LOCK_KEY#*/}" >lease
      sh -c ': >ready; exec sleep 600'
      """;

  private static ServerProcess server;
  @TempDir private Path directory;
  private final List<Process> started = new ArrayList<>();

  @BeforeAll
  static void startServer(@TempDir Path data) throws Exception {
    server = ServerProcess.start(ServerKind.KVORUM.command(), data);
  }

  @AfterAll
  static void stopServer() throws Exception {
    server.close();
  }

  @AfterEach
  void stopProcesses() {
    for (Process process : started) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  /// Runs a shell script in a process group of its own. `"$@"` is `kvorum ctl`.
  private Process shell(String script) throws IOException {
    String launcher = ROOT.resolve("deploy/distribution/kvorum").toString();
    var builder =
        new ProcessBuilder(
            "env",
            "--default-signal=INT",
            "setsid",
            "sh",
            "-c",
            script,
            "sh",
            launcher,
            "ctl",
            "--endpoints=" + server.endpoint());
    builder.environment().put("KVORUM_HOME", ROOT.resolve("cli/target/dist").toString());
    builder.environment().put("KVORUM_JAVA_HOME", System.getProperty("java.home"));
    started.add(builder.directory(directory.toFile()).start());
    return started.getLast();
  }

  private Process startJob(String name, String command) throws IOException {
    Files.writeString(directory.resolve("job"), JOB);
    Process ctl = shell("exec \"$@\" lock %s -- %s".formatted(name, command));
    await().atMost(Duration.ofMinutes(1)).until(() -> Files.exists(directory.resolve("ready")));
    return ctl;
  }

  /// A negative ID is the process group, which is what a terminal, `timeout`, or a shell signals.
  @ParameterizedTest
  @CsvSource({"INT, -", "TERM, -", "INT, ''", "TERM, ''"})
  void job_signaled_getsOneSignalAndCleansUpBeforeTheNextHolder(String signal, String sign)
      throws Exception {
    String name = signal + sign;
    Process ctl = startJob(name, "sh job");

    Process next =
        shell(
            "kill -s %s -- %s%d && \"$@\" lock %s -- sh -c 'echo next >>log'"
                .formatted(signal, sign, ctl.pid(), name));

    assertThat(next.waitFor()).isZero();
    assertThat(directory.resolve("log")).hasContent("signal\ntidied\nnext");
    assertThat(ctl.waitFor()).isEqualTo(7);
  }

  @Test
  void jobInAnotherProcessGroup_ctrlC_isSignaledToo() throws Exception {
    Process ctl = startJob("elsewhere", "setsid sh job");

    assertThat(shell("kill -s INT -- -" + ctl.pid()).waitFor()).isZero();

    assertThat(ctl.waitFor()).isEqualTo(7);
    assertThat(directory.resolve("log")).hasContent("signal\ntidied");
  }

  @Test
  void job_losesItsLock_hasTimeToCleanUp() throws Exception {
    Process ctl = startJob("lost", "sh job 3</dev/null");

    assertThat(shell("\"$@\" lease revoke $(cat lease)").waitFor()).isZero();

    assertThat(ctl.waitFor()).isOne();
    assertThat(directory.resolve("log")).hasContent("signal\ntidied");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "3</dev/null"})
  void scriptWithoutInterpreterLine_run_isGivenToTheShell(String redirection) throws Exception {
    Files.writeString(directory.resolve("job"), "echo \"$1\" >log; exit 5");

    Process ctl = shell("chmod +x job; exec \"$@\" lock script -- ./job 'a b' " + redirection);

    assertThat(ctl.waitFor()).isEqualTo(5);
    assertThat(directory.resolve("log")).hasContent("a b");
  }

  @Test
  void job_callerHasOpenDescriptors_sharesThemAndNoOthers() throws Exception {
    Files.writeString(directory.resolve("input"), "one\ntwo\n");
    Files.writeString(
        directory.resolve("job"),
        "read -r line <&7; echo $line $1 >&3; ls /proc/self/fd >&3; exit 5");

    Process caller =
        shell(
            "exec 3>log 7<input; read -r _ <&7; \"$@\" lock files -- sh job $(printf '\\303\\251'); echo exit $? >&3");

    assertThat(caller.waitFor()).isZero();
    // Descriptor 4 is the directory that `ls` lists.
    assertThat(Files.readAllLines(directory.resolve("log")))
        .containsExactly("two é", "0", "1", "2", "3", "4", "7", "exit 5");
  }
}
