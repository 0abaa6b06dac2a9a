package io.kvorum.benchmarks.compare;

import static io.kvorum.benchmarks.compare.Deployment.ONE_MACHINE;
import static io.kvorum.benchmarks.compare.Deployment.REGIONS;
import static io.kvorum.benchmarks.compare.Deployment.ZONES;

import io.kvorum.benchmarks.emulation.PeerLink;
import io.kvorum.benchmarks.emulation.SlowDisks;
import io.kvorum.benchmarks.kubernetes.Shape;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.Dialer;
import io.kvorum.benchmarks.load.PutWorkload;
import io.kvorum.benchmarks.load.RangeWorkload;
import io.kvorum.benchmarks.load.RangeWorkload.AccessPattern;
import io.kvorum.benchmarks.load.ReferenceLoad;
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterBuilder;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A group of cases that share servers. Each stage starts fresh servers.
///
/// @param preload writes the keys that the first case expects
record Stage(String name, Preload preload, Launcher launcher, List<BenchmarkCase> cases) {
  private static final ValueGenerator VALUES = ValueGenerator.random(256);
  private static final BenchmarkKeys SMALL_KEYSPACE = BenchmarkKeys.of(10_000);
  private static final Launcher YIELD_TO_CLIENTS = yieldingToClients(Launcher.DIRECT);

  /// 200 requests per second.
  private static final Shape ORDINARY = Shape.small(1_000);

  /// Populates a server.
  @FunctionalInterface
  interface Preload {
    void writeTo(String endpoint) throws IOException, InterruptedException;
  }

  /// An open-loop load generator must keep to its schedule even if the servers could use all cores.
  private static Launcher yieldingToClients(Launcher launcher) {
    return launcher.through("nice", "-n", "10");
  }

  private static Cluster withSlowDisks(ClusterBuilder builder, List<String> server, Duration delay)
      throws IOException {
    Cluster cluster = builder.command(server).build();
    SlowDisks.attach(cluster, server, delay);
    return cluster;
  }

  /// What three members go through on an ordinary day, in three zones and in three regions. The
  /// warm-ups add up to the minutes in the titles.
  static List<Stage> deployed() throws IOException {
    PeerLink link = new PeerLink();
    BenchmarkCase start = new NewClusterCase("start", ORDINARY, _ -> ORDINARY.requestsPerSecond());
    BenchmarkCase ordinary = new OrdinaryLoadCase(ORDINARY);
    BenchmarkCase light = new OrdinaryLoadCase(Shape.small(100));
    Schedule warm = new Schedule(5, 3, 15);
    List<BenchmarkCase> cases =
        List.of(
            new DeployedCase(link, ZONES, "minute 1", new Schedule(15, 1, 60), start),
            new DeployedCase(link, ZONES, "minute 3", new Schedule(60, 3, 20), ordinary),
            new DeployedCase(link, ZONES, "minute 15", new Schedule(660, 3, 20), ordinary),
            new DeployedCase(link, REGIONS, "warm", warm, ordinary),
            new DeployedCase(link, ONE_MACHINE, "warm", warm, ordinary),
            new DeployedCase(link, ZONES, light.name(), warm, light));
    return List.of(new Stage("deployed", _ -> {}, deployedOn(link), cases));
  }

  private static Launcher deployedOn(PeerLink link) {
    return yieldingToClients(
        (builder, server) -> withSlowDisks(link.connect(builder), server, ZONES.syncDelay));
  }

  /// Three members in three zones, of which one has a disk that stalls.
  static List<Stage> stalls() throws IOException {
    PeerLink link = new PeerLink();
    BenchmarkCase ordinary = new OrdinaryLoadCase(ORDINARY);
    BenchmarkCase leader = new DiskStallCase(ORDINARY, Cluster::leader);
    BenchmarkCase follower = new DiskStallCase(ORDINARY, cluster -> cluster.followers().getFirst());
    Schedule stalls = new Schedule(0, 3, 10);
    List<BenchmarkCase> cases =
        List.of(
            new DeployedCase(link, ZONES, "no stall", new Schedule(60, 1, 10), ordinary),
            new DeployedCase(link, ZONES, "the leader's disk stalls", stalls, leader),
            new DeployedCase(link, ZONES, "a follower's disk stalls", stalls, follower));
    return List.of(new Stage("stalls", _ -> {}, deployedOn(link), cases));
  }

