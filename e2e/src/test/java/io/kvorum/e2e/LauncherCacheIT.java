package io.kvorum.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks how the launcher creates the client's startup cache in the background. The stub `java`
/// prints its arguments. As a training run, it adds a line to the file `runs`, and waits until the
/// test writes its exit code to the named pipe `go`. The stub `date` prints the file `hour`.
class LauncherCacheIT {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", ".")).toAbsolutePath();
  private static final String USES_CACHE = "-XX:AOTCache=";
  private static final String JAVA =
      """
      home=${0%/bin/java}
      echo "$@"
      for option; do
        case $option in
          -XX:AOTCacheOutput=*)
            echo run >>"$home/runs"
            read -r code <"$home/go"
            touch "${option#*=}"
            exit "$code"
        esac
      done
      """;

  @TempDir private Path home;

  @BeforeEach
  void install() throws IOException {
    Files.createDirectory(home.resolve("lib"));
    Path bin = Files.createDirectory(home.resolve("bin"));
    Files.copy(ROOT.resolve("deploy/distribution/kvorum"), bin.resolve("kvorum"));
    script("java", JAVA);
    script("date", "cat \"${0%/bin/date}/hour\"");
    script("nice", "shift 2 && exec \"$@\""); // the test must not depend on idle CPU time
    Files.writeString(home.resolve("hour"), "1");
    Files.createFile(home.resolve("runs"));
    Processes.run("mkfifo", home.resolve("go").toString());
  }

  @AfterEach
  void stopTraining() {
    Polling.await("no training run is left")
        .until(() -> {
          List<ProcessHandle> survivors = runningScripts().toList();
          survivors.forEach(ProcessHandle::destroyForcibly);
          return survivors.isEmpty();
        });
  }

  private Stream<ProcessHandle> runningScripts() {
    return ProcessHandle.allProcesses()
        .filter(process -> process.info().commandLine().orElse("").contains(home + "/"));
  }

  private void script(String name, String text) throws IOException {
    Path file = Files.writeString(home.resolve("bin").resolve(name), "#!/bin/sh\n" + text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  /// Runs the client, and returns its output once it has exited and closed that stream.
  private String ctl() throws IOException {
    return Processes.run(
        "env",
        "-i",
        "PATH=" + home.resolve("bin") + ":" + System.getenv("PATH"),
        "KVORUM_JAVA_HOME=" + home,
        home.resolve("bin/kvorum").toString(),
        "ctl",
        "version");
  }

  private void finishTraining(int exitCode) throws IOException {
    Files.writeString(home.resolve("go"), exitCode + "\n");
    awaitTraining();
  }

  private void awaitTraining() {
    Polling.await("training has ended").until(() -> runningScripts().findAny().isEmpty());
  }

  private List<String> runs() throws IOException {
    return Files.readAllLines(home.resolve("runs"));
  }

  @Test
  void noCache_severalCommands_shareOneRunAndDoNotWaitForIt() throws IOException {
    List<String> meanwhile = List.of(ctl(), ctl());
    finishTraining(0);

    assertThat(meanwhile).noneMatch(options -> options.contains(USES_CACHE));
    assertThat(ctl()).contains(USES_CACHE);
    assertThat(runs()).hasSize(1);
  }

  @Test
  void run_fails_isRepeatedOnlyInTheNextHour() throws IOException {
    ctl();
    finishTraining(137);

    String sameHour = ctl();
    Files.writeString(home.resolve("hour"), "2");
    ctl();
    finishTraining(0);

    assertThat(sameHour).doesNotContain(USES_CACHE);
    assertThat(ctl()).contains(USES_CACHE);
    assertThat(runs()).hasSize(2);
    assertThat(home).isDirectoryNotContaining("glob:**/.training*");
  }

  @Test
  void cache_afterAnUpgradeOfKvorumOrJava_isNotUsed() throws IOException {
    ctl();
    finishTraining(0);

    Files.writeString(home.resolve("lib/commit"), "newer\n");
    String newBuild = ctl();
    finishTraining(0);
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"25.0.9\"\n");
    String newJava = ctl();
    finishTraining(0);

    assertThat(List.of(newBuild, newJava)).noneMatch(options -> options.contains(USES_CACHE));
    assertThat(ctl()).contains(USES_CACHE);
  }

  @Test
  @Tag("full")
  void realJvm_trainedWithoutACluster_loadsTheClientFromTheCache() throws IOException {
    Files.copy(ROOT.resolve("cli/target/dist/lib/kvorum.jar"), home.resolve("lib/kvorum.jar"));
    String java = "exec '" + System.getProperty("java.home") + "/bin/java' ";
    script("java", java + "\"$@\"");
    ctl();
    awaitTraining();

    script("java", java + "-XX:AOTMode=on \"$@\""); // fails unless the cache is usable

    assertThat(home.resolve("lib")).isDirectoryContaining("glob:**.aot");
    assertThat(ctl()).startsWith("kvorum ctl version");
  }
}
