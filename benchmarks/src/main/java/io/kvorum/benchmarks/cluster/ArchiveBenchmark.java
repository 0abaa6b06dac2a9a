package io.kvorum.benchmarks.cluster;

import com.google.errorprone.annotations.FormatMethod;
import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.RunInfo;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.ProgressBar;
import io.kvorum.benchmarks.load.PutWorkload;
import io.kvorum.benchmarks.load.ReferenceLoad;
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.S3Server;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/// Measures what an encrypted archive costs a member, and how long a restore from it takes. Writes
/// `results/archive-loads.md` or `results/archive-restore.md`.
public final class ArchiveBenchmark {
  private static final String QUOTA = "--quota-backend-bytes=" + (1L << 40);
  private static final Duration WARM_UP = Duration.ofSeconds(40);
  private static final Duration ROUND = Duration.ofSeconds(3);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final int PUTS_PER_TXN = 32;

  private final Path directory = Files.createTempDirectory("archive");
  private final String identity = directory.resolve("archive.key").toString();
  private final String recipients;
  private final List<String> lines = new ArrayList<>();

  private ArchiveBenchmark() throws IOException {
    Processes.run("age-keygen", "-o", identity);
    recipients = "--archive-recipients=" + Processes.run("age-keygen", "-y", identity).strip();
  }

  /// Runs the benchmark.
  ///
  /// @param arguments `loads` or `restore`
  public static void main(String[] arguments) throws IOException, InterruptedException {
    String part = arguments.length == 1 ? arguments[0] : "";
    ArchiveBenchmark benchmark = new ArchiveBenchmark();
    benchmark.emit("# `benchmarks/run archive %s`\n\n%s.\n", part, RunInfo.summary());
    switch (part) {
      case "loads" -> benchmark.compareLoads();
      case "restore" -> benchmark.timeRestore();
      default -> throw new IllegalArgumentException("the argument must be loads or restore");
    }
    Directories.delete(benchmark.directory); // retained for debugging after a failure
    var _ =
        Files.write(
            RunInfo.root().resolve("benchmarks/results/archive-" + part + ".md"), benchmark.lines);
    System.exit(0);
  }

  private void compareLoads() throws IOException, InterruptedException {
    emit(
        "One member with an encrypted archive in a directory on the same disk, relative to one without. Medians of the ratios of alternating rounds.\n");
    emit(
        "| load | fixed rate: p50 | fixed rate: CPU | full speed: throughput | full speed: CPU per operation |");
    emit("|---|---|---|---|---|");
    for (ReferenceLoad load : ReferenceLoad.values()) {
      Path root = directory.resolve(load.label());
      try (Cluster plain = Cluster.builder(root.resolve("plain")).size(1).flags(QUOTA).start();
          Cluster archived =
              Cluster.builder(root.resolve("archived"))
                  .size(1)
                  .flags(QUOTA, recipients, "--archive=" + root.resolve("archive"))
                  .start()) {
        Pair pair = new Pair(load, plain.member(0), archived.member(0));
        pair.warmUp();
        Rounds fixed = pair.alternate(load.moderateRate(), 3);
        Rounds full = pair.alternate(0, 12);
        emit(
            "| %s | %.2f | %.2f | %.2f | %.2f |",
            load.label(),
            fixed.ratio(result -> result.percentileMillis(50)),
            fixed.ratio(LoadResult::serverMicrosPerOperation),
            full.ratio(LoadResult::operationsPerSecond),
            full.ratio(LoadResult::serverMicrosPerOperation));
      }
      Directories.delete(root);
    }
  }

  /// Two members that take turns under the same load.
  private record Pair(ReferenceLoad load, ClusterMember plain, ClusterMember archived) {
    void warmUp() throws IOException, InterruptedException {
      for (ClusterMember member : List.of(plain, archived)) {
        load.preload(member.endpoint());
        var _ = measure(member, 0, WARM_UP);
      }
      awaitArchived(archived);
    }

    /// @param rate operations per second, or 0 for full speed
    Rounds alternate(int rate, int count) throws IOException, InterruptedException {
      Rounds rounds = new Rounds(new ArrayList<>(), new ArrayList<>());
      for (int i = 0; i < count; i++) {
        rounds.plain().add(measure(plain, rate, ROUND));
        rounds.archived().add(measure(archived, rate, ROUND));
        awaitArchived(archived);
      }
      return rounds;
    }

