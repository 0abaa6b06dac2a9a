package io.kvorum.cli.ctl;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.admin.client.AdminClient;
import io.kvorum.cli.features.Features;
import io.kvorum.cli.snapshot.SnapshotCommand;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.coordination.Contender;
import io.kvorum.client.core.coordination.DurablePermit;
import io.kvorum.client.core.coordination.LockHandle;
import io.kvorum.client.core.coordination.Session;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.health.Finding;
import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.server.KvorumServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs `locks` and `doctor` on the keys that the client really writes.
class PermitCommandsIT {
  @TempDir private Path directory;
  private KvorumServer server;
  private RpcClient client;
  private Session session;
  private CtlFixture ctl;

  private KvorumServer.Builder member(String data) {
    return KvorumServer.builder()
        .features(Features.ALL)
        .dataDir(directory.resolve(data))
        .ephemeralPorts()
        .set("unsafe-no-fsync", "true");
  }

  @BeforeEach
  void start() throws Exception {
    start(member("data").set("archive", directory.resolve("archive").toString()));
  }

  private void start(KvorumServer.Builder member) throws Exception {
    server = member.start();
    client = RpcClient.of(server.endpoint().toString());
    session = Session.open(client, Duration.ofHours(1)).join();
    ctl = new CtlFixture().connectedTo(server.endpoint().toString());
    ctl.environment.put("ETCDCTL_COMMAND_TIMEOUT", "1m");
  }

  @AfterEach
  void stop() {
    ctl.close();
    session.close();
    client.close();
    server.close();
  }

  @CanIgnoreReturnValue
  private LockHandle enqueue(Contender contender) {
    LockHandle handle = session.enqueue(contender);
    handle.enqueued().join();
    return handle;
  }

  private static Contender semaphore(String name, int permits) {
    return Contender.semaphore(copyFromUtf8(name), permits);
  }

  @CanIgnoreReturnValue
  private String acquireDurable(String name, String holder) {
    try (LockHandle handle = enqueue(semaphore(name, 1).heldBy(holder)).acquired().join()) {
      return DurablePermit.detach(client, handle.queuedKey())
          .join()
          .orElseThrow()
          .key()
          .toStringUtf8();
    }
  }

  /// Returns the rows without their revisions and users, and with `ID` for the session's lease.
  private List<String> locks() {
    return ctl.run("locks")
        .output()
        .replace(Long.toString(session.lease(), 16), "ID")
        .lines()
        .skip(1)
        .map(line -> line.replaceAll(" +\\d+ +(\\S+) +-$", " $1").replaceAll(" +", " "))
        .toList();
  }

  private DoctorResponse doctor() {
    return new AdminClient(client).doctor().join();
  }

  private List<Finding> permitFindings() {
    return doctor().getFindingsList().stream()
        .filter(it -> it.getCheck().equals("permits"))
        .toList();
  }

  @Test
  void queuesOfEachKind_listed_showWhoHoldsAndWhoWaits() {
    acquireDurable("alone", "replica-9");
    for (String value : List.of("2", "3")) {
      enqueue(Contender.exclusive(copyFromUtf8("election"), copyFromUtf8(value)));
    }
    for (int i = 0; i < 3; i++) {
      enqueue(semaphore("exports", 2));
    }
    acquireDurable("restarts", "replica-2");
    enqueue(semaphore("restarts", 1).heldBy("replica-3"));
    enqueue(semaphore("restarts", 1).heldBy("replica-1"));

    assertThat(locks())
        .containsExactly(
            "alone/ holder (durable) alone/replica-9/ID",
            "election/ holder election/ID",
            "election/ 1 election/ID-1",
            "exports/ holder exports/ID",
            "exports/ holder if semaphore exports/ID-2",
            "exports/ 1 exports/ID-3",
            "restarts/ holder (durable) restarts/replica-2/ID",
            "restarts/ 1 restarts/replica-3/ID",
            "restarts/ 2 restarts/replica-1/ID");
    assertThat(ctl.run("locks").stderr())
        .contains("exports/ looks like a semaphore with 2 permits");
    assertThat(permitFindings()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"backup.db", "archive"})
  void permitHeldInABackup_restored_isNamedByDoctorWithARemedyThatWorks(String source)
      throws Exception {
    String backup = directory.resolve(source).toString();
    boolean isArchive = source.equals("archive");
    if (isArchive) {
      // A permit in the base backup would have no time, like one in a file.
      await().atMost(Duration.ofMinutes(1)).until(this::doctor, PermitCommandsIT::isArchived);
    }
    String key = acquireDurable("restarts", "it's `id` $HOME\t");
    if (isArchive) {
      await().atMost(Duration.ofMinutes(1)).until(this::doctor, PermitCommandsIT::isArchived);
    } else {
      assertThat(SnapshotCommand.run(List.of("save", backup, "--endpoints=" + server.endpoint())))
          .isZero();
    }
    stop();
    String restored = directory.resolve("restored").toString();
    assertThat(SnapshotCommand.run(List.of("restore", backup, "--data-dir", restored))).isZero();

    start(member("restored"));
    acquireDurable("current", "replica-1");
    LockHandle waiter = enqueue(semaphore("restarts", 1).heldBy("replica-2"));

    await().atMost(Duration.ofSeconds(30)).until(() -> !permitFindings().isEmpty());
    assertThat(permitFindings()).hasSize(1);
    CtlFixture.CtlResult report = ctl.run("doctor");
    assertThat(report.exitCode()).isOne();
    String command =
        report.stdout().toStringUtf8().replaceAll("(?s).*`(kvorum ctl del [^`]*)`.*", "$1");
    Process shell =
        new ProcessBuilder("sh", "-c", "kvorum() { printf '%s\\n' \"$@\"; }; " + command).start();
    assertThat(new String(shell.getInputStream().readAllBytes(), UTF_8).lines())
        .containsExactly("ctl", "del", key);
    assertThat(client.kv().delete(key).join().getDeleted()).isOne();
    assertThat(waiter.acquired().get(30, TimeUnit.SECONDS).isHeld()).isTrue();
    await().atMost(Duration.ofSeconds(30)).until(() -> permitFindings().isEmpty());
  }

  private static boolean isArchived(DoctorResponse report) {
    return report.getArchivedRevision() == report.getHeader().getRevision()
        && report.getFindingsList().stream()
            .anyMatch(it -> it.getCheck().equals("backup") && it.getSeverity() == Severity.OK);
  }
}
