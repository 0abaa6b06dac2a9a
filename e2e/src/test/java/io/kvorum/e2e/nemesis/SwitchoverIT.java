package io.kvorum.e2e.nemesis;

import static io.kvorum.e2e.Polling.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.admin.client.AdminClient;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.coordination.LockHandle;
import io.kvorum.client.core.coordination.Session;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.e2e.history.CommittedHistory;
import io.kvorum.e2e.history.LinearizabilityChecker;
import io.kvorum.e2e.history.Operation;
import io.kvorum.e2e.history.Outcome;
import io.kvorum.e2e.history.Request;
import io.kvorum.e2e.proxy.TcpProxy;
import io.kvorum.proto.standby.StandbyGrpc;
import io.kvorum.proto.standby.StandbyRequest;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Moves busy clients from three etcd members to a standby of three, behind one address, with
/// `kvorum promote`. A kube-apiserver is among the clients if one is on the `PATH`.
@Tag("slow")
class SwitchoverIT {
  private static final int WORKERS = 3;
  private static final int ALREADY_DONE = 7;
  private static final int NOT_VERIFIED = 8;

  /// The test takes the place of the load balancer's API.
  private static final String CUTOVER =
      "echo cutting over; until [ -e moved ]; do sleep 0.01; done; echo moved";

  @TempDir private Path directory;
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final Recorder recorder = new Recorder();
  private Cluster source;

  @SuppressWarnings("NullAway.Init") // initialized by startStandby
  private Cluster standby;

  enum Victim {
    COMMAND,
    STANDBY_LEADER,
    SOURCE_LEADER,
    EVERYONE
  }

  @BeforeEach
  void startSource() throws IOException {
    source =
        track(Cluster.builder(directory.resolve("source")).size(3).server(ServerKind.ETCD).start());
  }

