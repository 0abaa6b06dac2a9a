package io.kvorum.e2e.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Seeds;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Migrates Kvorum's data to etcd, using only etcd's tools, and to another Kvorum, and compares all
/// three.
///
/// `-Dkvorum.changes` sets the number of changes, and `-Dkvorum.seed` reproduces a run.
@Tag("full")
class SnapshotFilesIT {
  private static final int CHANGES = Integer.getInteger("kvorum.changes", 2_000);
  private static final int REQUESTS = Integer.getInteger("kvorum.requests", 300);
  private static final Pattern BLOB = Pattern.compile("\"blob\":\"([^\"]*)\"");

  @TempDir private Path directory;

  @Test
  void kvorumWithHistory_savedAndRestoredIntoBoth_responsesMatch() throws Exception {
    OptionalProgram.ETCD.require();
    long seed = Seeds.current();
    Path file = directory.resolve("backup.db");
    Path etcdDir = Files.createDirectory(directory.resolve("etcd"));
    Path kvorumDir = Files.createDirectory(directory.resolve("kvorum"));
    try (ServerProcess kvorum = ServerProcess.kvorum(directory, "--bcrypt-cost=4");
        RandomHistory source = new RandomHistory(kvorum, seed)) {
      source.write(CHANGES);
      String user = "--user=" + RandomHistory.ROOT + ":" + RandomHistory.PASSWORD;

      assertThat(run("etcdctl", "--endpoints=" + kvorum.endpoint(), user, "snapshot", "save", file))
          .contains("Snapshot saved at " + file, "Server version 3.7.0");
      assertThat(run("etcdutl", "snapshot", "status", file, "-w", "json"))
          .contains("\"revision\":" + source.currentRevision() + ",", "\"version\":\"3.7.0\"");
      run("etcdutl", "snapshot", "restore", file, "--data-dir", etcdDir.resolve("default.etcd"));
      List<String> restore = ServerKind.snapshotCommand("restore");
      restore.addAll(
          List.of(
              file.toString(),
              "--data-dir=" + kvorumDir.resolve("default.etcd"),
              "--bump-revision=0"));
      String _ = run(restore);

      try (ServerProcess etcd = ServerProcess.start(ServerKind.ETCD.command(), etcdDir);
          RandomHistory first = new RandomHistory(etcd, seed);
          ServerProcess another = ServerProcess.kvorum(kvorumDir);
          RandomHistory second = new RandomHistory(another, seed)) {
        first.authenticate();
        second.authenticate();
        for (int i = 0; i < REQUESTS; i++) {
          RandomHistory.Query query = source.query(i);
          assertThat(List.of(first.execute(query), second.execute(query)))
              .as("seed %d, %s", seed, query)
              .containsOnly(source.execute(query));
        }
      }
    }
  }

  @Test
  void backup_fetchedViaGateway_canBeRestored() throws Exception {
    Path file = directory.resolve("backup.db");
    try (ServerProcess kvorum = ServerProcess.kvorum(directory);
        RpcClient client = RpcClient.of(kvorum.endpoint());
        HttpClient http = HttpClient.newHttpClient();
        OutputStream out = Files.newOutputStream(file)) {
      var _ =
          client.kv().put("large", "v".repeat(1_200_000)).join(); // more than the server buffers
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(kvorum.httpUrl() + "/v3/maintenance/snapshot"))
              .POST(BodyPublishers.ofString("{}"))
              .build();

      Matcher blobs = BLOB.matcher(http.send(request, BodyHandlers.ofString()).body());
      while (blobs.find()) {
        out.write(Base64.getDecoder().decode(blobs.group(1)));
      }
    }

    List<String> restore = ServerKind.snapshotCommand("restore");
    restore.addAll(
        List.of(
            file.toString(), "--bump-revision=0", "--data-dir=" + directory.resolve("restored")));
    assertThat(run(restore)).contains("will start at revision 2.");
  }

  @Test
  void fileThatCannotGrow_saved_isNamedAsTheCause() throws Exception {
    Path file = directory.resolve("backup.db");
    try (ServerProcess kvorum = ServerProcess.kvorum(directory)) {
      List<String> save = new ArrayList<>(List.of("sh", "-c", "ulimit -f 8; ! \"$@\"", "sh"));
      save.addAll(ServerKind.snapshotCommand("save"));
      save.addAll(List.of(file.toString(), "--endpoints=" + kvorum.endpoint()));

      assertThat(run(save)).contains("Error: cannot write " + file + ".part: File too large");
    }
  }

  /// Runs an etcd tool and returns its output.
  private String run(String program, Object... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(OptionalProgram.ofEtcdRelease(program).require().toString());
    for (Object argument : arguments) {
      command.add(argument.toString());
    }
    return run(command);
  }

  private String run(List<String> command) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as("%s%n%s", command, output).isZero();
    return output;
  }
}
