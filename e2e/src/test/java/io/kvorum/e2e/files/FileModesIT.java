package io.kvorum.e2e.files;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks the permissions of every file created by a member or a restore (decision 7).
@Tag("full")
class FileModesIT {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", "."));

  @TempDir private Path directory;

  /// Returns a command line that runs the user-facing launcher with `umask`.
  private List<String> launcher(String umask, String... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "env",
                "KVORUM_HOME=" + ROOT.resolve("cli/target/dist").toAbsolutePath(),
                "KVORUM_JAVA_HOME=" + System.getProperty("java.home"),
                "KVORUM_JAVA_OPTS=-XX:TieredStopAtLevel=1",
                ROOT.resolve("deploy/distribution/kvorum").toAbsolutePath().toString()));
    command.addAll(List.of(arguments));
    return withUmask(umask, command);
  }

  private static List<String> withUmask(String umask, List<String> program) {
    List<String> command =
        new ArrayList<>(List.of("sh", "-c", "umask " + umask + " && exec \"$@\"", "sh"));
    command.addAll(program);
    return command;
  }

  /// Runs a member that creates every kind of file under `created`, and returns its archive.
  private Path serve(List<String> program, Path created) throws Exception {
    Path socket = directory.resolve("socket");
    Path backups = created.resolve("backups/new");
    String plain = "http://127.0.0.1:" + loopbackPort();
    try (ServerProcess server =
        ServerProcess.spawn(
            program,
            directory,
            Map.of(),
            URI.create(plain).getPort(),
            List.of(
                "--data-dir=" + created.resolve("data/new"),
                "--wal-dir=" + created.resolve("wal/new"),
                "--archive=" + backups,
                "--log-outputs=stderr," + created.resolve("logs/member.log"),
                "--enable-log-rotation", // which creates the directory
                "--auto-tls",
                "--listen-peer-urls=http://127.0.0.1:" + loopbackPort(),
                "--advertise-client-urls=" + plain,
                "--listen-client-urls=%s,https://127.0.0.1:%d,unix://%s"
                    .formatted(plain, loopbackPort(), socket)))) {
      server.awaitHealthy();
      while (!Files.readString(server.logFile()).contains("saved backup")) {
        assertThat(server.isAlive()).isTrue();
        Thread.sleep(20);
      }
      assertThat(mode(socket)).as("socket is group-writable").matches("rwx.wx...");
      var _ = server.terminate();
    }
    return backups;
  }

  private static String mode(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  private static List<Path> accessibleToOthers(Path root) throws IOException {
    List<Path> found = new ArrayList<>();
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path path : paths.toList()) {
        if (!mode(path).equals(Files.isDirectory(path) ? "rwx------" : "rw-------")) {
          found.add(path);
        }
      }
    }
    return found;
  }

  @Test
  void launcherWithPermissiveUmask_servesAndRestores_everythingIsPrivate() throws Exception {
    Path created = directory.resolve("created");

    Path archive = serve(launcher("002", "server"), created);
    Process restore =
        new ProcessBuilder(
                launcher(
                    "002",
                    "snapshot",
                    "restore",
                    archive.toString(),
                    "--data-dir=" + created.resolve("restored/data"),
                    "--wal-dir=" + created.resolve("restored-wal/new")))
            .redirectErrorStream(true)
            .start();

    String output = new String(restore.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(restore.waitFor()).as(output).isZero();
    assertThat(accessibleToOthers(created)).isEmpty();
  }

  @Test
  void noLauncherAndUmaskZero_serves_onlyRocksDbFilesRelyOnTheirDirectory() throws Exception {
    Path created = directory.resolve("created");

    var _ = serve(withUmask("000", ServerKind.KVORUM.command()), created);

    Path database = created.resolve("data/new/member/db");
    assertThat(accessibleToOthers(created)).allMatch(path -> database.equals(path.getParent()));
  }
}
