package io.kvorum.e2e;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs `./kvorum` in a fresh checkout with stub scripts for Maven and the JDK. The Maven stub
/// blocks until it reads a line from the named pipe `go`, and logs its start and exit to the file
/// `story`.
@Tag("slow")
class LauncherIT {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", "."));
  private static final List<String> TOOLS =
      List.of(
          "sh",
          "dirname",
          "readlink",
          "find",
          "mkdir",
          "mkfifo",
          "touch",
          "tee",
          "awk",
          "cat",
          "mv",
          "rm",
          "rmdir",
          "grep",
          "head",
          "uname",
          "perl",
          "env",
          "date",
          "sed");
  private static final String MAVEN =
      """
      #!/bin/sh
      echo begin >>story
      read -r _ <go
      mkdir -p cli/target/dist/lib
      echo end >>story
      """;
  private static final String JAVA =
      """
      #!/bin/sh
      case "$*" in
        *io.kvorum.cli.server.ServerCommand*) echo "served, LC_ALL=$LC_ALL: $*" ;;
        *io.kvorum.cli.help.HelpCommand*--help) ;;
        *io.kvorum.cli.help.HelpCommand*) echo "unknown command" ;;
      esac
      """;

  /// Matches the commands in the launcher's help.
  private static final Pattern COMMAND = Pattern.compile("^  (\\S+)", Pattern.MULTILINE);

  /// Matches the commands in the server's help.
  private static final Pattern EXAMPLE = Pattern.compile("^  kvorum (\\S+)", Pattern.MULTILINE);

  @TempDir Path directory;
  private Path checkout;
  private Path tools;
  private final List<Process> started = new ArrayList<>();

  @BeforeEach
  void checkOut() throws Exception {
    checkout = Files.createDirectory(directory.resolve("checkout"));
    tools = Files.createDirectory(directory.resolve("tools"));
    Files.createDirectory(checkout.resolve(".mvn"));
    Files.createDirectories(checkout.resolve("deploy/distribution"));
    for (String file :
        List.of("kvorum", ".mvn/launcher.sh", "deploy/distribution/kvorum", "pom.xml")) {
      Files.copy(ROOT.resolve(file), checkout.resolve(file));
    }
    Path jdk = directory.resolve("jdk");
    Files.createDirectories(jdk.resolve("bin"));
    Files.writeString(
        jdk.resolve("release"), "JAVA_VERSION=\"25.0.1\"\nJAVA_RUNTIME_VERSION=\"25.0.1+8\"\n");
    script(jdk.resolve("bin").resolve("java"), JAVA);
    script(jdk.resolve("bin").resolve("jar"), "#!/bin/sh\ntouch \"$3\"\n");
    script(checkout.resolve("mvnw"), MAVEN);
    for (String tool : TOOLS) {
      exposeTool(tool);
    }
    Processes.run("mkfifo", checkout.resolve("go").toString());
  }

