package io.kvorum.benchmarks.cluster;

import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.RunInfo;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.benchmarks.load.ProgressBar;
import io.kvorum.benchmarks.load.PutWorkload;
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Measures the cost of backing up a single member and the time to restore it, alternating between
/// Kvorum and etcd. Both are backed up with `etcdctl`, and each restores its own file.
public final class BackupBenchmark {
  private static final int PUTS_PER_TXN = 100;
  private static final int PUTS_PER_SECOND = 2_000;
  private static final Duration SETTLE_TIME = Duration.ofSeconds(10);
  private static final ValueGenerator VALUES = ValueGenerator.random(256);
  private static final List<String> FLAGS = List.of("--quota-backend-bytes=8589934592");

  private static final List<String> COLUMNS =
      List.of("save, s", "extra memory, MiB", "restore, s", "time to first read, s");

  private final BenchmarkKeys benchmarkKeys;
  private final History history;
  private final List<Candidate> candidates = new ArrayList<>();
  private final List<String> lines = new ArrayList<>();

  /// The state of the stores' revision history.
  private enum History {
    KEPT,
    /// Compacted before each round. Kvorum then has to sort its keys by revision.
    COMPACTED
  }

  /// A system under test.
  ///
  /// @param restoreCommand the restore command, without arguments
  /// @param results the results of each round, in the order of [#COLUMNS]
  private record Candidate(
      ServerKind kind,
      List<String> restoreCommand,
      Path directory,
      Cluster cluster,
      List<List<Double>> results) {
    /// The backup file. It is on tmpfs, to simulate a client with a separate disk.
    Path backupFile() {
      return Path.of("/dev/shm", "kvorum-backup-" + ProcessHandle.current().pid() + kind);
    }
  }

  private BackupBenchmark(int keys, History history, Path directory) throws IOException {
    this.history = history;
    this.benchmarkKeys = BenchmarkKeys.of(keys);
    add(ServerKind.KVORUM, ServerKind.snapshotCommand("restore", "--bump-revision=0"), directory);
    add(ServerKind.ETCD, List.of(findBinary("etcdutl"), "snapshot", "restore"), directory);
  }

  /// Runs the benchmark, and appends its table to the results file.
  ///
  /// @param arguments the number of keys in thousands, the number of rounds, and `kept` or
  ///   `compacted` for the history
  public static void main(String[] arguments) throws IOException, InterruptedException {
    int keysInThousands = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 1000;
    int rounds = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 3;
    History history =
        arguments.length > 2
            ? History.valueOf(arguments[2].toUpperCase(Locale.ROOT))
            : History.KEPT;
    Path directory = Files.createTempDirectory("backups");
    System.out.println("data directory: " + directory);
    new BackupBenchmark(1000 * keysInThousands, history, directory).run(rounds);
    Directories.delete(directory); // retained for debugging after a failure
    System.exit(0);
  }

  private static String findBinary(String name) {
    return OptionalProgram.ofEtcdRelease(name).require().toString();
  }

  private void add(ServerKind kind, List<String> restore, Path directory) throws IOException {
    Path serverDirectory = directory.resolve(kind.name());
    candidates.add(
        new Candidate(
            kind,
            restore,
            serverDirectory,
            newSingleMemberCluster(kind, serverDirectory.resolve("saved")),
            new ArrayList<>()));
  }