  /// Three members that restart one after another, under many small writes and under large ones.
  ///
  /// @param scale multiplies the loads
  static List<Stage> rollingRestarts(double scale) {
    Launcher launcher =
        YIELD_TO_CLIENTS
            .through("taskset", "-c", RollingRestartCase.OWN_CORE)
            .through("env", "KVORUM_WARM_UP_REFUSE_CLIENTS=true");
    return Stream.of(
            new RollingRestartCase(
                "%.0f requests per second".formatted(600 * scale), Shape.small(3_000).times(scale)),
            new RollingRestartCase(
                "%.1f MB/s".formatted(4 * scale), Shape.writingFourMegabytes(1_000).times(scale)))
        .map(it -> new Stage("restarts", _ -> {}, launcher, List.of(it)))
        .toList();
  }

  /// Three members that start under a heavy load.
  static List<Stage> busyStart() {
    BenchmarkCase start =
        new NewClusterCase(
            "new cluster at 80% of the rate that etcd sustains",
            OverloadCase.SHAPE, etcd -> 0.8 * OverloadCase.findSustainableRate(etcd));
    return List.of(new Stage("busy start", _ -> {}, YIELD_TO_CLIENTS, List.of(start)));
  }

  /// Three members at twice the rate that they sustain.
  static List<Stage> overload() {
    return List.of(new Stage("overload", _ -> {}, YIELD_TO_CLIENTS, List.of(new OverloadCase())));
  }

  /// The largest Kubernetes cluster that one member sustains.
  static List<Stage> nodeCount(Optional<Integer> nodes) {
    return List.of(
        new Stage("nodes", _ -> {}, YIELD_TO_CLIENTS, List.of(new NodeCountCase(nodes))));
  }

  /// The reference loads, each at a fixed rate and then at full speed.
  static List<Stage> referenceLoads() {
    return Stream.of(ReferenceLoad.values()).map(Stage::referenceLoad).toList();
  }

  private static Stage referenceLoad(ReferenceLoad load) {
    int connections = ReferenceLoad.CONNECTIONS;
    Workload workload = load.workload(connections * load.inFlight(), /* compacts= */ true);

    return new Stage(
        load.label(),
        endpoint -> load.preload(Dialer.PLAINTEXT, endpoint),
        Launcher.DIRECT,
        List.of(
            new DirectorySizeCase(
                new LoadCase(load.label(), workload, connections, load.inFlight()),
                load.moderateRate()),
            new WriteCostCase(
                new LoadCase(
                    load.label(),
                    workload,
                    connections,
                    load.inFlight(),
                    BenchmarkMetric.THROUGHPUT,
                    BenchmarkMetric.CPU,
                    BenchmarkMetric.DEVICE_WRITES,
                    BenchmarkMetric.PEAK_RESIDENT))));
  }

  /// Reads beside writes on a disk whose syncs take 20 ms.
  static List<Stage> slowDisk() {
    ValueGenerator pods = ValueGenerator.pods();
    return List.of(
        new Stage(
            "slow disk",
            endpoint -> new BulkWriter("fill", endpoint, pods).fill(SMALL_KEYSPACE),
            (builder, server) -> withSlowDisks(builder, server, Duration.ofMillis(20)),
            List.of(
                new ReadsBesideWritesCase(
                    "20 ms syncs: linearizable gets beside puts of pods",
                    new RangeWorkload(SMALL_KEYSPACE, AccessPattern.KEY, 1, false),
                    new PutWorkload(SMALL_KEYSPACE, pods),
                    List.of(
                        BenchmarkMetric.READ_P50,
                        BenchmarkMetric.READ_P99,
                        BenchmarkMetric.WRITE_P50)))));
  }

  /// Consistent reads through Kubernetes' API server, beside writes to other keys.
  static List<Stage> consistentReads() throws IOException {
    return List.of(
        new Stage("consistent reads", _ -> {}, Launcher.DIRECT, ConsistentReadCase.all()));
  }

  /// Three figures for a first impression, on a store of a million keys.
  static List<Stage> quick() {
    BenchmarkKeys keys = BenchmarkKeys.of(1_000_000);
    BenchmarkMetric speed = BenchmarkMetric.THROUGHPUT;
    return List.of(
        new Stage(
            "quick",
            endpoint -> new BulkWriter("fill", endpoint, VALUES).fill(keys),
            Launcher.DIRECT,
            List.of(
                new LoadCase("puts by 64 clients", new PutWorkload(keys, VALUES), 4, 16, speed),
                new LoadCase(
                    "linearizable gets by 64 clients",
                    new RangeWorkload(keys, AccessPattern.KEY, 1, false),
                    4,
                    16,
                    speed),
                new LoadCase(
                    "pages of 500 keys for 4 clients",
                    new RangeWorkload(keys, AccessPattern.PAGE, 500, false),
                    4,
                    1,
                    speed))));
  }
}