  /// Killing process trees is not enough: a launcher that is waiting for the build lock may fork
  /// just before it is killed, and its orphan would wait for the fake Maven forever.
  @AfterEach
  void stop() {
    started.forEach(Process::destroyForcibly);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> {
          List<ProcessHandle> survivors =
              ProcessHandle.allProcesses().filter(this::runsFromTestDirectory).toList();
          survivors.forEach(ProcessHandle::destroyForcibly);
          return survivors.isEmpty();
        });
  }

  private boolean runsFromTestDirectory(ProcessHandle process) {
    return process.info().commandLine().orElse("").contains(directory + "/");
  }

  private static void script(Path file, String text) throws IOException {
    Files.writeString(file, text);
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  /// Makes a system tool available to the launcher.
  private void exposeTool(String tool) throws IOException {
    var found = OptionalProgram.onPath(tool, "install it");
    if (found.isInstalled()) {
      script(tools.resolve(tool), "#!/bin/sh\nexec " + found.require() + " \"$@\"\n");
    }
  }

  private Process launch(String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(checkout.resolve("kvorum").toString()));
    command.addAll(List.of(arguments));
    return launch(directory.resolve("jdk"), command.toArray(String[]::new));
  }

  /// Runs the command with a nearly empty environment.
  private Process launch(Path jdk, String... command) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().clear();
    builder.environment().put("PATH", tools.toString());
    builder.environment().put("KVORUM_JAVA_HOME", jdk.toString());
    Process process = Processes.start(builder);
    started.add(process);
    return process;
  }

  /// Waits for Maven to start, then lets that run finish.
  private void releaseMaven() throws IOException {
    Files.writeString(checkout.resolve("go"), "on\n");
  }

  private List<String> mavenLog() throws IOException {
    return Files.readAllLines(checkout.resolve("story"));
  }

  private static String readRemaining(BufferedReader output) {
    return String.join("\n", output.lines().toList());
  }

  @ParameterizedTest
  @ValueSource(strings = {"flock", "perl"})
  void threeLaunchers_startedConcurrentlyInFreshCheckout_oneBuildsAndAllServe(String locksWith)
      throws Exception {
    OptionalProgram.onPath(locksWith, "install it").require();
    exposeTool(locksWith);
    List<BufferedReader> outputs = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      outputs.add(launch("server", "--name=n" + i).inputReader());
    }

    List<String> first = new ArrayList<>();
    for (BufferedReader output : outputs) {
      first.add(output.readLine());
    }
    releaseMaven();

    assertThat(first)
        .containsExactlyInAnyOrder(
            "kvorum: building (once; later starts skip this) ...",
            "kvorum: another process is building; waiting ...",
            "kvorum: another process is building; waiting ...");
    for (BufferedReader output : outputs) {
      assertThat(readRemaining(output)).contains("served");
    }
    assertThat(mavenLog()).containsExactly("begin", "end");
  }

  @Test
  void launcherKilledDuringBuild_nextBuildsAfterOrphanedMavenExits() throws Exception {
    OptionalProgram.onPath("flock", "install it").require();
    exposeTool("flock");
    Process builder = launch("server");
    builder.inputReader().readLine();
    await("Maven has started")
        .atMost(Duration.ofMinutes(1))
        .until(() -> Files.exists(checkout.resolve("story")));
    BufferedReader next = launch("server").inputReader();
    String first = next.readLine();

    builder.destroyForcibly().waitFor();
    releaseMaven();
    String second = next.readLine();
    releaseMaven();

    assertThat(first).contains("waiting");
    assertThat(second).contains("building");
    assertThat(readRemaining(next)).contains("served");
    assertThat(mavenLog()).containsExactly("begin", "end", "begin", "end");
  }

  /// Starts the server the way a service manager or container does. The arguments go through a
  /// script because the test JVM may itself have no locale and be unable to pass them.
  @Test
  void serverWithoutLocale_nonAsciiNames_arePreserved() throws Exception {
    linkBuild();
    Path start = directory.resolve("start");
    script(
        start,
        """
        #!/bin/sh
        cd "${0%%/*}" && exec checkout/kvorum server --name=nöd1 --data-dir=dät \\
          --warning-unary-request-duration=1µs --listen-peer-urls=http://127.0.0.1:%d \\
          --listen-client-urls=http://127.0.0.1:%d --advertise-client-urls=http://127.0.0.1:1
        """
            .formatted(loopbackPort(), loopbackPort()));

    List<String> lines = new ArrayList<>();
    BufferedReader output =
        launch(Path.of(System.getProperty("java.home")), start.toString())
            .inputReader(StandardCharsets.UTF_8);
    do {
      lines.add(output.readLine());
    } while (lines.getLast() != null && !lines.getLast().contains("ready to serve"));

    assertThat(lines.getLast()).as("%s", lines).isNotNull();
    assertThat(lines).anyMatch(line -> line.contains("\"name\":\"nöd1\",\"data-dir\":\"dät\""));
    script(start, "#!/bin/sh\ntest -d \"${0%/*}/dät/member\"\n");
    Processes.run(start.toString());
  }

  /// Gives the checkout the real jar and libraries, and a stamp that is newer than all sources.
  private void linkBuild() throws IOException {
    Path lib = Path.of("cli", "target", "dist", "lib");
    Path target = Files.createDirectories(checkout.resolve(lib));
    for (String name : List.of("kvorum.jar", "native")) {
      Files.createSymbolicLink(target.resolve(name), ROOT.resolve(lib).resolve(name).toRealPath());
    }
    Files.setLastModifiedTime(
        Files.createFile(target.resolveSibling("built")),
        FileTime.from(Instant.now().plus(Duration.ofMinutes(1))));
  }

  @Test
  void commandsListedInHelp_exist() throws Exception {
    exposeTool("flock");
    linkBuild();
    Path jdk = Path.of(System.getProperty("java.home"));
    Process help = launch(jdk, checkout.resolve("kvorum").toString(), "--help");
    Process serverHelp =
        new ProcessBuilder(
                Stream.concat(ServerKind.KVORUM.command().stream(), Stream.of("--help")).toList())
            .redirectErrorStream(true)
            .start();
    started.add(serverHelp);
    Set<String> commands =
        Stream.concat(
                COMMAND.matcher(readRemaining(help.inputReader())).results(),
                EXAMPLE.matcher(readRemaining(serverHelp.inputReader())).results())
            .map(found -> found.group(1))
            .collect(Collectors.toSet());

    assertThat(commands).contains("server", "cluster", "bench", "--version");
    for (String command : commands) {
      BufferedReader output = launch(command, "--help").inputReader();
      assertThat(output.readLine()).as(command).isNotEqualTo("unknown command");
    }
  }
}
