package io.kvorum.benchmarks.compare;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.kvorum.benchmarks.ResultFiles;
import io.kvorum.benchmarks.RunInfo;
import io.kvorum.benchmarks.calls.CallsSuite;
import io.kvorum.benchmarks.size.SizeSuite;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Starts etcd and Kvorum and runs the same workloads against each in turn, while the other is
/// idle. Prints a table of ratios, and writes all results to a file.
@Command(name = "benchmarks/compare")
public final class Compare implements Callable<Integer> {
  /// The flags of all servers. Long runs exceed the default quota of 2 GiB. The interval is the one
  /// that kubeadm sets.
  private static final List<String> FLAGS =
      List.of("--quota-backend-bytes=34359738368", "--watch-progress-notify-interval=5s");

  // The script benchmarks/compare describes these, so that its help needs no build.
  @Parameters(paramLabel = "SUITE")
  private Suite suite = Suite.QUICK;

  @Option(names = "--etcd")
  private @Nullable Path etcd;

  @Option(names = "--rounds")
  private @Nullable Integer rounds;

  @Option(names = "--seconds")
  private @Nullable Integer seconds;

  @Option(names = "--warm-up")
  private @Nullable Integer warmUpSeconds;

  @Option(names = "--only", defaultValue = "")
  private Pattern nameFilter = Pattern.compile("");

  @Option(names = "--nodes")
  private @Nullable Integer nodes;

  @Option(names = "--scale")
  private @Nullable Double scale;

  @Option(names = "--seed")
  private @Nullable Long seed;

  @Option(names = "--results")
  private @Nullable Path results;

  /// A set of cases, with its defaults. Each run measures one suite.
  private enum Suite {
    QUICK(1, 3, 4, 10),
    CALLS(1, 3, 0, 0), // has times of its own
    DEPLOYED(3, 3, 20, 0),
    STALLS(3, 3, 10, 0),
    RESTARTS(3, 20, 15, 60),
    BUSY_START(3, 1, 180, 5),
    OVERLOAD(3, 3, 20, 120),
    NODES(1, 1, 900, 0),
    LOADS(1, 5, 10, 10),
    SLOW_DISK(1, 5, 5, 20),
    CONSISTENT_READS(1, 3, 4, 10),
    SIZE(0, 0, 0, 0); // has a schedule of its own

    private final int members;
    private final int rounds;
    private final int seconds;
    private final int warmUpSeconds;

    Suite(int members, int rounds, int seconds, int warmUpSeconds) {
      this.members = members;
      this.rounds = rounds;
      this.seconds = seconds;
      this.warmUpSeconds = warmUpSeconds;
    }

    Schedule schedule() {
      return new Schedule(warmUpSeconds, rounds, seconds);
    }

