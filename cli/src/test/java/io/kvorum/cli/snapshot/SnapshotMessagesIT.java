package io.kvorum.cli.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.admin.client.AdminClient;
import io.kvorum.cli.command.CommandHost;
import io.kvorum.cli.command.CommandRunner;
import io.kvorum.cli.features.Features;
import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.server.KvorumServer;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what `kvorum snapshot` prints about an archive that ends at revision 3.
class SnapshotMessagesIT {
  @TempDir private static Path directory;

  @BeforeAll
  static void writeArchive() throws Exception {
    try (KvorumServer server =
            KvorumServer.builder()
                .features(Features.ALL)
                .dataDir(directory.resolve("data"))
                .ephemeralPorts()
                .set("unsafe-no-fsync", "true")
                .set("archive", archive().toString())
                .start();
        RpcClient client = RpcClient.of(server.endpoint().toString())) {
      var _ = client.kv().put("a", "1").join();
      var _ = client.kv().put("b", "2").join();
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> new AdminClient(client).doctor().join(), SnapshotMessagesIT::isArchived);
    }
  }

  /// The segments can reach revision 3 before the first base backup is complete. Until it is, the
  /// `backup` check reports a warning.
  private static boolean isArchived(DoctorResponse report) {
    return report.getArchivedRevision() == 3
        && report.getFindingsList().stream()
            .anyMatch(it -> it.getCheck().equals("backup") && it.getSeverity() == Severity.OK);
  }

  private static Path archive() {
    return directory.resolve("archive");
  }

  /// Returns both output streams.
  private static String snapshot(Object... arguments) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream stream = new PrintStream(output, true, UTF_8);
    CommandHost host =
        new CommandHost(
            InputStream.nullInputStream(),
            stream,
            stream,
            Map.of(),
            () -> false,
            CompletableFuture::new,
            UnaryOperator.identity());
    var _ =
        CommandRunner.run(
            SnapshotCommand::commands, host, Stream.of(arguments).map(String::valueOf).toList());
    return output.toString(UTF_8);
  }

  @Test
  void archive_restored_explainsThePointAndTheNewRevision() {
    Path restored = directory.resolve("restored");

    assertThat(snapshot("restore", archive(), "--data-dir", restored))
        .containsSubsequence(
            "Selected the state at revision 3, as of ",
            "Restoring the base backup at revision ",
            "Restored " + archive() + " into " + restored + ".",
            "The cluster will raise its revision when it starts",
            "so that clients reload",
            "\n  kvorum server --name default --data-dir " + restored + "\n");
  }

  @Test
  void timeBeforeTheArchive_restored_namesATimeThatCanBeRestored() {
    Path restored = directory.resolve("earliest");

    Matcher earliest =
        Pattern.compile("the earliest time that can be restored is (\\S+),")
            .matcher(snapshot("restore", archive(), "--data-dir", restored, "--to-time=24h"));

    assertThat(earliest.find()).isTrue();
    assertThat(
            snapshot("restore", archive(), "--data-dir", restored, "--to-time", earliest.group(1)))
        .contains("Restored ");
  }

  @Test
  void endpoints_givenToRestore_areSaidToBeIgnored() {
    String warning = "Warning: --endpoints is ignored.";

    assertThat(snapshot("restore", "missing.db", "--endpoints=a:1")).startsWith(warning);
    assertThat(snapshot("--endpoints=a:1", "restore", "missing.db")).startsWith(warning);
    assertThat(snapshot("restore", "missing.db")).startsWith("Error: ");
  }

  @Test
  void archive_listedAndVerified_saysWhatCanBeRestored() {
    assertThat(snapshot("list", archive()))
        .containsSubsequence("Incarnation ", " has 1 base backup and ", "You can restore revision");
    assertThat(snapshot("verify", archive())).endsWith("Revision 3 can be restored.\n");
  }

  @Test
  void misspelledName_reported_suggestsTheRightOne() {
    assertThat(snapshot("restor3", "f")).contains("Did you mean 'restore'?");
    assertThat(snapshot("revert", "--datadir", "d")).contains("Did you mean '--data-dir'?");
    assertThat(snapshot("restore", "f", "--to", "3")).contains("'--to-revision' or '--to-time'?");
  }
}