    private LoadResult measure(ClusterMember member, int rate, Duration duration)
        throws IOException, InterruptedException {
      LoadPlan plan =
          LoadPlan.closedLoop(
                  List.of(member.endpoint()), ReferenceLoad.CONNECTIONS, load.inFlight())
              .withServerPids(List.of(member.pid()))
              .withDurations(Duration.ofMillis(500), duration)
              .withRate(rate);
      return run(plan, load.workload(ReferenceLoad.CONNECTIONS * load.inFlight()));
    }
  }

  private record Rounds(List<LoadResult> plain, List<LoadResult> archived) {
    double ratio(ToDoubleFunction<LoadResult> metric) {
      return Median.of(
          IntStream.range(0, plain.size())
              .mapToObj(
                  i -> metric.applyAsDouble(archived.get(i)) / metric.applyAsDouble(plain.get(i)))
              .toList());
    }
  }

  /// The ten minutes of changes are written in one, at ten times the rate and a tenth of the
  /// interval.
  private void timeRestore() throws IOException, InterruptedException {
    String archive = "s3://" + S3Server.BUCKET;
    BenchmarkKeys keys = BenchmarkKeys.of((int) (1e9 / ValueGenerator.POD_BYTES));
    try (S3Server s3 = new S3Server(S3Server.PROGRAM.require(), directory.resolve("s3"));
        Cluster cluster =
            Cluster.builder(directory.resolve("cluster"))
                .size(1)
                .command(s3.withEnvironment(ServerKind.KVORUM.command()))
                .flags(QUOTA)
                .start()) {
      ClusterMember member = cluster.member(0);
      new BulkWriter("fill", member.endpoint(), ValueGenerator.pods())
          .withScatteredOrder()
          .write(keys, keys.count(), PUTS_PER_TXN);
      member.stop();
      member.addFlags("--archive=" + archive, recipients, "--archive-interval=100ms");
      member.start();
      member.awaitHealthy();
      while (member.process().metric("kvorum_backup_last_size_bytes") == 0) {
        Thread.sleep(POLL_INTERVAL);
      }
      long base = member.status().getHeader().getRevision();
      LoadPlan plan =
          LoadPlan.closedLoop(List.of(member.endpoint()), 4, 8)
              .withDurations(Duration.ZERO, Duration.ofMinutes(1))
              .withRate(2000);
      var _ = run(plan, new PutWorkload(keys, ValueGenerator.pods()));
      long changes = member.status().getHeader().getRevision() - base;
      awaitArchived(member);
      member.kill();
      member.wipe();

      List<String> restore = s3.withEnvironment(ServerKind.restoreCommand());
      restore.addAll(
          List.of(
              archive,
              "--identity=" + identity,
              "--name=" + member.name(),
              "--data-dir=" + member.dataDirectory(),
              "--initial-advertise-peer-urls=" + member.peerUrl(),
              Cluster.initialClusterFlag(List.of(member))));
      long startNanos = System.nanoTime();
      Processes.run(restore);
      long restoredNanos = System.nanoTime();
      cluster.start();
      emit(
          "An encrypted base with 1 GB of pods, and ten minutes of changes at 200 pods per second, in SeaweedFS on the same machine.\n");
      emit("| revisions after the base | restore, s | until the first read, s |\n|---|---|---|");
      emit(
          "| %,d | %.1f | %.1f |",
          changes, (restoredNanos - startNanos) / 1e9, (System.nanoTime() - startNanos) / 1e9);
    }
  }

  private static LoadResult run(LoadPlan plan, Workload workload)
      throws IOException, InterruptedException {
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.none())) {
      LoadResult result = generator.run(workload);
      if (result.total().failed() > 0) {
        throw new IOException("operations failed: " + result.total().failures());
      }
      return result;
    }
  }

  /// Waits until every earlier write can be restored.
  private static void awaitArchived(ClusterMember member) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    while (member.process().metric("kvorum_archive_age_seconds")
        >= (System.nanoTime() - startNanos) / 1e9) {
      Thread.sleep(POLL_INTERVAL);
    }
  }

  @FormatMethod
  private void emit(String format, Object... arguments) {
    lines.add(String.format(Locale.ROOT, format, arguments));
    System.out.println(lines.getLast());
  }
}
