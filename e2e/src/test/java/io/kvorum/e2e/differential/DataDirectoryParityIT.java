package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Kills etcd and Kvorum, copies their data directories to unusual paths, and starts them there.
@Tag("full")
@EnabledOnOs(OS.LINUX)
class DataDirectoryParityIT {
  /// Each makes `new` from `old`.
  private static final List<String> COPIES =
      List.of(
          "cp -rL old new",
          "mkdir new; tar -C old -chf old.tar .; tar -C new -xf old.tar",
          "cp -a --sparse=always old new",
          "cp -al old new",
          "cp -r old new; find new -type d -empty -delete",
          "cp -r old new; chmod -R a+rwx new; find new -exec touch -d 2100-01-01 {} +",
          "cp -r old volume; mkdir volume/lost+found; ln -s \"$PWD/volume\" new");

  /// The destination of each copy, as a format for `printf`, which works in any locale.
  private static final List<String> PATHS =
      List.of(
          "\\360\\237\\230\\200",
          "\\360\\240\\256\\267/\\346\\225\\260 e\\314\\201",
          "a b\\t\\n\\047\"$*?[x]{y}\\\\",
          "%%s%%20#;:=,!@",
          "LOCK/.open-1/db-7/x.sst",
          "up/..//./down.",
          "x".repeat(255) + "/" + "y".repeat(255));

  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource(names = {"ETCD", "KVORUM"})
  void killedMember_copiedToUnusualPaths_servesAndBacksUpItsData(Implementation implementation)
      throws Exception {
    try {
      try (ServerProcess server =
          implementation.startFromScript(directory, "exec \"$@\" --data-dir=old")) {
        etcdctl(server, "put", "key", "before copy 0");
        server.kill();
      }
      for (int i = 0; i < COPIES.size(); i++) {
        String setPath = "path=paths/$(printf '%s'); ".formatted(PATHS.get(i));
        shell(COPIES.get(i));
        shell(setPath + "rm -r old; mkdir -p \"${path%/*}\"; mv new \"$path\"");

        try (ServerProcess server =
            implementation.startFromScript(
                directory, setPath + "exec \"$@\" --data-dir=\"$path\"")) {
          assertThat(etcdctl(server, "get", "key")).contains("before copy " + i);
          etcdctl(server, "snapshot", "save", directory.resolve("backup").toString());
          etcdctl(server, "put", "key", "before copy " + (i + 1));
          server.kill();
        }

        shell(setPath + "mv \"$path\" old");
        assertThat(shell("find old/ ! -type f ! -type d; find paths ! -type d")).isEmpty();
      }
    } finally {
      shell("rm -rf paths");
    }
  }

  private String shell(String script) throws IOException {
    return Processes.run("sh", "-ec", "cd \"$0\"; " + script, directory.toString());
  }

  private static String etcdctl(ServerProcess server, String... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(OptionalProgram.ETCDCTL.require().toString());
    command.add("--endpoints=" + server.endpoint());
    command.addAll(List.of(arguments));
    return Processes.run(command);
  }
}
