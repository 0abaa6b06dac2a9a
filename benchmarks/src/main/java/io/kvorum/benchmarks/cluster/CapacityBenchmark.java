package io.kvorum.benchmarks.cluster;

import io.kvorum.benchmarks.DiskUsage;
import io.kvorum.benchmarks.RunInfo;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.benchmarks.load.ProgressBar;
import io.kvorum.benchmarks.load.RangeWorkload;
import io.kvorum.benchmarks.load.RangeWorkload.AccessPattern;
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.SnapshotResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Fills one member with pods, and measures the operations whose cost could grow with the size of
/// the store. Writes a table with one column per size to `results/capacity.md`.
public final class CapacityBenchmark {

  private static final ValueGenerator PODS = ValueGenerator.pods();
  private static final int PUTS_PER_TXN = 32;

  /// The number of old versions to compact. It is the same for every size of the store.
  private static final int UPDATES = 50_000;

  private static final int PAGE_SIZE = 500;
  private static final Duration READ_TIME = Duration.ofSeconds(4);
  private static final double MIB = 1 << 20;

  private final Map<String, List<String>> rows = new LinkedHashMap<>();

  private CapacityBenchmark() {}

  /// Runs the benchmark.
  ///
  /// @param arguments the sizes of the live values, in GB
  public static void main(String[] arguments) throws IOException, InterruptedException {
    List<String> sizes = arguments.length > 0 ? List.of(arguments) : List.of("1");
    List<String> lines = new ArrayList<>();
    lines.add("# `benchmarks/run capacity " + String.join(" ", sizes) + "`\n");
    lines.add(RunInfo.summary() + ". One member; pods of 8 KiB, written out of key order.\n");
    lines.add("| live values | " + String.join(" GB | ", sizes) + " GB |");
    lines.add("|---|" + "---|".repeat(sizes.size()));
    CapacityBenchmark benchmark = new CapacityBenchmark();
    for (String size : sizes) {
      benchmark.run((int) (Double.parseDouble(size) * 1e9 / ValueGenerator.POD_BYTES));
    }
    benchmark.rows.forEach(
        (label, cells) -> lines.add("| " + label + " | " + String.join(" | ", cells) + " |"));
    var _ = Files.write(RunInfo.root().resolve("benchmarks/results/capacity.md"), lines);
  }

  private void run(int pods) throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory("capacity");
    System.out.println("data directory: " + directory);
    BenchmarkKeys keys = BenchmarkKeys.of(pods);
    try (Cluster cluster =
        Cluster.builder(directory).size(1).flags("--quota-backend-bytes=" + (1L << 40)).start()) {
      ClusterMember member = cluster.member(0);
      load(member, keys);
      restart(member);
      read(member, keys);
      compact(member, keys);
      backUp(member);
      join(member, cluster.addLearner("n2"));
    }
    Directories.delete(directory); // retained for debugging after a failure
  }

  private void load(ClusterMember member, BenchmarkKeys keys)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    write(member, keys, keys.count());
    report("load, s", secondsSince(startNanos));
    ProcessUsage.awaitIdle(member.pid());
    report("load until idle, s", secondsSince(startNanos));
    report("load: peak RSS, MiB", ProcessUsage.of(member.pid()).peakBytes() / MIB);
    report("data directory, MiB", DiskUsage.allocatedBytes(member.dataDirectory()) / MIB);
  }

  private void restart(ClusterMember member) throws IOException, InterruptedException {
    member.stop();
    long startNanos = System.nanoTime();
    member.start();
    member.awaitHealthy();
    report("restart, s", secondsSince(startNanos));
    ProcessUsage.awaitIdle(member.pid());
    report("restart: RSS, MiB", ProcessUsage.of(member.pid()).residentBytes() / MIB);
  }

  private void read(ClusterMember member, BenchmarkKeys keys)
      throws IOException, InterruptedException {
    read("get", member, new RangeWorkload(keys, AccessPattern.KEY, 1, false));
    read(
        "page of 500 with count",
        member,
        new RangeWorkload(keys, AccessPattern.PAGE, PAGE_SIZE, false));
    report("reads: peak RSS, MiB", ProcessUsage.of(member.pid()).peakBytes() / MIB);
  }

  private void read(String label, ClusterMember member, RangeWorkload workload)
      throws IOException, InterruptedException {
    LoadPlan plan =
        LoadPlan.closedLoop(List.of(member.endpoint()), 1, 1).withDurations(READ_TIME, READ_TIME);
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.none())) {
      LoadResult result = generator.run(workload);
      if (result.total().failed() > 0) {
        throw new IOException(label + ": operations failed: " + result.total().failures());
      }
      report(label + ": p50, ms", result.percentileMillis(50));
      report(label + ": p99, ms", result.percentileMillis(99));
    }
  }

  private void compact(ClusterMember member, BenchmarkKeys keys)
      throws IOException, InterruptedException {
    write(member, keys, UPDATES);
    ProcessUsage.awaitIdle(member.pid());
    double cpuBefore = ProcessUsage.of(member.pid()).cpuSeconds();
    long startNanos = System.nanoTime();
    MaintenanceOps.compact(member);
    report("compaction after 50,000 updates, s", secondsSince(startNanos));
    ProcessUsage.awaitIdle(member.pid());
    report("compaction: CPU until idle, s", ProcessUsage.of(member.pid()).cpuSeconds() - cpuBefore);
    report(
        "compaction: data directory, MiB", DiskUsage.allocatedBytes(member.dataDirectory()) / MIB);
  }

  /// Discards the backup as it arrives, to simulate a client with a disk of its own.
  private void backUp(ClusterMember member) throws IOException {
    ProcessUsage.resetPeak(member.pid());
    long startNanos = System.nanoTime();
    Iterator<SnapshotResponse> chunks =
        MaintenanceGrpc.newBlockingStub(member.channel())
            .snapshot(SnapshotRequest.getDefaultInstance());
    long bytes = 0;
    while (chunks.hasNext()) {
      bytes += chunks.next().getBlob().size();
    }
    report("backup, s", secondsSince(startNanos));
    report("backup: size, MiB", bytes / MIB);
    report("backup: peak RSS, MiB", ProcessUsage.of(member.pid()).peakBytes() / MIB);
  }

  private void join(ClusterMember leader, ClusterMember joiner)
      throws IOException, InterruptedException {
    long revision = RevisionPoller.currentRevision(leader);
    long startNanos = System.nanoTime();
    joiner.start();
    RevisionPoller.await(joiner, revision, Duration.ofMinutes(20));
    report("new member, s", secondsSince(startNanos));
    Thread.sleep(Duration.ofSeconds(2)); // the peak can come after the first read
    report("new member: peak RSS, MiB", ProcessUsage.of(joiner.pid()).peakBytes() / MIB);
  }

  private static void write(ClusterMember member, BenchmarkKeys keys, int puts)
      throws IOException, InterruptedException {
    new BulkWriter("fill", member.endpoint(), PODS)
        .withScatteredOrder()
        .write(keys, puts, PUTS_PER_TXN);
  }

  private static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private void report(String label, double value) {
    String cell = String.format(Locale.ROOT, value < 100 ? "%.2f" : "%,.0f", value);
    System.out.println(label + ": " + cell);
    rows.computeIfAbsent(label, _ -> new ArrayList<>()).add(cell);
  }
}
