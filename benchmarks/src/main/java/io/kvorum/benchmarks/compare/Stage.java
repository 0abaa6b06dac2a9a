package io.kvorum.benchmarks.compare;

import static io.kvorum.benchmarks.compare.Deployment.ONE_MACHINE;
import static io.kvorum.benchmarks.compare.Deployment.REGIONS;
import static io.kvorum.benchmarks.compare.Deployment.ZONES;

import io.grpc.netty.GrpcSslContexts;
import io.kvorum.benchmarks.emulation.PeerLink;
import io.kvorum.benchmarks.emulation.SlowDisks;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.ControlPlane.Shape;
import io.kvorum.benchmarks.load.GreedyClient;
import io.kvorum.benchmarks.load.GreedyWorkload;
import io.kvorum.benchmarks.load.PutWorkload;
import io.kvorum.benchmarks.load.RangeWorkload;
import io.kvorum.benchmarks.load.RangeWorkload.AccessPattern;
import io.kvorum.benchmarks.load.ReferenceLoad;
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterBuilder;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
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

  private Stage(String name, int preloadedKeys, List<BenchmarkCase> cases) {
    this(
        name,
        endpoint -> {
          if (preloadedKeys > 0) {
            new BulkWriter("fill", endpoint, VALUES).fill(BenchmarkKeys.of(preloadedKeys));
          }
        },
        Launcher.DIRECT,
        cases);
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
    Launcher launcher =
        (builder, server) -> withSlowDisks(link.connect(builder), server, ZONES.syncDelay);
    BenchmarkCase start = new NewClusterCase("start", ORDINARY, _ -> ORDINARY.requestsPerSecond());
    BenchmarkCase ordinary = new OrdinaryLoadCase(ORDINARY);
    BenchmarkCase light = new OrdinaryLoadCase(Shape.small(100));
    BenchmarkCase leaderStall = new DiskStallCase(ORDINARY, Cluster::leader);
    BenchmarkCase followerStall =
        new DiskStallCase(ORDINARY, cluster -> cluster.followers().getFirst());
    Schedule warm = new Schedule(5, 3, 15);
    Schedule stalls = new Schedule(0, 3, 10);
    List<BenchmarkCase> cases =
        List.of(
            new DeployedCase(link, ZONES, "minute 1", new Schedule(15, 1, 60), start),
            new DeployedCase(link, ZONES, "minute 3", new Schedule(60, 3, 20), ordinary),
            new DeployedCase(link, ZONES, "minute 15", new Schedule(660, 3, 20), ordinary),
            new DeployedCase(link, REGIONS, "warm", warm, ordinary),
            new DeployedCase(link, ONE_MACHINE, "warm", warm, ordinary),
            new DeployedCase(link, ZONES, light.name(), warm, light),
            new DeployedCase(link, ZONES, "the leader's disk stalls", stalls, leaderStall),
            new DeployedCase(link, ZONES, "a follower's disk stalls", stalls, followerStall));
    return List.of(new Stage("deployed", _ -> {}, yieldingToClients(launcher), cases));
  }

  /// Three members that restart one after another at an ordinary load.
  static List<Stage> rollingRestarts() {
    return List.of(
        new Stage(
            "restarts", _ -> {}, YIELD_TO_CLIENTS, List.of(new RollingRestartCase(ORDINARY))));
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
    Workload workload = load.workload(connections * load.inFlight());

    return new Stage(
        load.label(),
        load::preload,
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

  /// Cold-start cases, on all cores and on one.
  static List<Stage> coldStart() {
    PutWorkload puts = new PutWorkload(SMALL_KEYSPACE, VALUES);
    return List.of(
        new Stage(
            "cold",
            0,
            List.of(
                new ColdStartCase(
                    "cold: put 4×16", puts, 4, 16, BenchmarkMetric.FIRST_10, BenchmarkMetric.CPU),
                new ColdStartCase(
                    "cold: Kubernetes mix 4×8",
                    ReferenceLoad.KUBERNETES.workload(4 * 8),
                    4,
                    8,
                    BenchmarkMetric.SECOND_3,
                    BenchmarkMetric.SECOND_20))),
        new Stage(
            "cold, one core",
            _ -> {},
            Launcher.DIRECT.through("taskset", "-c", "0"),
            List.of(
                new ColdStartCase(
                    "cold, one core: put 4×16",
                    puts,
                    4,
                    16,
                    BenchmarkMetric.FIRST_10,
                    BenchmarkMetric.FIRST_20))));
  }

  /// Cases that measure TLS overhead by running the same workloads with and without it.
  static List<Stage> tls(CertificateFiles certificates) throws IOException {
    SslContext sslContext =
        GrpcSslContexts.forClient()
            .trustManager(certificates.trustedCas().toFile())
            .keyManager(certificates.certificate().toFile(), certificates.key().toFile())
            .build();
    PutWorkload puts = new PutWorkload(SMALL_KEYSPACE, VALUES);
    RangeWorkload gets = new RangeWorkload(SMALL_KEYSPACE, AccessPattern.KEY, 1, false);
    LoadCase put =
        new LoadCase("put 16×16", puts, 16, 16, BenchmarkMetric.THROUGHPUT, BenchmarkMetric.CPU);
    LoadCase get =
        new LoadCase("get 16×4", gets, 16, 4, BenchmarkMetric.THROUGHPUT, BenchmarkMetric.CPU);
    return List.of(
        new Stage(
            "TLS",
            SMALL_KEYSPACE.count(),
            List.of(put, put.withTls(sslContext), get, get.withTls(sslContext))));
  }

  /// Cases that measure how well a server isolates a well-behaved client from a greedy one.
  static List<Stage> noisyNeighbors() throws IOException {
    GreedyClient greedy = new GreedyClient();
    List<BenchmarkCase> cases = new ArrayList<>();
    cases.add(new NoisyNeighborCase(greedy, Optional.empty()));
    for (GreedyWorkload load : GreedyWorkload.values()) {
      cases.add(new NoisyNeighborCase(greedy, Optional.of(load)));
    }
    return List.of(new Stage("neighbors", GreedyWorkload.KEYS.count(), cases));
  }

  /// Cases that measure the effect of value size on puts and reads.
  static List<Stage> valueSizes() {
    return List.of(
        new Stage(
            "value sizes",
            0,
            List.of(
                new LoadCase(
                    "put 16×16 of 256 B",
                    new PutWorkload(SMALL_KEYSPACE, VALUES),
                    16,
                    16,
                    BenchmarkMetric.THROUGHPUT,
                    BenchmarkMetric.CPU),
                new LoadCase(
                    "put 16×16 of 8 KiB",
                    new PutWorkload(SMALL_KEYSPACE, ValueGenerator.random(8192)),
                    16,
                    16,
                    BenchmarkMetric.THROUGHPUT,
                    BenchmarkMetric.CPU))),
        podReads(BenchmarkKeys.of(2_000)),
        podReads(BenchmarkKeys.of(200_000)));
  }

  private static Stage podReads(BenchmarkKeys keys) {
    String label = keys.count() + " pods";
    return new Stage(
        "reads of " + label,
        endpoint -> new BulkWriter("fill", endpoint, ValueGenerator.pods()).fill(keys),
        Launcher.DIRECT,
        List.of(
            new LoadCase(
                "linearizable get 16×4 of " + label,
                new RangeWorkload(keys, AccessPattern.KEY, 1, false),
                16,
                4,
                BenchmarkMetric.THROUGHPUT),
            new LoadCase(
                "range of 500 4×2 of " + label,
                new RangeWorkload(keys, AccessPattern.SPAN, 500, false),
                4,
                2,
                BenchmarkMetric.THROUGHPUT)));
  }
}