    /// Whether the load leaves so much CPU time that both servers can run it at once.
    boolean isLight() {
      return this == DEPLOYED || this == STALLS;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  private Compare() {}

  public static void main(String[] arguments) {
    System.exit(new CommandLine(new Compare()).execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (etcd != null) {
      var _ = System.setProperty("kvorum.etcd", etcd.toAbsolutePath().toString());
    }
    if (suite == Suite.CALLS) {
      seed = requireNonNullElse(seed, System.currentTimeMillis() / 1_000);
      CallsSuite calls =
          new CallsSuite(
              seed,
              requireNonNullElse(scale, 1.0),
              requireNonNullElse(rounds, suite.rounds),
              nameFilter);
      return calls.run(resultFiles()) ? 0 : 1;
    }
    ResultFiles files = resultFiles();
    if (suite == Suite.SIZE) {
      new SizeSuite(requireNonNullElse(scale, 1.0), nameFilter).run(files);
      return 0;
    }
    Comparison comparison = new Comparison();
    Path directory = Files.createTempDirectory("compare");
    System.out.println("data directory: " + directory);
    for (Stage stage : stages()) {
      List<BenchmarkCase> cases =
          stage.cases().stream()
              .filter(benchmarkCase -> nameFilter.matcher(benchmarkCase.name()).find())
              .toList();
      if (!cases.isEmpty()) {
        run(stage, cases, directory.resolve(stage.name().replace(' ', '-')), comparison);
      }
    }
    Directories.delete(directory); // retained for debugging after a failure
    ComparisonReport report = new ComparisonReport(comparison);
    report.print(System.out);
    files.write(suite.toString(), report.rows());
    return 0;
  }

  private ResultFiles resultFiles() throws IOException {
    return new ResultFiles(
        requireNonNullElse(results, RunInfo.root().resolve("benchmarks/results")),
        command(),
        RunInfo.capture(ServerKind.ETCD.command().getFirst()));
  }

  private List<Stage> stages() throws IOException {
    return switch (suite) {
      case DEPLOYED -> Stage.deployed();
      case STALLS -> Stage.stalls();
      case RESTARTS -> Stage.rollingRestarts(requireNonNullElse(scale, 1.0));
      case BUSY_START -> Stage.busyStart();
      case OVERLOAD -> Stage.overload();
      case NODES -> Stage.nodeCount(Optional.ofNullable(nodes));
      case LOADS -> Stage.referenceLoads();
      case SLOW_DISK -> Stage.slowDisk();
      case CONSISTENT_READS -> Stage.consistentReads();
      case QUICK -> Stage.quick();
      case CALLS, SIZE -> throw new IllegalStateException("the suite " + suite + " has no stages");
    };
  }

  /// Returns the command line that repeats this run.
  private String command() {
    return "benchmarks/compare "
        + suite
        + option("--rounds", rounds)
        + option("--seconds", seconds)
        + option("--warm-up", warmUpSeconds)
        + option("--nodes", nodes)
        + option("--scale", scale)
        + option("--seed", seed)
        + option("--only", nameFilter.pattern().isEmpty() ? null : "'" + nameFilter + "'");
  }

  private static String option(String name, @Nullable Object value) {
    return value == null ? "" : " " + name + " " + value;
  }

  private Schedule schedule(BenchmarkCase benchmarkCase) {
    Schedule usual = benchmarkCase.schedule(suite.schedule());
    return new Schedule(
        requireNonNullElse(warmUpSeconds, usual.warmUpSeconds()),
        requireNonNullElse(rounds, usual.rounds()),
        requireNonNullElse(seconds, usual.secondsPerRound()));
  }

  private void run(Stage stage, List<BenchmarkCase> cases, Path directory, Comparison comparison)
      throws IOException, InterruptedException {
    Map<ServerKind, Cluster> clusters = new EnumMap<>(ServerKind.class);
    try {
      for (ServerKind kind : ServerKind.values()) {
        ClusterBuilder builder =
            Cluster.builder(directory.resolve(kind.name())).size(suite.members).flags(FLAGS);
        Cluster cluster = stage.launcher().create(builder, kind.command()).start();
        clusters.put(kind, cluster);
        stage.preload().writeTo(cluster.leader().endpoint());
      }
      // A new process is still JIT-compiling after one warm-up period, so the first warm-up is
      // twice as long.
      int warmUps = suite.isLight() ? 1 : 2;
      for (BenchmarkCase benchmarkCase : cases) {
        run(benchmarkCase, warmUps, clusters, comparison);
        warmUps = 1;
      }
    } finally {
      cases.forEach(BenchmarkCase::finish);
      clusters.values().forEach(Cluster::close);
    }
    Directories.delete(directory);
  }

  private void run(
      BenchmarkCase benchmarkCase,
      int warmUps,
      Map<ServerKind, Cluster> clusters,
      Comparison comparison)
      throws IOException, InterruptedException {
    Schedule schedule = schedule(benchmarkCase);
    benchmarkCase.prepare(
        requireNonNull(clusters.get(ServerKind.KVORUM)),
        requireNonNull(clusters.get(ServerKind.ETCD)));
    warmUp(
        benchmarkCase,
        Duration.ofSeconds(schedule.warmUpSeconds()).multipliedBy(warmUps),
        clusters);
    for (int round = 1; round <= schedule.rounds(); round++) {
      for (Map.Entry<ServerKind, Cluster> entry : clusters.entrySet()) {
        Map<BenchmarkMetric, Double> metrics =
            benchmarkCase.measure(entry.getValue(), Duration.ofSeconds(schedule.secondsPerRound()));
        comparison.recordRound(benchmarkCase, entry.getKey(), metrics);
        System.out.println(
            "%s, round %d, %s: %s"
                .formatted(
                    benchmarkCase.name(), round, entry.getKey(), ComparisonReport.format(metrics)));
      }
    }
  }

  /// Light loads take minutes to warm a server up, so both servers run them at the same time.
  private void warmUp(
      BenchmarkCase benchmarkCase, Duration duration, Map<ServerKind, Cluster> clusters)
      throws IOException, InterruptedException {
    System.out.println(benchmarkCase.name() + ": warming up");
    try (ExecutorService threads =
        Executors.newFixedThreadPool(suite.isLight() ? clusters.size() : 1)) {
      List<Callable<Cluster>> tasks = new ArrayList<>();
      for (Cluster cluster : clusters.values()) {
        tasks.add(() -> {
          benchmarkCase.warmUp(cluster, duration);
          return cluster;
        });
      }
      for (Future<Cluster> task : threads.invokeAll(tasks)) {
        var _ = task.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("the warm-up failed", e);
    }
  }
}
