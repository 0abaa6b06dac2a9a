package io.kvorum.e2e;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// A server implementation. Both accept etcd's flags.
public enum ServerKind {
  /// Kvorum, as packaged from this checkout. Classes in the directory `-Dkvorum.server.patch`
  /// override those in the jar. If `-Dkvorum.launcher` is set, that script starts the server, as in
  /// production.
  KVORUM,
  /// The etcd binary located by [OptionalProgram#ETCD].
  ETCD;

  private static final String PATCH_DIRECTORY = System.getProperty("kvorum.server.patch", "");

  /// Returns the command that starts the server, without flags.
  ///
  /// @throws IOException if Kvorum has not been built
  public List<String> command() throws IOException {
    return switch (this) {
      case KVORUM -> {
        String launcher = System.getProperty("kvorum.launcher", "");
        yield launcher.isEmpty() ? packagedKvorum() : List.of(launcher, "server");
      }
      case ETCD -> List.of(OptionalProgram.ETCD.require().toString());
    };
  }

  /// Installs Kvorum with a startup cache in `home`, and returns the command that starts it as on a
  /// machine with eight cores.
  public static List<String> productionKvorum(Path home) throws IOException {
    Directories.copy(libDirectory(), Files.createDirectories(home).resolve("lib"));
    Processes.run(launcher(home, "train"));
    return launcher(home, "server");
  }

  private static List<String> launcher(Path home, String command) {
    return List.of(
        "env",
        "KVORUM_HOME=" + home,
        "KVORUM_JAVA_HOME=" + System.getProperty("java.home"),
        "KVORUM_JAVA_OPTS=-XX:+UseG1GC -XX:ActiveProcessorCount=8",
        System.getProperty("kvorum.root", ".") + "/deploy/distribution/kvorum",
        command);
  }

  /// Returns the command that runs `kvorum snapshot`. The caller may add further arguments.
  public static List<String> snapshotCommand(String... arguments) throws IOException {
    List<String> command = otherCommand("snapshot", "io.kvorum.cli.snapshot.SnapshotCommand");
    command.addAll(List.of(arguments));
    return command;
  }

  /// Returns the command that runs `kvorum ctl`, without arguments.
  public static List<String> ctlCommand() throws IOException {
    return otherCommand("ctl", "io.kvorum.cli.ctl.Ctl");
  }

  private static List<String> otherCommand(String name, String mainClass) throws IOException {
    List<String> command = new ArrayList<>(KVORUM.command());
    command.add(command.removeLast().equals("server") ? name : mainClass);
    return command;
  }

  /// Returns the command that starts Kvorum with the classes in `patch` overriding those in the
  /// jar.
  public static List<String> patchedKvorum(Path patch) {
    return serverCommand(
        javaWithNativeLibraries(),
        patch + File.pathSeparator + libDirectory().resolve("kvorum.jar"));
  }

  private static List<String> packagedKvorum() throws IOException {
    if (!PATCH_DIRECTORY.isEmpty()) {
      return patchedKvorum(Path.of(PATCH_DIRECTORY));
    }
    String jar = libDirectory().resolve("kvorum.jar").toString();
    List<String> command = javaWithNativeLibraries();
    command.add("-XX:SharedArchiveFile=" + ClassArchive.getOrCreate(List.copyOf(command), jar));
    return serverCommand(command, jar);
  }

  private static Path libDirectory() {
    return Path.of(System.getProperty("kvorum.root", "."), "cli", "target", "dist", "lib")
        .toAbsolutePath();
  }

  private static List<String> javaWithNativeLibraries() {
    List<String> command = java();
    command.add("-Djava.library.path=" + libDirectory().resolve("native"));
    return command;
  }

  private static List<String> serverCommand(List<String> java, String classPath) {
    List<String> command = new ArrayList<>(java);
    command.addAll(List.of("-cp", classPath, "io.kvorum.cli.server.ServerCommand"));
    return command;
  }

  private static List<String> java() {
    return new ArrayList<>(
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Xms64m",
            "-Xmx512m",
            "-XX:NewSize=32m",
            "-XX:NewRatio=4",
            "-XX:SurvivorRatio=4",
            "-XX:MaxDirectMemorySize=1t",
            "-Xlog:disable",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow"));
  }
}
