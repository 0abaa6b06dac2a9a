package io.kvorum.benchmarks.cluster;

import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.Provenance;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.Keys;
import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.ProcessCost;
import io.kvorum.benchmarks.load.Progress;
import io.kvorum.benchmarks.load.PutLoad;
import io.kvorum.benchmarks.load.Values;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.EtcdBinaries;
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
public final class Backups {
  private static final int PUTS_PER_TXN = 100;
  private static final int PUTS_PER_SECOND = 2_000;
  private static final Duration SETTLING = Duration.ofSeconds(10);
  private static final Values VALUES = new Values(256);
  private static final List<String> FLAGS = List.of("--quota-backend-bytes=8589934592");

  private static final List<String> FIGURES =
      List.of("save, s", "extra memory, MiB", "restore, s", "time to first read, s");

  private final Keys keys;
  private final History history;
  private final List<Side> sides = new ArrayList<>();
  private final List<String> lines = new ArrayList<>();

  /// The state of the stores' revision history.
  private enum History {
    KEPT,
    /// Compacted before each round. Kvorum then has to sort its keys by revision.
    COMPACTED
  }

  /// A system under test.
  ///
  /// @param restore the restore command, without arguments
  /// @param measured the results of each round, in the order of [#FIGURES]
  private record Side(
      ServerKind kind,
      List<String> restore,
      Path directory,
      Cluster cluster,
      List<List<Double>> measured) {
    /// The backup file. It is on tmpfs, to simulate a client with a separate disk.
    Path backup() {
      return Path.of("/dev/shm", "kvorum-backup-" + ProcessHandle.current().pid() + kind);
    }
  }

  private Backups(int keys, History history, Path directory) throws IOException {
    this.history = history;
    this.keys = Keys.of(keys);
    add(ServerKind.KVORUM, ServerKind.restore(), directory);
    add(ServerKind.ETCD, List.of(program("etcdutl"), "snapshot", "restore"), directory);
  }

  /// Runs the benchmark, and appends its table to the results file.
  ///
  /// @param arguments the number of keys in thousands, the number of rounds, and `kept` or
  ///   `compacted` for the history
  public static void main(String[] arguments) throws IOException, InterruptedException {
    int thousands = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 1000;
    int rounds = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 3;
    History history =
        arguments.length > 2
            ? History.valueOf(arguments[2].toUpperCase(Locale.ROOT))
            : History.KEPT;
    Path directory = Files.createTempDirectory("backups");
    System.out.println("data directory: " + directory);
    new Backups(1000 * thousands, history, directory).run(rounds);
    Directories.delete(directory); // retained for debugging after a failure
    System.exit(0);
  }

  private static String program(String name) throws IOException {
    return EtcdBinaries.find(name)
        .orElseThrow(() -> new IOException(EtcdBinaries.SKIP_REASON))
        .toString();
  }

  private void add(ServerKind kind, List<String> restore, Path directory) throws IOException {
    Path own = directory.resolve(kind.name());
    sides.add(
        new Side(kind, restore, own, singleMember(kind, own.resolve("saved")), new ArrayList<>()));
  }

  private void run(int rounds) throws IOException, InterruptedException {
    say("");
    say(
        "## `benchmarks/run backups %d %d %s`"
            .formatted(keys.count() / 1000, rounds, history.name().toLowerCase(Locale.ROOT)));
    say("");
    say(Provenance.line() + ". Keys of 40 B with values of 256 B, written out of key order.");
    say("");
    say("| round | server | " + String.join(" | ", FIGURES) + " |");
    say("|---|---|" + "---|".repeat(FIGURES.size()));
    try {
      for (Side side : sides) {
        side.cluster().start();
        new BulkWriter(side.kind().name(), endpoint(side), VALUES)
            .scattering()
            .write(keys, keys.count(), PUTS_PER_TXN);
        settle(side); // warm up the new process
      }
      for (int round = 1; round <= rounds; round++) {
        for (Side side : sides) {
          List<Double> figures = measure(side);
          side.measured().add(figures);
          say(row(Integer.toString(round), side, figures.stream()));
        }
      }
    } finally {
      for (Side side : sides) {
        side.cluster().close();
        Files.deleteIfExists(side.backup());
      }
    }
    for (Side side : sides) {
      say(row("median", side, IntStream.range(0, FIGURES.size()).mapToObj(i -> median(side, i))));
    }
    var _ =
        Files.write(
            Provenance.root().resolve("benchmarks/results/backups.md"),
            lines,
            StandardCharsets.UTF_8,
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND);
  }

  private void say(String line) {
    System.out.println(line);
    lines.add(line);
  }

  private static double median(Side side, int figure) {
    return Median.of(side.measured().stream().map(round -> round.get(figure)).toList());
  }

  private static String row(String round, Side side, Stream<Double> figures) {
    List<String> cells = figures.map(figure -> String.format(Locale.ROOT, "%.1f", figure)).toList();
    return "| %s | %s | %s |".formatted(round, side.kind(), String.join(" | ", cells));
  }

  private static String endpoint(Side side) {
    return side.cluster().member(0).endpoint();
  }

  private List<Double> measure(Side side) throws IOException, InterruptedException {
    if (history == History.COMPACTED) {
      Chores.compact(side.cluster().member(0));
      settle(side); // lets the store delete its files
    }
    long pid = side.cluster().member(0).pid();
    ProcessCost.resetPeak(pid);
    long before = ProcessCost.of(pid).residentBytes();
    double save = seconds(() -> save(side));
    double memory = (ProcessCost.of(pid).peakBytes() - before) / (double) (1 << 20);
    try (Cluster restored = singleMember(side.kind(), side.directory().resolve("restored"))) {
      double restore = seconds(() -> restore(side, restored.member(0)));
      double start = seconds(restored::start);
      restored.member(0).wipe();
      return List.of(save, memory, restore, start);
    }
  }

  /// A task to time.
  @FunctionalInterface
  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  private static double seconds(Work work) throws IOException, InterruptedException {
    long begun = System.nanoTime();
    work.run();
    return (System.nanoTime() - begun) / 1e9;
  }

  private static void save(Side side) throws IOException, InterruptedException {
    List<String> command =
        List.of(
            program("etcdctl"),
            "--endpoints=" + endpoint(side),
            "snapshot",
            "save",
            side.backup().toString());
    Processes.run(command);
  }

  private static void restore(Side side, ClusterMember member) throws IOException {
    List<String> command = new ArrayList<>(side.restore());
    command.add(side.backup().toString());
    command.add("--name=" + member.name());
    command.add("--data-dir=" + member.dataDirectory());
    command.add("--initial-advertise-peer-urls=" + member.peerUrl());
    command.add(Cluster.initialClusterFlag(List.of(member)));
    Processes.run(command);
  }

  private static Cluster singleMember(ServerKind kind, Path directory) throws IOException {
    return Cluster.builder(directory).server(kind).size(1).flags(FLAGS).build();
  }

  /// Runs a light write load that is not measured.
  private void settle(Side side) throws IOException, InterruptedException {
    LoadPlan plan =
        LoadPlan.closed(List.of(endpoint(side)), 4, 8)
            .lasting(Duration.ZERO, SETTLING)
            .at(PUTS_PER_SECOND);
    try (LoadGenerator generator = new LoadGenerator(plan, Progress.none())) {
      var _ = generator.run(new PutLoad(keys, VALUES));
    }
  }
}
