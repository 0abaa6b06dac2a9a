package io.kvorum.benchmarks.compare;

import io.grpc.netty.GrpcSslContexts;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.CompareAndPutWorkload;
import io.kvorum.benchmarks.load.ControlPlane.Shape;
import io.kvorum.benchmarks.load.FanOutWorkload;
import io.kvorum.benchmarks.load.GreedyClient;
import io.kvorum.benchmarks.load.GreedyWorkload;
import io.kvorum.benchmarks.load.KeepAliveWorkload;
import io.kvorum.benchmarks.load.PutWorkload;
import io.kvorum.benchmarks.load.RangeWorkload;
import io.kvorum.benchmarks.load.RangeWorkload.AccessPattern;
import io.kvorum.benchmarks.load.ReferenceLoad;
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.e2e.CertificateFiles;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A group of cases that share servers. Each stage starts fresh servers.
///
/// @param preload writes the keys that the first case expects
/// @param commandPrefix a command prefix for the servers, for example to pin them to specific
///   cores; can be empty
record Stage(String name, Preload preload, List<String> commandPrefix, List<BenchmarkCase> cases) {
  private static final ValueGenerator VALUES = ValueGenerator.random(256);
  private static final BenchmarkKeys SMALL_KEYSPACE = BenchmarkKeys.of(10_000);
  private static final BenchmarkKeys MILLION_KEYS = BenchmarkKeys.of(1_000_000);

