package io.kvorum.e2e.crash;

import static io.kvorum.e2e.Defragmentation.defragment;
import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.e2e.ArchiveKey;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.Seeds;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.Values;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.SnapshotRequest;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/// Cuts the power of one, two, or all three members during each kind of work that changes their
/// files. They must start again by themselves, and have every acknowledged write.
///
/// A round has ten cuts and a control. `-Dkvorum.cuts` sets the total. Sixty cuts take about half
/// an hour. The control runs with `--unsafe-no-fsync`, and must lose acknowledged writes. To see
/// whether the test notices another missing fsync, pass classes that lack it in the directory
/// `-Dkvorum.server.patch`.
@Tag("full")
@ParameterizedClass(name = "round {0}")
@MethodSource("rounds")
class PowerCutIT {
  private static final int CUTS_PER_ROUND = 10;

  private final int victimCount;
  private final SplittableRandom random;
  private final Ext4Cluster machines;
  private final Cluster cluster;
  private final Path directory;

  static IntStream rounds() {
    return IntStream.range(0, Integer.getInteger("kvorum.cuts", 30) / CUTS_PER_ROUND);
  }

  PowerCutIT(int round, @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
      throws IOException {
    this.directory = directory;
    victimCount = 1 + round % 3;
    random = new SplittableRandom(Seeds.current() + round);
    machines = new Ext4Cluster(directory, /* hasLogDisks= */ round % 2 == 1, random);
    cluster = machines.cluster;
  }

  @AfterEach
  void close() throws IOException {
    System.out.println("acknowledged writes: " + machines.journal.count());
    machines.close();
  }

  /// Every other cut interrupts flushes and compactions. The rest leave a longer log to replay.
  @Test
  void writing_powerCuts_loseNothing() throws Exception {
    for (ClusterMember member : cluster.members()) { // the certificate has to survive too
      String urls = member.clientUrl() + ",https://127.0.0.1:" + member.tlsPort();
      member.addFlags("--auto-tls", "--listen-client-urls=" + urls);
    }
    cluster.start();
    for (int cut = 0; cut < 4; cut++) {
      machines.underLoad(/* compacts= */ cut % 2 == 1, () -> cut(anyMember()));

      report("writes", true);
      machines.startAndVerify();
    }
  }

  /// The control: the same cut must do harm if the log is not synced. More writes could begin a new
  /// segment, and leave a log that does not open at all.
  @Test
  void logIsNotSynced_powerCut_losesWrites() throws Exception {
    cluster.members().forEach(member -> member.addFlags("--unsafe-no-fsync"));
    cluster.start();
    machines.sync(); // so that only the write below can be lost
    var change = new WriteJournal.Change("a/0", Values.label("control", random), false);
    long revision = anyMember().kv().put(Writer.put(change)).getHeader().getRevision();
    machines.journal.recordAcknowledged(revision, List.of(change));

    machines.cyclePower(cluster.members());

    assertThatThrownBy(machines::startAndVerify).hasMessageContaining(": acknowledged ");
  }

  @Test
  void installingSnapshot_powerCuts_loseNothing() throws Exception {
    cluster.start();
    for (int cut = 0; cut < 2; cut++) {
      ClusterMember target = cluster.followers().getFirst();
      target.kill();
      machines.underLoad(/* compacts= */ false, this::truncateLogs);
      Callable<Boolean> hasBegun = logsAgain(target, "receiving snapshot");
      Callable<Boolean> isDone = logsAgain(target, "installed snapshot");

      target.start();
      await("the snapshot").until(hasBegun);
      awaitFileChanges(target.dataDirectory(), 32, isDone);
      cut(target);

      report("snapshot install", !isDone.call());
      machines.startAndVerify();
    }
  }

  @Test
  void repairing_powerCut_losesNothing() throws Exception {
    ClusterMember target = cluster.start().followers().getFirst();
    write();
    target.stop();
    Files.writeString(target.dataDirectory().resolve("member/db/CURRENT"), "garbage");
    machines.sync();
    Callable<Boolean> isDone = logsAgain(target, "store_repair");

    target.start();
    awaitFileChanges(target.dataDirectory(), 28, isDone);
    cut(target);

    report("repair", !isDone.call());
    machines.startAndVerify(target);
    assertThat(target.recoveryRecords()).isNotEmpty();
  }

  @Test
  void restoring_powerCut_succeedsWhenRepeated() throws Exception {
    cluster.start();
    write();
    machines.startAndVerify();
    saveBackup();
    machines.wipe();
    List<ClusterMember> members = machines.victims(anyMember(), 3);
    List<ServerProcess> commands = new ArrayList<>();
    for (ClusterMember member : members) {
      commands.add(startRestore(member));
    }

    awaitFileChanges(members.getFirst().dataDirectory(), 40, () -> !commands.getFirst().isAlive());
    machines.cyclePower(members.subList(0, victimCount), commands.subList(0, victimCount));

    report("restore", !isRestored(members.getFirst()));
    for (int i = 0; i < members.size(); i++) {
      ClusterMember member = members.get(i);
      if (exitStatus(commands.get(i)) != 0 && !isRestored(member)) {
        int status = exitStatus(startRestore(member));
        assertThat(status).as(Files.readAllLines(member.logFile()).getLast()).isZero();
      }
      assertThat(isRestored(member)).isTrue();
    }
    machines.startAndVerify();
  }

  @Test
  void switchingFromEtcd_powerCut_losesNothing() throws Exception {
    launch(ServerKind.ETCD);
    cluster.start();
    machines.underLoad(/* compacts= */ false, () -> cluster.members().forEach(ClusterMember::kill));
    ClusterMember target = anyMember();

    launch(ServerKind.KVORUM);
    Callable<Boolean> isDone = logsAgain(target, "ready to serve client requests");
    awaitFileChanges(target.dataDirectory(), 60, isDone);
    cut(target);

    report("switch", !isDone.call());
    machines.startAndVerify();
  }

  /// The archive is on the same disk as the data, so that it loses power too.
  @Test
  void archiving_powerCut_leavesARestorableArchive() throws Exception {
    for (ClusterMember member : cluster.members()) {
      member.addFlags(
          "--archive=" + archive(member),
          ArchiveKey.RECIPIENTS_FLAG,
          "--archive-interval=100ms",
          "--archive-base-interval=1s",
          "--archive-keep=2",
          "--archive-min-age=0");
    }
    cluster.start();
    ClusterMember target = anyMember();
    await("a base").until(() -> files(archive(target).toFile()).anyMatch(PowerCutIT::isBase));

    machines.underLoad(
        /* compacts= */ false,
        () -> {
          awaitFileChanges(archive(target), 40, () -> false);
          cut(target);
        });

    report("archiving", true);
    verifyArchive(target);
    machines.startAndVerify();
    long revision = machines.journal.completeRevision();
    await("the archive to catch up")
        .until(() -> files(archive(target).toFile()).anyMatch(file -> endsAt(file, revision)));
    target.stop();
    verifyArchive(target, "--to-revision=" + revision);
  }

  private ClusterMember anyMember() {
    return cluster.member(random.nextInt(3));
  }

  private void cut(ClusterMember target) throws IOException {
    machines.cyclePower(machines.victims(target, victimCount));
  }

  private void report(String work, boolean wasInterrupted) {
    System.out.printf(
        "power cut of %d %s %s%n", victimCount, wasInterrupted ? "during" : "just after", work);
  }

  private void write() throws Exception {
    machines.underLoad(/* compacts= */ false, () -> {});
  }

  private void launch(ServerKind kind) throws IOException {
    for (ClusterMember member : cluster.members()) {
      member.setCommand(kind.command());
      member.start();
    }
  }

  /// A defragmentation forces a flush. A leader keeps a follower's entries for two of those.
  private void truncateLogs() throws Exception {
    for (int flush = 0; flush < 3; flush++) {
      for (ClusterMember member : cluster.members()) {
        if (member.isRunning()) {
          defragment(member);
        }
      }
    }
  }

  private static Callable<Boolean> logsAgain(ClusterMember member, String text) throws IOException {
    long before = member.countLogLines(text);
    return () -> member.countLogLines(text) > before;
  }

  /// Waits until the names below `root` have changed a random number of times, or the work is done.
  /// Unlike a delay, this spreads the cuts over the steps of the work, on a machine of any speed.
  ///
  /// @param maxChanges about as many as the whole work makes
  private void awaitFileChanges(Path root, int maxChanges, Callable<Boolean> isDone) {
    int changes = 1 + random.nextInt(maxChanges);
    Set<List<File>> listings = new HashSet<>();
    await("files to change")
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          listings.add(files(root.toFile()).toList());
          return listings.size() > changes || isDone.call();
        });
  }

  /// Unlike [Files#walk], this tolerates files that are deleted meanwhile.
  private static Stream<File> files(File root) {
    File[] children = root.listFiles();
    return children == null ? Stream.of(root) : Stream.of(children).flatMap(PowerCutIT::files);
  }

  private Path backup() {
    return directory.resolve("backup.db");
  }

  private void saveBackup() throws IOException {
    var chunks = anyMember().maintenance().snapshot(SnapshotRequest.getDefaultInstance());
    try (OutputStream file = Files.newOutputStream(backup())) {
      while (chunks.hasNext()) {
        chunks.next().getBlob().writeTo(file);
      }
    }
  }

  private ServerProcess startRestore(ClusterMember member) throws IOException {
    List<String> command =
        ServerKind.snapshotCommand(
            "restore",
            backup().toString(),
            "--bump-revision=0",
            "--name=" + member.name(),
            "--initial-advertise-peer-urls=" + member.peerUrl(),
            Cluster.initialClusterFlag(cluster.members()));
    return ServerProcess.spawn(
        command,
        member.directory(),
        Map.of(),
        member.clientPort(),
        machines.directoryFlags(member));
  }

  private static int exitStatus(ServerProcess command) throws Exception {
    return command.awaitExit(Duration.ofMinutes(2));
  }

  private static boolean isRestored(ClusterMember member) {
    return Files.exists(member.dataDirectory().resolve("member"));
  }

  private static Path archive(ClusterMember member) {
    return member.dataDirectory().resolveSibling("archive");
  }

  private static boolean isBase(File object) {
    return object.getName().matches("\\d.*\\.db(\\.zst)?\\.\\w+\\.age");
  }

  private static boolean endsAt(File object, long revision) {
    return object.getName().matches("%019d-.*\\.age".formatted(revision));
  }

  private static void verifyArchive(ClusterMember member, String... flags) throws IOException {
    List<String> command =
        ServerKind.snapshotCommand("verify", archive(member).toString(), ArchiveKey.IDENTITY_FLAG);
    command.addAll(List.of(flags));
    Processes.run(command);
  }
}
