package io.kvorum.e2e.nemesis;

import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.ArchiveKey;
import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.TestCertificateAuthority;
import io.kvorum.e2e.Tmpfs;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterBuilder;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.e2e.history.CommittedHistory;
import io.kvorum.e2e.history.LeaseRecord;
import io.kvorum.e2e.history.LinearizabilityChecker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/// A single run. Starts a new cluster with clients and injects faults for a while, then waits for
/// the members to converge and checks every response the clients received.
///
/// The seed determines the workload and the faults, but not process and thread timing.
final class NemesisRun {
  private static final String USER = "root";
  private static final int DISK_MIB = 600;
  private static final Duration SOAK_FAULT_INTERVAL = Duration.ofMinutes(3);

  /// Several times what the workload needs, yet quick to fill.
  private static final int QUOTA_BYTES = 32 << 20;

  private static final int[] SNAPSHOT_COUNTS = {100, 1_000, 10_000};

  /// With a small value, a member that was down for a while needs a snapshot.
  private static final int[] CATCH_UP_ENTRIES = {20, 200, 5_000};

  /// The settings of a run.
  ///
  /// @param faults the kinds to inject, as far as the server and the machine support them
  record Settings(
      ServerKind kind,
      int members,
      long seed,
      Duration duration,
      Profile profile,
      Set<FaultKind> faults) {
    Settings {
      faults = Set.copyOf(faults);
      if (kind == ServerKind.ETCD && profile != Profile.MINIMAL) {
        throw new IllegalArgumentException("etcd supports only the minimal profile");
      }
    }
  }

  private final Settings settings;
  private final Path directory;
  private final Deque<FaultKind> upcoming;
  private final boolean hasDisks;
  private final SplittableRandom random;

  private NemesisRun(
      Settings settings, Path directory, Deque<FaultKind> upcoming, boolean hasDisks) {
    this.settings = settings;
    this.directory = directory;
    this.upcoming = upcoming;
    this.hasDisks = hasDisks;
    this.random = new SplittableRandom(settings.seed());
  }

