package io.kvorum.e2e.differential;

import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The server implementations that can be compared.
enum Implementation {
  KVORUM("Kvorum"),
  /// The current release, see [io.kvorum.e2e.OptionalProgram#ETCD].
  ETCD("etcd"),
  /// The etcd on the PATH, which has an older API (spec/api-3.4-differences.md).
  ETCD_3_4("etcd 3.4");

  private final String displayName;

  Implementation(String displayName) {
    this.displayName = displayName;
  }

  ServerProcess start(Path directory, String... flags) throws IOException {
    return ServerProcess.start(command(), directory, flags);
  }

  /// Starts the server as a user would, which for Kvorum is through its launcher.
  ///
  /// @param script runs in `directory`, and must `exec` the server's command, which is in `"$@"`
  ServerProcess startFromScript(Path directory, String script) throws IOException {
    Path root = Path.of(System.getProperty("kvorum.root", ".")).toAbsolutePath();
    List<String> command =
        new ArrayList<>(List.of("sh", "-ec", "cd \"$0\"; " + script, directory.toString()));
    command.addAll(
        this == KVORUM
            ? List.of(root.resolve("deploy/distribution/kvorum").toString())
            : command());
    Map<String, String> environment =
        Map.of(
            "KVORUM_HOME", root.resolve("cli/target/dist").toString(),
            "KVORUM_JAVA_HOME", System.getProperty("java.home"),
            "KVORUM_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
    return ServerProcess.start(command, Files.createDirectories(directory), environment);
  }

  private List<String> command() throws IOException {
    return switch (this) {
      case KVORUM -> ServerKind.KVORUM.command();
      case ETCD -> ServerKind.ETCD.command();
      case ETCD_3_4 -> List.of(OptionalProgram.ETCD_3_4.require().toString());
    };
  }

  @Override
  public String toString() {
    return displayName;
  }
}
