package io.kvorum.benchmarks.size;

import io.kvorum.benchmarks.DiskProbe;
import io.kvorum.benchmarks.DiskUsage;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.benchmarks.load.ProgressBar;
import io.kvorum.benchmarks.load.PutWorkload;
import io.kvorum.benchmarks.load.RangeWorkload;
import io.kvorum.benchmarks.load.RangeWorkload.AccessPattern;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.benchmarks.size.SizeReport.Column;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Grows the store of one member tenfold, twice. At each size, it kills the member in the middle of
/// its work, and then measures the restart and the basic requests.
record GrowthCase(String name, Contents contents, double scale) implements SizeSuite.SizeCase {
  private static final List<Integer> SIZES = List.of(1, 10, 100);

  /// etcd would need more than 20 GB of memory for the last size of small keys, and more than 100
  /// GB of disk for that of pods.
  private static final List<Integer> ETCD_SIZES = List.of(1, 10);

  /// New keys are written in order, which leaves no overlap between a store's files. Updates of
  /// keys all over the store create it.
  private static final int UPDATES = 100_000;

  private static final int UPDATES_PER_TXN = 25;
  private static final int PAGE_SIZE = 500;
  private static final Duration WARM_UP = Duration.ofSeconds(8);
  private static final Duration MEASUREMENT = Duration.ofSeconds(4);
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(5);

  @Override
  public void run(Contender contender, SizeReport report) throws IOException, InterruptedException {
    try (Machine machine = new Machine(contender)) {
      ClusterMember member = machine.newCluster().start().member(0);
      int stored = 0;
      for (int size : contender.kind == ServerKind.ETCD ? ETCD_SIZES : SIZES) {
        Column column = report.addColumn(contender, contents.describe(size * scale));
        BenchmarkKeys keys = BenchmarkKeys.of(contents.keys(size * scale));
        if (!grow(member, stored, keys, column)) {
          return;
        }
        stored = keys.count();
        restart(member, column);
        measureRequests(member, keys, column);
      }
    }
  }

  /// Returns false if the member died or stopped responding.
  private boolean grow(ClusterMember member, int stored, BenchmarkKeys keys, Column column)
      throws IOException, InterruptedException {
    BulkWriter writer = new BulkWriter("fill", member.endpoint(), contents.values);
    try {
      writer.fill(keys, stored);
      new BulkWriter("update", member.endpoint(), contents.values)
          .withScatteredOrder()
          .write(keys, UPDATES, UPDATES_PER_TXN);
    } catch (IOException e) {
      System.out.println(e);
      Thread.sleep(EXIT_TIMEOUT);
      String outcome = member.isRunning() ? "stopped responding" : "died";
      column.put(outcome + " at this many keys", (double) stored + writer.writtenPuts());
      return false;
    }
    column.putMebibytes("peak resident memory", ProcessUsage.of(member.pid()).peakBytes());
    column.putMebibytes("data directory", DiskUsage.allocatedBytes(member.dataDirectory()));
    return true;
  }

  private static void restart(ClusterMember member, Column column)
      throws IOException, InterruptedException {
    member.kill();
    long startNanos = System.nanoTime();
    member.start();
    RevisionPoller.awaitLinearizableRead(member);
    column.putSecondsSince("from kill -9 to the first read", startNanos);
    ProcessUsage.awaitIdle(member.pid());
  }

  private void measureRequests(ClusterMember member, BenchmarkKeys keys, Column column)
      throws IOException, InterruptedException {
    measure("get", member, new RangeWorkload(keys, AccessPattern.KEY, 1, false), column);
    measure("put", member, new PutWorkload(keys, contents.values), column);
    measure("page", member, new RangeWorkload(keys, AccessPattern.PAGE, PAGE_SIZE, false), column);
    ProcessUsage.awaitIdle(member.pid());
    column.put("the disk itself: read, ms", DiskProbe.readMillis(member.dataDirectory()));
    column.put("the disk itself: sync, ms", DiskProbe.syncMillis(member.directory()));
  }

  /// Sends one request at a time.
  private static void measure(String request, ClusterMember member, Workload load, Column column)
      throws IOException, InterruptedException {
    LoadPlan plan =
        LoadPlan.closedLoop(List.of(member.endpoint()), 1, 1).withDurations(WARM_UP, MEASUREMENT);
    long bytesBefore = ProcessUsage.deviceBytesRead(member.pid());
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.none())) {
      LoadResult result = generator.run(load);
      if (result.total().failed() > 0) {
        throw new IOException(request + " failed: " + result.total().failures());
      }
      long bytes = ProcessUsage.deviceBytesRead(member.pid()) - bytesBefore;
      long requests = result.timeline().stream().mapToLong(second -> second.operations()).sum();
      boolean hasResponse = result.total().operations() > 0;
      column.put(request + ": p50, ms", hasResponse ? result.percentileMillis(50) : Double.NaN);
      column.put(request + ": p99, ms", hasResponse ? result.percentileMillis(99) : Double.NaN);
      column.put(request + ": read from the disk, KiB", bytes / 1024.0 / requests);
    }
  }
}