  private void startStandby(int size, String... flags) throws IOException {
    String flag = "--standby-of=" + String.join(",", source.endpoints());
    standby =
        track(
            Cluster.builder(directory.resolve("standby"))
                .size(size)
                .flags(Stream.concat(Stream.of(flag), Stream.of(flags)).toArray(String[]::new))
                .start());
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  private <T extends AutoCloseable> T track(T resource) {
    resources.push(resource);
    return resource;
  }

  private RpcClient connect(List<String> endpoints) {
    return track(RpcClient.of(endpoints.toArray(String[]::new)));
  }

  private static InetSocketAddress address(ClusterMember member) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), member.clientPort());
  }

  private Process startPromote(String... flags) throws IOException {
    List<String> command = ServerKind.ctlCommand();
    command.addAll(List.of("promote", "--endpoints=" + String.join(",", standby.endpoints())));
    command.addAll(List.of(flags));
    Process process =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    resources.push(process::destroyForcibly);
    return process;
  }

  @Test
  void busyClients_plannedPromotion_noticeOnlyAPause() throws Exception {
    switchOver("", Victim.COMMAND);
  }

  @ParameterizedTest
  @MethodSource("stepsAndVictims")
  @Tag("full")
  void plannedPromotion_partyKilledAtAStep_losesNoWrite(String step, Victim victim)
      throws Exception {
    switchOver(step, victim);
  }

  static Stream<Arguments> stepsAndVictims() {
    return Stream.of("comparing", "fencing", "cutting over", "moved")
        .flatMap(step -> Stream.of(Victim.values()).map(victim -> Arguments.of(step, victim)));
  }

  /// @param step the start of the line of output at which to kill `victim`, or empty for none
  private void switchOver(String step, Victim victim) throws Exception {
    TcpProxy address = track(TcpProxy.start(address(source.followers().getFirst())));
    List<String> endpoint = List.of("127.0.0.1:" + address.port());
    Optional<ApiServer> kubernetes =
        step.isEmpty() && ApiServer.PROGRAM.isInstalled()
            ? Optional.of(track(new ApiServer(directory, endpoint.getFirst())))
            : Optional.empty();
    RpcClient client = connect(endpoint);
    ChangeArchive archive = track(new ChangeArchive(client));
    Duration ttl = Duration.ofSeconds(step.isEmpty() ? 20 : 120);
    Session session = Session.open(client, ttl).join();
    LockHandle lock = session.lock("lock").join();
    AtomicBoolean isStopped = new AtomicBoolean();
    resources.push(() -> isStopped.set(true));
    List<FutureTask<Boolean>> workers = new ArrayList<>();
    for (int i = 0; i < WORKERS; i++) {
      workers.add(
          start(
              new KvWorker("w" + i, connect(endpoint), recorder, new SplittableRandom(i)),
              isStopped));
    }
    startStandby(3);
    RpcClient direct = connect(standby.endpoints());
    await("the first copy")
        .until(() ->
            direct
                    .calls()
                    .read(StandbyGrpc.getStatusMethod(), StandbyRequest.getDefaultInstance())
                    .join()
                    .getStatus()
                    .getPhase()
                == Phase.FOLLOWING);

    long startNanos = System.nanoTime();
    promote(address, step, victim, /* isRepeated= */ false);
    long writes = recorder.writes();
    await("writes on the standby").until(() -> recorder.writes() > writes + 100);
    kubernetes.ifPresent(ApiServer::assertUndisturbed);
    isStopped.set(true);
    for (FutureTask<Boolean> worker : workers) {
      worker.get();
    }

    assertThat(lock.isHeld()).isTrue();
    assertThat(direct.kv().txn(Txn.when(lock.guard())).join().getSucceeded()).isTrue();
    assertThatThrownBy(() -> connect(source.endpoints()).kv().put("k", "v").join())
        .hasMessageContaining("corrupt cluster");
    assertLinearizable(archive, direct.kv().get("k").join().getHeader().getRevision());
    System.out.printf(
        "%d writes; the longest pause was %d ms%n",
        recorder.writes(), longestPauseMillis(startNanos));
  }

  private static FutureTask<Boolean> start(KvWorker worker, AtomicBoolean isStopped) {
    FutureTask<Boolean> task =
        new FutureTask<>(() -> {
          worker.run(NemesisWorkload.MAX_PAUSE_MILLIS, isStopped::get);
          return true;
        });
    Thread.ofVirtual().start(task);
    return task;
  }

  /// Runs the command, and once more if it fails after a kill. The second run finds nothing to do
  /// if the first has got as far as the commit.
  private void promote(TcpProxy address, String step, Victim victim, boolean isRepeated)
      throws Exception {
    Process process = startPromote("--cutover=" + CUTOVER);
    List<String> lines = new ArrayList<>();
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      for (String line = output.readLine(); line != null; line = output.readLine()) {
        lines.add(line);
        if (!step.isEmpty() && line.startsWith(step)) {
          killAndRestart(victim, process);
        }
        if (line.equals("cutting over")) {
          address.redirect(address(standby.member(0)));
          Files.writeString(directory.resolve("moved"), "");
        }
      }
    }
    if (process.waitFor() != 0 && !step.isEmpty()) {
      for (ClusterMember member : standby.members()) {
        member.awaitHealthy();
      }
      promote(address, "", victim, /* isRepeated= */ true);
    } else if (isRepeated && process.exitValue() == ALREADY_DONE) {
      assertThat(lines.getLast()).as("%s", lines).contains("confirmed that the source was fenced");
    } else {
      assertThat(lines.getLast()).as("%s", lines).startsWith("promoted revision=");
    }
  }

  private void killAndRestart(Victim victim, Process command) throws IOException {
    if (victim == Victim.COMMAND || victim == Victim.EVERYONE) {
      var _ = command.toHandle().destroyForcibly(); // leaves its output open
    }
    List<ClusterMember> members =
        switch (victim) {
          case COMMAND -> List.of();
          case STANDBY_LEADER -> List.of(standby.leader());
          case SOURCE_LEADER -> List.of(source.leader());
          case EVERYONE ->
              Stream.concat(source.members().stream(), standby.members().stream()).toList();
        };
    members.forEach(ClusterMember::kill);
    for (ClusterMember member : members) {
      member.start();
    }
  }

  /// The archive's one watch spans the switch. A revision that no worker can have written counts as
  /// a write of unknown outcome.
  private void assertLinearizable(ChangeArchive archive, long lastRevision)
      throws InterruptedException {
    assertThat(archive.awaitRevision(lastRevision, Duration.ofMinutes(1).toNanos())).isTrue();
    archive.close();
    List<Operation> operations = new ArrayList<>(recorder.operations());
    long startNanos =
        operations.stream().mapToLong(Operation::invokedNanos).min().orElseThrow() - 1;
    CommittedHistory committed = new CommittedHistory();
    archive
        .revisions()
        .forEach((revision, changes) -> {
          if (changes.getFirst().key().startsWith("k/")) {
            committed.add(revision, changes);
          } else {
            Request.Put put = new Request.Put("other", "revision " + revision);
            committed.add(revision, put.changes());
            operations.add(
                new Operation("other", startNanos, startNanos, put, new Outcome.Unknown()));
          }
        });
    assertThat(LinearizabilityChecker.violations(operations, committed)).isEmpty();
  }

  private long longestPauseMillis(long startNanos) {
    List<Long> times = recorder.writeTimesNanos();
    return IntStream.range(1, times.size())
        .filter(i -> times.get(i) > startNanos)
        .mapToLong(i -> (times.get(i) - times.get(i - 1)) / 1_000_000)
        .max()
        .orElseThrow();
  }

  /// To a watch, a restore with a bump looks like a compaction. Only the lost key tells them apart,
  /// and it could as well have been deleted.
  @Test
  @Tag("full")
  void etcd_compactsPastTheStandbyAndIsThenRestored_isFollowedOnlyTheFirstTime() throws Exception {
    RpcClient primary = connect(source.endpoints());
    var _ = primary.kv().put("kept", "1").join();
    startStandby(1, "--standby-auto-resync");
    RpcClient copy = connect(standby.endpoints());
    await("the first copy")
        .ignoreExceptions()
        .until(() -> copy.kv().get("kept").join().getCount() == 1);
    standby.stop();
    var _ = primary.kv().put("missed", "2").join();
    var _ = primary.kv().compactPhysically(3).join();
    standby.start();
    await("the second copy")
        .ignoreExceptions()
        .until(() -> copy.kv().get("missed").join().getCount() == 1);
    run(
        OptionalProgram.ETCDCTL,
        "--endpoints=" + source.leader().endpoint(),
        "snapshot",
        "save",
        "backup.db");
    var _ = primary.kv().put("lost", "3").join();
    await("the last key").until(() -> copy.kv().get("lost").join().getCount() == 1);

    restoreSource();

    await("the standby to stop")
        .until(() ->
            copy.calls()
                    .read(StandbyGrpc.getStatusMethod(), StandbyRequest.getDefaultInstance())
                    .join()
                    .getStatus()
                    .getPhase()
                == Phase.STOPPED);
    Process forced = startPromote("--force");
    assertThat(new String(forced.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .contains("NOT fenced", "promoted revision=1000000004");
    assertThat(copy.kv().get(Get.of(RequestRange.all())).join().getCount()).isEqualTo(3);
  }

  private String runPromote(int expectedStatus, String... flags) throws Exception {
    Process process = startPromote(flags);
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(expectedStatus);
    return output;
  }

  @Test
  @Tag("full")
  void failedCutover_etcdIsDisarmedAndCompacts_secondRunFailsAndEtcdStaysWritable()
      throws Exception {
    RpcClient primary = connect(source.endpoints());
    startStandby(1);
    assertThat(runPromote(1, "--cutover=false")).contains("stays fenced");
    standby.stop();
    run(OptionalProgram.ETCDCTL, "--endpoints=" + source.member(0).endpoint(), "alarm", "disarm");
    var _ = primary.kv().put("late", "1").join();
    var _ = primary.kv().compactPhysically(2).join();
    standby.start();

    assertThat(runPromote(1, "--cutover=true", "--drain-timeout=5s"))
        .contains("--standby-auto-resync");

    assertThat(primary.kv().put("later", "2").join().getHeader().getRevision()).isEqualTo(3);
  }

  @Test
  @Tag("full")
  void drainedStandby_sourceIsGone_commitsOnlyWithTheFlag() throws Exception {
    var _ = connect(source.endpoints()).kv().put("kept", "1").join();
    startStandby(1);
    assertThat(runPromote(1, "--cutover=false")).contains("stays fenced");
    source.members().forEach(ClusterMember::kill);

    assertThat(runPromote(1, "--cutover=true", "--drain-timeout=2s"))
        .contains("--discard-late-changes");

    assertThat(runPromote(NOT_VERIFIED, "--cutover=true", "--discard-late-changes"))
        .contains("not verified", "promoted revision=1000000002");
  }

  @Test
  @Tag("full")
  void oneValueDiffersOnTheFollowedMember_promoted_refusesAndNamesTheMembers() throws Exception {
    ClusterMember damaged = source.member(0);
    RpcClient first = connect(List.of(damaged.endpoint()));
    var _ = first.kv().put("k", "right value").join();
    long id = first.maintenance().status().join().getHeader().getMemberId();
    damaged.stop();
    Path database = damaged.dataDirectory().resolve("member/snap/db");
    Files.writeString(
        database,
        Files.readString(database, ISO_8859_1).replace("right value", "wrong value"),
        ISO_8859_1);
    damaged.start();
    damaged.awaitHealthy();
    startStandby(1);
    RpcClient copy = connect(standby.endpoints());
    await("the first copy")
        .ignoreExceptions()
        .until(
            () -> copy.kv().get("k").join().getKvs(0).getValue().toStringUtf8().contains("wrong"));

    String output = runPromote(1, "--cutover=true");

    assertThat(output).contains("contradict each other", "equal to those of [%x]".formatted(id));
    assertThat(runPromote(1, "--dry-run")).contains("contradict each other");
    assertThat(new AdminClient(copy).doctor().join().getFindingsList())
        .anyMatch(finding -> finding.getMessage().contains("contradict each other"));
    assertThat(first.maintenance().alarms().join().getAlarmsList()).isEmpty();
  }

  private void restoreSource() throws Exception {
    for (ClusterMember member : source.members()) {
      member.wipe();
    }
    for (ClusterMember member : source.members()) {
      run(
          OptionalProgram.ETCDUTL,
          "snapshot",
          "restore",
          "backup.db",
          "--bump-revision=1000",
          "--mark-compacted",
          "--name=" + member.name(),
          "--data-dir=" + member.dataDirectory(),
          "--initial-advertise-peer-urls=" + member.peerUrl(),
          Cluster.initialClusterFlag(source.members()));
    }
    source.start();
  }

  private void run(OptionalProgram program, String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of(program.require().toString()));
    command.addAll(List.of(arguments));
    Process process =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }
}
