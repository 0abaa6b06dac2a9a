package io.kvorum.benchmarks.size;

import io.grpc.Context;
import io.kvorum.benchmarks.DiskUsage;
import io.kvorum.benchmarks.cluster.MaintenanceOps;
import io.kvorum.benchmarks.emulation.Volume;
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
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.benchmarks.size.SizeReport.Column;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.SnapshotRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Measures one member whose store is ten times its memory, on the machine's own disk and on two
/// cloud volumes.
record VolumeCase(double scale) implements SizeSuite.SizeCase {
  private static final double MILLION_KEYS = 10;

  /// Within the memory limit, etcd stops responding before it has loaded a million such keys.
  private static final double ETCD_MILLION_KEYS = 0.2;

  private static final ValueGenerator STORED_VALUES = ValueGenerator.random(1_000);
  private static final ValueGenerator PUT_VALUES = ValueGenerator.random(256);
  private static final int CONNECTIONS = 8;
  private static final int CLIENTS = 64;

  /// A new JVM's compiler takes half a core for about this long.
  private static final Duration WARM_UP_AFTER_START = Duration.ofSeconds(40);

  private static final Duration WARM_UP = Duration.ofSeconds(12);
  private static final Duration MEASUREMENT = Duration.ofSeconds(15);

  @Override
  public String name() {
    return "volume";
  }

  @Override
  public void run(Contender contender, SizeReport report) throws IOException, InterruptedException {
    if (!contender.isLimited) {
      return; // it would read nothing from the volume
    }
    double size = scale * (contender == Contender.KVORUM ? MILLION_KEYS : ETCD_MILLION_KEYS);
    String store = Contents.SMALL_KEYS.describe(size);
    try (Machine machine = new Machine(contender)) {
      ClusterMember member = machine.newCluster().member(0);
      try (Volume volume = new Volume(member.directory().resolve("disk"));
          member) {
        Run run = new Run(member, volume, BenchmarkKeys.of((int) (size * 1e6)));
        Column local = report.addColumn(contender, store + ", this disk");
        run.fill(local);
        run.measureRequests(local);

        run.moveTo(Optional.of(Volume.LARGE));
        run.measureRequests(report.addColumn(contender, store + ", 16,000 IOPS"));

        run.moveTo(Optional.of(Volume.STANDARD));
        Column standard = report.addColumn(contender, store + ", 3,000 IOPS");
        run.measureRequests(standard);
        if (contender == Contender.KVORUM) {
          run.measureBackgroundWork(machine.directory().resolve("archive"), standard);
        }
      }
    }
  }

  private static final class Run {
    private final ClusterMember member;
    private final Volume volume;
    private final BenchmarkKeys keys;
    private final Workload puts;
    private double putsPerSecond;

    Run(ClusterMember member, Volume volume, BenchmarkKeys keys) {
      this.member = member;
      this.volume = volume;
      this.keys = keys;
      this.puts = new PutWorkload(keys, PUT_VALUES);
    }

    void moveTo(Optional<Volume.Limits> limits) throws IOException, InterruptedException {
      member.stop();
      volume.mount(limits);
      member.start();
      RevisionPoller.awaitLinearizableRead(member);
    }

    void fill(Column column) throws IOException, InterruptedException {
      moveTo(Optional.empty());
      new BulkWriter("fill", member.endpoint(), STORED_VALUES).fill(keys);
      MaintenanceOps.compact(member);
      column.putMebibytes("data directory", DiskUsage.allocatedBytes(member.dataDirectory()));
    }

    /// The puts come first, because they make the store's files overlap.
    void measureRequests(Column column) throws IOException, InterruptedException {
      var _ = run(puts, plan(WARM_UP_AFTER_START));
      putsPerSecond = measure("puts", puts, column);
      var _ = measure("gets", new RangeWorkload(keys, AccessPattern.KEY, 1, false), column);
      var _ = measure("pages", new RangeWorkload(keys, AccessPattern.SPAN, 100, false), column);
      var _ = run(puts, plan(WARM_UP)); // so that there is a log to replay
      member.kill();
      long startNanos = System.nanoTime();
      member.start();
      RevisionPoller.awaitLinearizableRead(member);
      column.putSecondsSince("from kill -9 to the first read", startNanos);
    }

    private double measure(String name, Workload load, Column column)
        throws IOException, InterruptedException {
      var _ = run(load, plan(WARM_UP));
      long reads = volume.reads();
      double applySeconds = applySeconds();
      LoadResult result = run(load, plan(MEASUREMENT));
      long requests = result.total().operations();
      column.put(name + " per second", result.operationsPerSecond());
      putLatency(name, result, column);
      column.put(name + ": reads of the volume", (double) (volume.reads() - reads) / requests);
      if (load.equals(puts) && applySeconds > 0) {
        column.put(
            "puts: CPU time of `apply`, µs", 1e6 * (applySeconds() - applySeconds) / requests);
      }
      return result.operationsPerSecond();
    }

    private double applySeconds() throws IOException {
      return ProcessUsage.cpuSecondsByThread(member.pid()).getOrDefault("apply", 0.0);
    }

    /// Each job begins with its measurement, or at the restart before it, and need not finish.
    void measureBackgroundWork(Path archive, Column column)
        throws IOException, InterruptedException {
      warmUpAtHalfLoad();
      measureHalfLoad("nothing", column);
      var compaction = CompletableFuture.runAsync(() -> MaintenanceOps.compact(member));
      measureHalfLoad("a compaction", column);
      compaction.join();
      try (Context.CancellableContext backup = Context.current().withCancellation()) {
        var _ = CompletableFuture.runAsync(backup.wrap(this::discardBackup));
        measureHalfLoad("a backup", column);
      }
      restart("--scrub-interval=1s");
      measureHalfLoad("the scrub", column);
      restart("--archive=" + Files.createDirectories(archive));
      measureHalfLoad("a base", column);
    }

    private void discardBackup() {
      MaintenanceGrpc.newBlockingStub(member.channel())
          .snapshot(SnapshotRequest.getDefaultInstance())
          .forEachRemaining(_ -> {});
    }

    private void restart(String flag) throws IOException, InterruptedException {
      member.stop();
      member.restart(flag);
      warmUpAtHalfLoad();
    }

    private void warmUpAtHalfLoad() throws IOException, InterruptedException {
      var _ = run(puts, plan(WARM_UP_AFTER_START).withRate(putsPerSecond / 2));
    }

    private void measureHalfLoad(String job, Column column)
        throws IOException, InterruptedException {
      LoadResult result = run(puts, plan(MEASUREMENT).withRate(putsPerSecond / 2));
      putLatency("half of the puts, beside " + job, result, column);
    }

    private static void putLatency(String name, LoadResult result, Column column)
        throws IOException {
      column.put(name + ": p99, ms", result.percentileMillis(99));
      column.put(name + ": failed", (double) result.total().failed());
    }

    private LoadPlan plan(Duration duration) {
      return LoadPlan.closedLoop(List.of(member.endpoint()), CONNECTIONS, CLIENTS / CONNECTIONS)
          .withDurations(Duration.ZERO, duration);
    }

    private static LoadResult run(Workload load, LoadPlan plan)
        throws IOException, InterruptedException {
      try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.none())) {
        return generator.run(load);
      }
    }
  }
}
