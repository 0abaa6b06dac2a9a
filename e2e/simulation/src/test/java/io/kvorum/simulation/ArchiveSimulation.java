package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.LIVENESS;

import io.kvorum.archive.ArchiveException;
import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveRestore;
import io.kvorum.archive.Timeline;
import io.kvorum.backup.BackupRestore;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedDisk;
import io.kvorum.simulation.migration.Platform;
import io.kvorum.simulation.migration.Server;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/// One run of two clusters that share an archive. They have the same names and addresses, in
/// separate networks. An unrestricted operator clones, rolls back, restores, and reconfigures them,
/// damages the archive, skews clocks, and kills members.
final class ArchiveSimulation {
  private static final int ACTIONS = 7;
  private static final long RECOVERY_MILLIS = 180_000;
  private static final int MAX_RESTARTS = 20;

  private final SimulatedPlatform platform;
  private final SimulatedArchive archive = new SimulatedArchive();
  private final ArchiveChecker checker;
  private final List<ArchivedCluster> clusters;
  private final List<ArchivedCluster> started = new ArrayList<>();
  private final List<List<SimulatedDisk>> images = new ArrayList<>();
  private boolean hasTrueClocks = true;

  private enum Action {
    CLONE,
    ROLL_BACK,
    RESTORE,
    RECONFIGURE,
    DAMAGE,
    FAULT,
    HEAL,
    SKEW,
    KILL,
    ISOLATE
  }

  interface Step {
    void run() throws IOException;
  }

  ArchiveSimulation(SimulatedPlatform platform) {
    this.platform = platform;
    this.checker = new ArchiveChecker(platform, archive);
    int size = platform.chance(0.25) ? 3 : 1;
    this.clusters =
        Stream.of(platform, new SimulatedPlatform(Scheduler.current()))
            .map(it -> new ArchivedCluster(it, size, archive, checker))
            .toList();
    Map<String, String> settings =
        Map.of(
            "archive",
            "shared",
            "archive-recipients",
            platform.chance(0.6) ? "A" : "",
            "archive-base-interval",
            "16s",
            "archive-keep",
            platform.anyOf(List.of("1", "2")),
            "archive-min-age",
            ArchiveChecker.MIN_AGE_MILLIS + "ms");
    clusters.forEach(
        cluster -> cluster.servers().forEach(it -> cluster.settings(it).putAll(settings)));
  }