  private void run(int rounds) throws IOException, InterruptedException {
    emit("");
    emit(
        "## `benchmarks/run backups %d %d %s`"
            .formatted(
                benchmarkKeys.count() / 1000, rounds, history.name().toLowerCase(Locale.ROOT)));
    emit("");
    emit(RunInfo.summary() + ". 40 B keys and 256 B values, written out of key order.");
    emit("");
    emit("| round | server | " + String.join(" | ", COLUMNS) + " |");
    emit("|---|---|" + "---|".repeat(COLUMNS.size()));
    try {
      for (Candidate candidate : candidates) {
        candidate.cluster().start();
        new BulkWriter(candidate.kind().name(), endpoint(candidate), VALUES)
            .withScatteredOrder()
            .write(benchmarkKeys, benchmarkKeys.count(), PUTS_PER_TXN);
        settle(candidate); // warm up the new process
      }
      for (int round = 1; round <= rounds; round++) {
        for (Candidate candidate : candidates) {
          List<Double> values = measure(candidate);
          candidate.results().add(values);
          emit(row(Integer.toString(round), candidate, values.stream()));
        }
      }
    } finally {
      for (Candidate candidate : candidates) {
        candidate.cluster().close();
        Files.deleteIfExists(candidate.backupFile());
      }
    }
    for (Candidate candidate : candidates) {
      emit(
          row(
              "median",
              candidate,
              IntStream.range(0, COLUMNS.size()).mapToObj(i -> median(candidate, i))));
    }
    var _ =
        Files.write(
            RunInfo.root().resolve("benchmarks/results/backups.md"),
            lines,
            StandardCharsets.UTF_8,
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND);
  }

  private void emit(String line) {
    System.out.println(line);
    lines.add(line);
  }

  private static double median(Candidate candidate, int metric) {
    return Median.of(candidate.results().stream().map(round -> round.get(metric)).toList());
  }

  private static String row(String round, Candidate candidate, Stream<Double> values) {
    List<String> cells = values.map(metric -> String.format(Locale.ROOT, "%.1f", metric)).toList();
    return "| %s | %s | %s |".formatted(round, candidate.kind(), String.join(" | ", cells));
  }

  private static String endpoint(Candidate candidate) {
    return candidate.cluster().member(0).endpoint();
  }

  private List<Double> measure(Candidate candidate) throws IOException, InterruptedException {
    if (history == History.COMPACTED) {
      MaintenanceOps.compact(candidate.cluster().member(0));
      settle(candidate); // lets the store delete its files
    }
    long pid = candidate.cluster().member(0).pid();
    ProcessUsage.resetPeak(pid);
    long before = ProcessUsage.of(pid).residentBytes();
    double save = timeSeconds(() -> save(candidate));
    double memory = (ProcessUsage.of(pid).peakBytes() - before) / (double) (1 << 20);
    try (Cluster restored =
        newSingleMemberCluster(candidate.kind(), candidate.directory().resolve("restored"))) {
      double restore = timeSeconds(() -> restore(candidate, restored.member(0)));
      double start = timeSeconds(restored::start);
      restored.member(0).wipe();
      return List.of(save, memory, restore, start);
    }
  }

  /// A task to time.
  @FunctionalInterface
  private interface Task {
    void run() throws IOException, InterruptedException;
  }

  private static double timeSeconds(Task task) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    task.run();
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private static void save(Candidate candidate) throws IOException, InterruptedException {
    List<String> command =
        List.of(
            findBinary("etcdctl"),
            "--endpoints=" + endpoint(candidate),
            "snapshot",
            "save",
            candidate.backupFile().toString());
    Processes.run(command);
  }

  private static void restore(Candidate candidate, ClusterMember member) throws IOException {
    List<String> command = new ArrayList<>(candidate.restoreCommand());
    command.add(candidate.backupFile().toString());
    command.add("--name=" + member.name());
    command.add("--data-dir=" + member.dataDirectory());
    command.add("--initial-advertise-peer-urls=" + member.peerUrl());
    command.add(Cluster.initialClusterFlag(List.of(member)));
    Processes.run(command);
  }

  private static Cluster newSingleMemberCluster(ServerKind kind, Path directory)
      throws IOException {
    return Cluster.builder(directory).server(kind).size(1).flags(FLAGS).build();
  }

  /// Runs a light write load that is not measured.
  private void settle(Candidate candidate) throws IOException, InterruptedException {
    LoadPlan plan =
        LoadPlan.closedLoop(List.of(endpoint(candidate)), 4, 8)
            .withDurations(Duration.ZERO, SETTLE_TIME)
            .withRate(PUTS_PER_SECOND);
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.none())) {
      var _ = generator.run(new PutWorkload(benchmarkKeys, VALUES));
    }
  }
}
