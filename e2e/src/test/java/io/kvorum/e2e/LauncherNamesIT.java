package io.kvorum.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Runs the launcher of a distribution without a bundled runtime under each of its names, with a
/// `java` that prints its arguments.
class LauncherNamesIT {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", ".")).toAbsolutePath();

  @TempDir private Path home;

  @BeforeEach
  void install() throws IOException {
    Path bin = Files.createDirectory(home.resolve("bin"));
    Files.copy(ROOT.resolve("deploy/distribution/kvorum"), bin.resolve("kvorum"));
    Files.createSymbolicLink(bin.resolve("etcd"), Path.of("kvorum"));
    Files.createSymbolicLink(bin.resolve("etcdctl"), Path.of("kvorum"));
    Files.writeString(bin.resolve("java"), "#!/bin/sh\necho \"$@\"\n");
    Files.setPosixFilePermissions(
        bin.resolve("java"), PosixFilePermissions.fromString("rwx------"));
    Files.writeString(Files.createDirectory(home.resolve("lib")).resolve("version"), "4.5.6\n");
    Files.createFile(home.resolve("lib/kvorum-cli-unknown-25.aot")); // so that nothing trains it
  }

  private String run(String commandLine) throws IOException {
    List<String> command = new ArrayList<>(List.of("env", "-i"));
    command.add("PATH=" + home.resolve("bin") + ":" + System.getenv("PATH"));
    command.addAll(List.of(commandLine.split(" ", -1)));
    return Processes.run(command).strip();
  }

  @ParameterizedTest
  @CsvSource({
    "etcd, ServerCommand",
    "etcd --name n1, ServerCommand --name n1",
    "etcd --help, ServerCommand --help",
    "etcd snapshot, ServerCommand snapshot",
    "kvorum --name=n1, ServerCommand --name=n1",
    "etcdctl member list, Ctl member list",
    "kvorum doctor --endpoints=n1:2379, HelpCommand -- doctor"
  })
  void launcher_calledByAnyName_runsTheMatchingProgram(String commandLine, String expected)
      throws IOException {
    assertThat(run(commandLine)).endsWith(expected);
  }

  @Test
  void version_dependingOnTheName_isKvorumsOrEtcds() throws IOException {
    assertThat(run("kvorum --version")).startsWith("Kvorum Version: 4.5.6\n");
    assertThat(run("kvorum server --version")).startsWith("etcd Version: 3.7.0\n");
    assertThat(run("etcd --version")).startsWith("etcd Version: 3.7.0\n");
  }
}