  /// Executes a run in a new directory under `parent`. The directory is kept if there are
  /// violations.
  ///
  /// @param upcoming the kinds of faults to inject next, carried over from run to run
  static Report run(Settings settings, Path parent, Deque<FaultKind> upcoming)
      throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory(parent, "nemesis-");
    Report report =
        new NemesisRun(settings, directory, upcoming, Tmpfs.isAvailable(directory)).run();
    if (report.violations().isEmpty()) {
      Directories.delete(directory);
    }
    return report;
  }

  /// Returns the selected kinds that this server and machine support. Per-member disks require
  /// permission to mount. Fsync and clock faults require a C compiler and a server that uses the
  /// system libc.
  private Set<FaultKind> supportedFaults() {
    Set<FaultKind> kinds = EnumSet.copyOf(settings.faults());
    kinds.retainAll(settings.profile().faults());
    if (settings.kind() == ServerKind.ETCD) {
      kinds.removeIf(FaultKind::isDamage);
    }
    if (!hasDisks) {
      kinds.remove(FaultKind.FULL_DISK);
    }
    if (compiler().isEmpty()) {
      kinds.remove(FaultKind.POWER_LOSS);
      kinds.remove(FaultKind.SLOW_SYNC);
      kinds.remove(FaultKind.FAILING_SYNC);
      kinds.remove(FaultKind.CLOCK_JUMP);
      kinds.remove(FaultKind.HANG_DISK);
    }
    if (kinds.isEmpty()) {
      throw new IllegalArgumentException("none of the faults is supported here");
    }
    return kinds;
  }

  private Optional<Path> compiler() {
    return switch (settings.kind()) {
      case KVORUM ->
          Optional.of(OptionalProgram.GCC)
              .filter(OptionalProgram::isInstalled)
              .map(OptionalProgram::require);
      case ETCD -> Optional.empty();
    };
  }

  private List<String> flags() {
    List<String> flags = new ArrayList<>();
    flags.add("--snapshot-count=" + oneOf(SNAPSHOT_COUNTS));
    int catchUpEntries = oneOf(CATCH_UP_ENTRIES);
    if (settings.kind() == ServerKind.KVORUM) {
      flags.add("--snapshot-catchup-entries=" + catchUpEntries);
      flags.add("--quota-backend-bytes=" + QUOTA_BYTES);
      flags.add("--auto-replace");
      flags.add("--bootstrap-marker=" + directory.resolve("formed"));
      flags.add("--scrub-interval=5s");
    }
    return flags;
  }

  private int oneOf(int[] numbers) {
    return numbers[random.nextInt(numbers.length)];
  }

  private Report run() throws IOException, InterruptedException {
    ClusterBuilder builder = Cluster.builder(directory).size(settings.members()).proxied();
    if (settings.profile() != Profile.SOAK) {
      builder.flags(flags());
      compiler().ifPresent(builder::processFaults);
      if (hasDisks) {
        builder.diskMebibytes(DISK_MIB);
      }
    }
    if (settings.profile() != Profile.MINIMAL) {
      return runAsInProduction(builder);
    }
    try (Cluster cluster = builder.server(settings.kind()).start()) {
      return run(cluster, new ClusterConnector(cluster.endpoints(), Optional.empty()));
    }
  }

  private Report runAsInProduction(ClusterBuilder builder)
      throws IOException, InterruptedException {
    TestCertificateAuthority ca = new TestCertificateAuthority("nemesis");
    CertificateFiles user = ca.issueTo(directory.resolve("user"), USER);
    builder
        .command(ServerKind.productionKvorum(directory.resolve("kvorum")))
        .tls(ca)
        .flags("--archive=" + archive(), ArchiveKey.RECIPIENTS_FLAG)
        .flags(settings.profile().retentionFlags());
    try (Cluster cluster = builder.start()) {
      ClusterConnector connector = new ClusterConnector(cluster.endpoints(), Optional.of(user));
      try (RpcClient client = connector.client(cluster.endpoints(), Duration.ofMinutes(1))) {
        // A member that replaces itself needs the role too, under the name in its certificate.
        List<String> users = new ArrayList<>(List.of(USER));
        cluster.members().forEach(member -> users.add(member.name()));
        for (String name : users) {
          var _ = client.auth().addUserWithoutPassword(name).join();
          var _ = client.auth().grantRole(name, "root").join();
        }
        var _ = client.auth().enable().join();
      }
      return run(cluster, connector);
    }
  }

  private Path archive() {
    return directory.resolve("archive");
  }

  private Report run(Cluster cluster, ClusterConnector clusterConnector)
      throws IOException, InterruptedException {
    try (LeaderMonitor leaderMonitor = new LeaderMonitor(clusterConnector);
        MembershipAdmin membershipAdmin = new MembershipAdmin(clusterConnector);
        ClusterProbe probe = new ClusterProbe(cluster, clusterConnector);
        NemesisWorkload nemesisWorkload =
            new NemesisWorkload(
                settings.kind(), settings.profile(), clusterConnector, random.split())) {
      Set<FaultKind> kinds = supportedFaults();
      ClusterFaultInjector faults =
          new ClusterFaultInjector(cluster, leaderMonitor, membershipAdmin, random.split());
      Optional<DamageTracker> damages =
          settings.kind() == ServerKind.KVORUM
              ? Optional.of(
                  new DamageTracker(cluster, probe, nemesisWorkload.damageClient(), random.split()))
              : Optional.empty();
      FaultQueue queue = new FaultQueue(kinds, upcoming, random.split());
      Nemesis nemesis =
          new Nemesis(
              cluster, faults, damages, queue, nemesisWorkload.recorder()::writes, random.split());
      long startNanos = System.nanoTime();
      List<String> violations = injectFaults(cluster, nemesis, faults);
      nemesisWorkload.stop();
      long endNanos = System.nanoTime();
      ConvergenceCheck convergenceCheck =
          new ConvergenceCheck(cluster, clusterConnector, nemesisWorkload);
      convergenceCheck.await();
      nemesisWorkload.closeWatches();
      violations.addAll(findViolations(nemesisWorkload, convergenceCheck.revision()));
      violations.addAll(convergenceCheck.violations());
      if (settings.profile() != Profile.MINIMAL && convergenceCheck.violations().isEmpty()) {
        violations.addAll(verifyArchives(cluster, convergenceCheck.revision()));
      }
      return new Report(
          settings,
          directory,
          nemesisWorkload.recorder().counts(),
          kinds,
          nemesis.counts(),
          new Report.Healing(
              nemesis.recoveries(),
              MemberLogs.actions(cluster.members()),
              nemesis.restartsAfterDamage()),
          faults.dataLoss(),
          leaderMonitor.terms(),
          snapshots(cluster),
          Unavailability.between(
              startNanos, endNanos, nemesisWorkload.recorder().writeTimesNanos()),
          violations);
    }
  }

  /// Injects faults for the duration of the run, and returns the violations that showed meanwhile.
  private List<String> injectFaults(Cluster cluster, Nemesis nemesis, ClusterFaultInjector faults)
      throws IOException, InterruptedException {
    long endNanos = System.nanoTime() + settings.duration().toNanos();
    List<String> violations = new ArrayList<>();
    try {
      if (settings.profile() == Profile.SOAK) {
        faults.spare(cluster.member(0));
        try (var monitor =
            new ResourceMonitor(cluster, archive(), directory.resolveSibling("soak.csv"))) {
          nemesis.run(endNanos, SOAK_FAULT_INTERVAL);
          violations.addAll(monitor.violations());
        }
      } else {
        nemesis.run(endNanos, Duration.ZERO);
      }
    } finally {
      Files.write(directory.resolve("faults.log"), nemesis.timeline());
    }
    violations.addAll(nemesis.violations());
    return violations;
  }

  /// Stops the cluster, and restores its last revision from each member's copy of the archive.
  private List<String> verifyArchives(Cluster cluster, long revision) throws InterruptedException {
    cluster.stop();
    List<String> violations = new ArrayList<>();
    for (ClusterMember member : cluster.members()) {
      String copy = archive().resolve(member.name()).toString();
      try {
        Processes.run(
            ServerKind.snapshotCommand(
                "verify", copy, ArchiveKey.IDENTITY_FLAG, "--to-revision=" + revision));
      } catch (IOException e) {
        violations.add("cannot restore from the archive: " + e.getMessage());
      }
    }
    return violations;
  }

  /// Returns the number of snapshots the members have installed.
  private static long snapshots(Cluster cluster) throws IOException {
    long installed = 0;
    for (ClusterMember member : cluster.members()) {
      installed += MemberLogs.installedSnapshots(member);
    }
    return installed;
  }

  private List<String> findViolations(NemesisWorkload nemesisWorkload, long lastRevision) {
    ChangeArchive changeArchive = nemesisWorkload.archive();
    CommittedHistory committed = changeArchive.committed();
    List<LeaseRecord> leases = nemesisWorkload.leases();
    List<String> violations = new ArrayList<>();
    violations.addAll(
        LinearizabilityChecker.violations(
            nemesisWorkload.recorder().operations(), committed, leases));
    violations.addAll(changeArchive.record().violations(committed, lastRevision));
    violations.addAll(nemesisWorkload.watchers().violations(committed, lastRevision));
    for (KubernetesLoad apiServer : nemesisWorkload.apiServers()) {
      violations.addAll(apiServer.violations(committed, lastRevision));
    }
    for (LeaseRecord lease : leases) {
      violations.addAll(lease.atomicityViolations(committed));
      // In etcd, a paused or partitioned leader can keep renewing and revoking leases for a while
      // after a new leader is elected: https://github.com/etcd-io/etcd/issues/15247.
      if (settings.kind() == ServerKind.KVORUM) {
        violations.addAll(lease.timingViolations());
      }
    }
    return violations;
  }
}