  /// An open-loop load generator must keep to its schedule even if the servers could use all cores.
  private static final List<String> YIELD_TO_CLIENTS = List.of("nice", "-n", "10");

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
        List.of(),
        cases);
  }

  /// What three members go through on an ordinary day.
  static List<Stage> ordinaryDay() {
    Shape shape = Shape.small(1_000);
    return List.of(
        new Stage(
            "day",
            _ -> {},
            YIELD_TO_CLIENTS,
            List.of(
                new OrdinaryLoadCase(Shape.small(100)),
                new OrdinaryLoadCase(shape),
                new RollingRestartCase(shape))));
  }

  /// Three members at twice the rate that they sustain.
  static List<Stage> overload() {
    return List.of(new Stage("overload", _ -> {}, YIELD_TO_CLIENTS, List.of(new OverloadCase())));
  }

  /// The largest Kubernetes cluster that one member sustains.
  static List<Stage> nodeCount() {
    return List.of(new Stage("nodes", _ -> {}, YIELD_TO_CLIENTS, List.of(new NodeCountCase())));
  }

  /// The reference loads, each at a fixed rate and then at full speed.
  static List<Stage> referenceLoads() {
    return List.of(
        referenceLoad(ReferenceLoad.PODS, 0.6, costs(1.5, 0.6, 0.7, 0.6)),
        referenceLoad(ReferenceLoad.LARGE, 1, costs(1, 1, 1, 0.3)),
        referenceLoad(ReferenceLoad.BULK, 0.8, costs(1.5, 0.6, 1.5, 0.4)),
        referenceLoad(ReferenceLoad.SMALL, 0.9, costs(1.8, 0.5, 0.9, 1.5)),
        referenceLoad(ReferenceLoad.KUBERNETES, 1, costs(1, 1, 1, 1)));
  }

  private static Stage referenceLoad(ReferenceLoad load, double directoryLimit, Threshold[] costs) {
    int connections = ReferenceLoad.CONNECTIONS;
    Workload workload = load.workload(connections * load.inFlight());

    return new Stage(
        load.label(),
        load::preload,
        List.of(),
        List.of(
            new DirectorySizeCase(
                new LoadCase(load.label(), workload, connections, load.inFlight()),
                load.moderateRate(),
                directoryLimit),
            new WriteCostCase(
                new LoadCase(load.label(), workload, connections, load.inFlight(), costs))));
  }

  private static Threshold[] costs(double throughput, double cpu, double writes, double memory) {
    return new Threshold[] {
      new Threshold(BenchmarkMetric.THROUGHPUT, throughput, 3),
      new Threshold(BenchmarkMetric.CPU, cpu, 0.33),
      new Threshold(BenchmarkMetric.DEVICE_WRITES, writes),
      new Threshold(BenchmarkMetric.PEAK_RESIDENT, memory)
    };
  }

  /// Reads beside writes on a disk whose syncs take 20 ms. `strace` adds the delay, because Go
  /// makes its system calls directly, which bypasses the preloaded library of the end-to-end tests.
  static List<Stage> slowDisk() {
    ValueGenerator pods = ValueGenerator.pods();
    return List.of(
        new Stage(
            "slow disk",
            endpoint -> new BulkWriter("fill", endpoint, pods).fill(SMALL_KEYSPACE),
            List.of(
                "strace",
                "--daemonize",
                "--follow-forks",
                "--seccomp-bpf",
                "--output=/dev/null",
                // A thread stops at every system call until it has made a traced one, so this
                // includes
                // two that glibc and Go make when they start a thread.
                "--trace=fsync,fdatasync,set_robust_list,sigaltstack",
                "--inject=fsync,fdatasync:delay_exit=20ms"),
            List.of(
                new ReadsBesideWritesCase(
                    "20 ms syncs: linearizable gets beside puts of pods",
                    new RangeWorkload(SMALL_KEYSPACE, AccessPattern.KEY, 1, false),
                    new PutWorkload(SMALL_KEYSPACE, pods),
                    List.of(
                        new Threshold(BenchmarkMetric.READ_P50, 1),
                        new Threshold(BenchmarkMetric.READ_P99, 1),
                        new Threshold(BenchmarkMetric.WRITE_P50, 1))))));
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
                    "cold: put 4×16",
                    puts,
                    4,
                    16,
                    new Threshold(BenchmarkMetric.FIRST_10, 1, 1.5),
                    new Threshold(BenchmarkMetric.CPU, 1.2, 1)),
                new ColdStartCase(
                    "cold: Kubernetes mix 4×8",
                    ReferenceLoad.KUBERNETES.workload(4 * 8),
                    4,
                    8,
                    new Threshold(BenchmarkMetric.SECOND_3, 1, 1.5),
                    new Threshold(BenchmarkMetric.SECOND_20, 1, 2)))),
        new Stage(
            "cold, one core",
            _ -> {},
            List.of("taskset", "-c", "0"),
            List.of(
                new ColdStartCase(
                    "cold, one core: put 4×16",
                    puts,
                    4,
                    16,
                    new Threshold(BenchmarkMetric.FIRST_10, 0.7, 1),
                    new Threshold(BenchmarkMetric.FIRST_20, 0.7, 1)))));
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
    Threshold cpu = new Threshold(BenchmarkMetric.CPU, 0.6, 0.45);
    LoadCase put =
        new LoadCase(
            "put 16×16", puts, 16, 16, new Threshold(BenchmarkMetric.THROUGHPUT, 1.8, 3), cpu);
    LoadCase get =
        new LoadCase("get 16×4", gets, 16, 4, new Threshold(BenchmarkMetric.THROUGHPUT, 2, 4), cpu);
    return List.of(
        new Stage(
            "TLS",
            SMALL_KEYSPACE.count(),
            List.of(put, put.withTls(sslContext), get, get.withTls(sslContext))));
  }

  /// Cases that measure auth overhead by running the same workloads with and without it.
  static List<Stage> auth() {
    PutWorkload puts = new PutWorkload(SMALL_KEYSPACE, VALUES);
    Threshold addedCpu = new Threshold(BenchmarkMetric.ADDED_CPU, 1, 0.5);
    return List.of(
        new Stage(
            "users",
            SMALL_KEYSPACE.count(),
            List.of(
                new AuthOverheadCase(new LoadCase("put 16×16", puts, 16, 16, addedCpu)),
                new AuthOverheadCase(
                    new LoadCase(
                        "get 16×4",
                        new RangeWorkload(SMALL_KEYSPACE, AccessPattern.KEY, 1, false),
                        16,
                        4,
                        addedCpu)))));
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
                    new Threshold(BenchmarkMetric.THROUGHPUT, 1.8, 3),
                    new Threshold(BenchmarkMetric.CPU, 0.55, 0.4)),
                new LoadCase(
                    "put 16×16 of 8 KiB",
                    new PutWorkload(SMALL_KEYSPACE, ValueGenerator.random(8192)),
                    16,
                    16,
                    new Threshold(BenchmarkMetric.THROUGHPUT, 1, 1.8),
                    new Threshold(BenchmarkMetric.CPU, 1, 0.55)))),
        largeReads("2 KiB", ValueGenerator.random(2048)),
        largeReads("pods", ValueGenerator.pods()));
  }

  private static Stage largeReads(String label, ValueGenerator values) {
    Threshold target = new Threshold(BenchmarkMetric.THROUGHPUT, 1);
    return new Stage(
        "reads of " + label,
        endpoint -> new BulkWriter("fill", endpoint, values).fill(SMALL_KEYSPACE),
        List.of(),
        List.of(
            new LoadCase(
                "linearizable get 16×4 of " + label,
                new RangeWorkload(SMALL_KEYSPACE, AccessPattern.KEY, 1, false),
                16,
                4,
                target),
            new LoadCase(
                "range of 500 4×2 of " + label,
                new RangeWorkload(SMALL_KEYSPACE, AccessPattern.SPAN, 500, false),
                4,
                2,
                target)));
  }

  /// The standard cases for a cluster of the given size.
  static List<Stage> forClusterSize(int members) {
    return members == 1 ? List.of(writes(), reads(), watches(), millionKeys()) : List.of(cluster());
  }

  private static Stage writes() {
    PutWorkload puts = new PutWorkload(SMALL_KEYSPACE, VALUES);
    return new Stage(
        "writes",
        0,
        List.of(
            new LoadCase(
                "put 16×16",
                puts,
                16,
                16,
                new Threshold(BenchmarkMetric.THROUGHPUT, 1.8, 3),
                new Threshold(BenchmarkMetric.CPU, 0.55, 0.4)),
            new LoadCase("put 1×256", puts, 1, 256, new Threshold(BenchmarkMetric.P99, 0.6, 0.4)),
            new LoadCase("put 1×1", puts, 1, 1, new Threshold(BenchmarkMetric.P50, 1, 0.7)),
            new LoadCase(
                "compare-and-put txn 16×16",
                new CompareAndPutWorkload(SMALL_KEYSPACE, VALUES, 16 * 16),
                16,
                16,
                new Threshold(BenchmarkMetric.THROUGHPUT, 2.5, 4))));
  }

  private static Stage reads() {
    return new Stage(
        "reads",
        SMALL_KEYSPACE.count(),
        List.of(
            new LoadCase(
                "linearizable get 16×4",
                new RangeWorkload(SMALL_KEYSPACE, AccessPattern.KEY, 1, false),
                16,
                4,
                new Threshold(BenchmarkMetric.THROUGHPUT, 2.5, 4)),
            new LoadCase(
                "range of 500 with values 4×2",
                new RangeWorkload(SMALL_KEYSPACE, AccessPattern.SPAN, 500, false),
                4,
                2,
                new Threshold(BenchmarkMetric.THROUGHPUT, 2.3, 4)),
            new LoadCase(
                "range of 10,000 with values 2×1",
                new RangeWorkload(
                    SMALL_KEYSPACE, AccessPattern.SPAN, SMALL_KEYSPACE.count(), false),
                2,
                1,
                new Threshold(BenchmarkMetric.THROUGHPUT, 2, 3))));
  }

  private static Stage watches() {
    int watchers = 10_000;
    return new Stage(
        "watches and leases",
        0,
        List.of(
            new LoadCase(
                "one event to 10,000 watchers, one stream",
                new FanOutWorkload(SMALL_KEYSPACE, VALUES, watchers, 1),
                1,
                1,
                new Threshold(BenchmarkMetric.EVENTS, 4, 9)),
            new LoadCase(
                "lease keep-alives 4×16",
                new KeepAliveWorkload(Duration.ofMinutes(1)),
                4,
                16,
                new Threshold(BenchmarkMetric.THROUGHPUT, 2, 3)),
            new StreamMemoryCase(
                "10,000 watch streams, one connection",
                new FanOutWorkload(SMALL_KEYSPACE, VALUES, 1, 1),
                new FanOutWorkload(SMALL_KEYSPACE, VALUES, watchers, watchers),
                List.of(new Threshold(BenchmarkMetric.ADDED_MEMORY, 0.4, 0.25)))));
  }

  private static Stage millionKeys() {
    return new Stage(
        "a million keys",
        MILLION_KEYS.count(),
        List.of(
            new LoadCase(
                "page of 500 of 1 M keys with count 4×1",
                new RangeWorkload(MILLION_KEYS, AccessPattern.PAGE, 500, false),
                4,
                1,
                new Threshold(BenchmarkMetric.THROUGHPUT, 1.5, 3)),
            new RestartCase(
                "1 M keys: restart after a clean stop",
                List.of(),
                List.of(
                    new Threshold(BenchmarkMetric.SECONDS, 0.15, 0.1),
                    new Threshold(BenchmarkMetric.RESIDENT, 0.6, 0.4))),
            new RestartCase(
                "1 M keys: restart after kill -9 under load",
                List.of(new PutWorkload(MILLION_KEYS, VALUES)),
                List.of(new Threshold(BenchmarkMetric.SECONDS, 0.4, 0.25)))));
  }

  private static Stage cluster() {
    PutWorkload puts = new PutWorkload(SMALL_KEYSPACE, VALUES);
    return new Stage(
        "three members",
        SMALL_KEYSPACE.count(),
        List.of(
            new LoadCase(
                "3 members: put 16×16",
                puts,
                16,
                16,
                new Threshold(BenchmarkMetric.THROUGHPUT, 1.8, 3),
                new Threshold(BenchmarkMetric.CPU, 0.6, 0.45)),
            new LoadCase(
                "3 members: put 1×1", puts, 1, 1, new Threshold(BenchmarkMetric.P50, 1, 0.7)),
            new LoadCase(
                    "3 members: linearizable get 16×4 on a follower",
                    new RangeWorkload(SMALL_KEYSPACE, AccessPattern.KEY, 1, false),
                    16,
                    4,
                    new Threshold(BenchmarkMetric.THROUGHPUT, 2, 4))
                .onFollower()));
  }
}