  static void unchecked(Step step) {
    try {
      step.run();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void repeat(Platform where, long pauseMillis, Step step) {
    where.fork(() -> {
      while (true) {
        where.sleep(pauseMillis);
        unchecked(step);
      }
    });
  }

  void run() {
    for (ArchivedCluster cluster : clusters) {
      repeat(cluster.platform(), 700, cluster::write);
      repeat(cluster.platform(), 1_500, cluster::checkDoctor);
    }
    repeat(platform, 2_000, checker::checkNoPlaintextFollows);
    repeat(platform, 4_000, () -> checker.checkAnyRestore(hasTrueClocks));
    started.add(clusters.getFirst());
    awaitVerified();
    List<Action> enabled = platform.shuffled(List.of(Action.values())).subList(0, 5);
    for (int i = 0; i < ACTIONS; i++) {
      ArchivedCluster cluster = platform.anyOf(started);
      cluster.setQuiet(platform.chance(0.4));
      images.add(cluster.copyDisks());
      platform.sleepUpTo(12_000);
      unchecked(() -> perform(platform.anyOf(enabled), cluster));
    }
    platform.sleepUpTo(20_000);
    finish();
  }

  private void awaitVerified() {
    long startMillis = platform.nowMillis();
    started.forEach(ArchivedCluster::start);
    LIVENESS.check(
        platform.await(
            RECOVERY_MILLIS,
            () -> started.stream().allMatch(it -> it.verifiedMillis() > startMillis)),
        "the archive does not become restorable");
  }

  private void perform(Action action, ArchivedCluster cluster) throws IOException {
    List<Server> victims =
        platform.shuffled(cluster.servers()).stream()
            .limit(platform.anyOf(List.of(1, 2, 3, 3)))
            .toList();
    platform.record("action " + action, "cluster " + clusters.indexOf(cluster) + " " + victims);
    switch (action) {
      case CLONE -> startClone(cluster);
      case ROLL_BACK -> cluster.restartOn(platform.anyOf(images));
      case RESTORE -> restore(cluster);
      case RECONFIGURE ->
          reconfigure(
              cluster,
              victims,
              platform.chance(0.75) ? "shared" : "",
              platform.anyOf(List.of("", "A", "B")));
      case DAMAGE ->
          archive.damage(
              platform.anyOf(List.of(SimulatedArchive.Damage.values())),
              platform.anyOf(List.of(0.1, 0.4, 1.0)));
      case FAULT -> archive.setFault(platform.anyOf(List.of(SimulatedArchive.Fault.values())));
      case HEAL -> heal();
      case SKEW -> {
        hasTrueClocks = false;
        long nanos =
            Duration.ofSeconds(platform.anyOf(List.of(-86_400, -30, 0, 30, 86_400))).toNanos();
        platform.anyOf(cluster.platform().nodes()).host().setWallClockError(nanos);
      }
      case KILL -> {
        victims.forEach(Server::stop);
        if (platform.chance(0.7)) {
          cluster.start();
        }
      }
      case ISOLATE -> {
        cluster.platform().heal();
        victims.getFirst().machine().isolate();
      }
    }
  }

  private void startClone(ArchivedCluster original) {
    ArchivedCluster clone = clusters.get(1 - clusters.indexOf(original));
    clone.restartOn(original.copyDisks());
    if (!started.contains(clone)) {
      started.add(clone);
    }
  }

  private static void reconfigure(
      ArchivedCluster cluster, List<Server> servers, String location, String recipient) {
    Map<String, String> changes = Map.of("archive", location, "archive-recipients", recipient);
    for (Server server : servers) {
      if (!cluster.settings(server).entrySet().containsAll(changes.entrySet())) {
        server.stop();
        cluster.settings(server).putAll(changes);
      }
    }
    cluster.start();
  }

  private void restore(ArchivedCluster cluster) throws IOException {
    InitialCluster members =
        new InitialCluster(new TreeMap<>(), InitialCluster.State.NEW, "etcd-cluster")
            .withMembers(cluster.initialCluster())
            .orElseThrow();
    for (Timeline timeline : platform.shuffled(archive.timelines())) {
      try {
        Timeline.Plan plan =
            timeline.plan(timeline.lastRevision(), timeline.endOf(timeline.lastRevision()));
        List<SimulatedDisk> disks = new ArrayList<>();
        for (Server server : cluster.servers()) {
          disks.add(new SimulatedDisk());
          var target =
              new BackupRestore.Target(
                  BootstrapInfo.forNewCluster(
                      server.toString(), members.members(), members.token()),
                  disks.getLast().getPath(Node.DATA_DIRECTORY),
                  Optional.empty());
          var _ =
              new ArchiveRestore(archive.reader(ArchiveChecker.ALL_KEYS), plan, 0, target)
                  .run(LogOptions.defaults(Scheduler.current()::nowNanos), archive);
        }
        platform.record("restored a cluster", timeline.fullName());
        cluster.restartOn(disks);
        return;
      } catch (ArchiveException | DataDirectoryException e) {
        platform.record("a timeline cannot be restored", String.valueOf(e.getMessage()));
      }
    }
  }

  private void heal() throws IOException {
    archive.heal();
    started.forEach(cluster -> cluster.platform().heal());
  }

  /// Once the faults have ended and the settings agree, every cluster must get a green archive.
  private void finish() {
    platform.record("the faults have ended", "");
    unchecked(this::heal);
    started.forEach(cluster -> reconfigure(cluster, cluster.servers(), "shared", "A"));
    awaitVerified();
    if (platform.chance(0.25)) {
      unchecked(() -> checkPruning(platform.anyOf(started)));
    }
  }

  /// The existing bases must expire, although no member ever runs for the minimum age.
  private void checkPruning(ArchivedCluster cluster) throws IOException {
    List<Base> existing = basesOf(cluster);
    for (int restarts = 0; !Collections.disjoint(existing, basesOf(cluster)); restarts++) {
      LIVENESS.check(restarts < MAX_RESTARTS, "%s is not pruned", cluster.verifiedTimeline());
      cluster.servers().forEach(Server::stop);
      cluster.start();
      platform.sleep(ArchiveChecker.MIN_AGE_MILLIS * 2 / 3);
    }
    platform.record("pruned despite restarts", cluster.verifiedTimeline());
  }

  private List<Base> basesOf(ArchivedCluster cluster) throws IOException {
    return archive.timelines().stream()
        .filter(timeline -> timeline.fullName().equals(cluster.verifiedTimeline()))
        .flatMap(timeline -> timeline.bases().stream())
        .toList();
  }
}
