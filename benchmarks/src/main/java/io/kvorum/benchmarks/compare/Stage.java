package io.kvorum.benchmarks.compare;

import io.grpc.netty.GrpcSslContexts;
import io.kvorum.benchmarks.load.CompareAndPutLoad;
import io.kvorum.benchmarks.load.FanOutLoad;
import io.kvorum.benchmarks.load.GreedyClient;
import io.kvorum.benchmarks.load.GreedyLoad;
import io.kvorum.benchmarks.load.KeepAliveLoad;
import io.kvorum.benchmarks.load.Keys;
import io.kvorum.benchmarks.load.KubernetesLoad;
import io.kvorum.benchmarks.load.PutLoad;
import io.kvorum.benchmarks.load.RangeLoad;
import io.kvorum.benchmarks.load.RangeLoad.Shape;
import io.kvorum.benchmarks.load.Values;
import io.kvorum.e2e.CertificateFiles;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A group of cases that share servers. Each stage starts fresh servers.
///
/// @param filled the number of keys written before the first case
/// @param wrapper a command prefix for the servers, for example to restrict their cores; can be
///   empty
record Stage(String name, int filled, List<String> wrapper, List<Case> cases) {
  private static final Values VALUES = new Values(256);
  private static final Keys FEW = Keys.of(10_000);
  private static final Keys MILLION = Keys.of(1_000_000);

  private Stage(String name, int filled, List<Case> cases) {
    this(name, filled, List.of(), cases);
  }

  /// Cold-start cases, on all cores and on one.
  static List<Stage> cold() {
    PutLoad puts = new PutLoad(FEW, VALUES);
    return List.of(
        new Stage(
            "cold",
            0,
            List.of(
                new ColdCase(
                    "cold: put 4×16",
                    puts,
                    4,
                    16,
                    new Bar(Figure.FIRST_10, 1, 1.5),
                    new Bar(Figure.CPU, 1.2, 1)),
                new ColdCase(
                    "cold: Kubernetes-like mix 4×8",
                    new KubernetesLoad(VALUES, 1000, 500),
                    4,
                    8,
                    new Bar(Figure.SECOND_3, 1, 1.5),
                    new Bar(Figure.SECOND_20, 1, 2)))),
        new Stage(
            "cold, one core",
            0,
            List.of("taskset", "-c", "0"),
            List.of(
                new ColdCase(
                    "cold, one core: put 4×16",
                    puts,
                    4,
                    16,
                    new Bar(Figure.FIRST_10, 0.7, 1),
                    new Bar(Figure.FIRST_20, 0.7, 1)))));
  }

  /// Cases that measure TLS overhead by running the same workloads with and without it.
  static List<Stage> tls(CertificateFiles certificates) throws IOException {
    SslContext encryption =
        GrpcSslContexts.forClient()
            .trustManager(certificates.trustedCas().toFile())
            .keyManager(certificates.certificate().toFile(), certificates.key().toFile())
            .build();
    PutLoad puts = new PutLoad(FEW, VALUES);
    RangeLoad gets = new RangeLoad(FEW, Shape.KEY, 1, false);
    Bar cpu = new Bar(Figure.CPU, 0.6, 0.45);
    LoadCase put = new LoadCase("put 16×16", puts, 16, 16, new Bar(Figure.THROUGHPUT, 1.8, 3), cpu);
    LoadCase get = new LoadCase("get 16×4", gets, 16, 4, new Bar(Figure.THROUGHPUT, 2, 4), cpu);
    return List.of(
        new Stage(
            "TLS",
            FEW.count(),
            List.of(put, put.encrypted(encryption), get, get.encrypted(encryption))));
  }

  /// Cases that measure auth overhead by running the same workloads with and without it.
  static List<Stage> users() {
    PutLoad puts = new PutLoad(FEW, VALUES);
    Bar added = new Bar(Figure.ADDED_CPU, 1, 0.5);
    return List.of(
        new Stage(
            "users",
            FEW.count(),
            List.of(
                new UsersCase(new LoadCase("put 16×16", puts, 16, 16, added)),
                new UsersCase(
                    new LoadCase(
                        "get 16×4", new RangeLoad(FEW, Shape.KEY, 1, false), 16, 4, added)))));
  }

  /// Cases that measure how well a server isolates a well-behaved client from a greedy one.
  static List<Stage> neighbors() throws IOException {
    GreedyClient greedy = new GreedyClient();
    List<Case> cases = new ArrayList<>();
    cases.add(new NeighborCase(greedy, Optional.empty()));
    for (GreedyLoad load : GreedyLoad.values()) {
      cases.add(new NeighborCase(greedy, Optional.of(load)));
    }
    return List.of(new Stage("neighbors", GreedyLoad.KEYS.count(), cases));
  }

  /// Cases that measure the effect of value size on puts.
  static List<Stage> valueSizes() {
    return List.of(
        new Stage(
            "value sizes",
            0,
            List.of(
                new LoadCase(
                    "put 16×16 of 256 B",
                    new PutLoad(FEW, VALUES),
                    16,
                    16,
                    new Bar(Figure.THROUGHPUT, 1.8, 3),
                    new Bar(Figure.CPU, 0.55, 0.4)),
                new LoadCase(
                    "put 16×16 of 8 KiB",
                    new PutLoad(FEW, new Values(8192)),
                    16,
                    16,
                    new Bar(Figure.THROUGHPUT, 1, 1.8),
                    new Bar(Figure.CPU, 1, 0.55)))));
  }

  /// The standard cases for a cluster of the given size.
  static List<Stage> of(int members) {
    return members == 1
        ? List.of(writes(), reads(), watches(), kubernetes(), million())
        : List.of(cluster());
  }

  Values values() {
    return VALUES;
  }

  private static Stage writes() {
    PutLoad puts = new PutLoad(FEW, VALUES);
    return new Stage(
        "writes",
        0,
        List.of(
            new LoadCase(
                "put 16×16",
                puts,
                16,
                16,
                new Bar(Figure.THROUGHPUT, 1.8, 3),
                new Bar(Figure.CPU, 0.55, 0.4)),
            new LoadCase("put 1×256", puts, 1, 256, new Bar(Figure.P99, 0.6, 0.4)),
            new LoadCase("put 1×1", puts, 1, 1, new Bar(Figure.P50, 1, 0.7)),
            new LoadCase(
                "compare-and-put txn 16×16",
                new CompareAndPutLoad(FEW, VALUES),
                16,
                16,
                new Bar(Figure.THROUGHPUT, 2.5, 4))));
  }

  private static Stage reads() {
    return new Stage(
        "reads",
        FEW.count(),
        List.of(
            new LoadCase(
                "linearizable get 16×4",
                new RangeLoad(FEW, Shape.KEY, 1, false),
                16,
                4,
                new Bar(Figure.THROUGHPUT, 2.5, 4)),
            new LoadCase(
                "range of 500 with values 4×2",
                new RangeLoad(FEW, Shape.SPAN, 500, false),
                4,
                2,
                new Bar(Figure.THROUGHPUT, 2.3, 4)),
            new LoadCase(
                "range of 10,000 with values 2×1",
                new RangeLoad(FEW, Shape.SPAN, FEW.count(), false),
                2,
                1,
                new Bar(Figure.THROUGHPUT, 2, 3))));
  }

  private static Stage watches() {
    int watchers = 10_000;
    return new Stage(
        "watches and leases",
        0,
        List.of(
            new LoadCase(
                "one event to 10,000 watchers, one stream",
                new FanOutLoad(FEW, VALUES, watchers, 1),
                1,
                1,
                new Bar(Figure.EVENTS, 4, 9)),
            new LoadCase(
                "lease keep-alives 4×16",
                new KeepAliveLoad(Duration.ofMinutes(1)),
                4,
                16,
                new Bar(Figure.THROUGHPUT, 2, 3)),
            new StreamMemoryCase(
                "10,000 watch streams, one connection",
                new FanOutLoad(FEW, VALUES, 1, 1),
                new FanOutLoad(FEW, VALUES, watchers, watchers),
                List.of(new Bar(Figure.ADDED_MEMORY, 0.4, 0.25)))));
  }

  private static Stage kubernetes() {
    return new Stage(
        "kubernetes",
        0,
        List.of(
            new LoadCase(
                "Kubernetes-like mix 4×8",
                new KubernetesLoad(VALUES, 1000, 500),
                4,
                8,
                new Bar(Figure.THROUGHPUT, 1.8, 3))));
  }

  private static Stage million() {
    return new Stage(
        "a million keys",
        MILLION.count(),
        List.of(
            new LoadCase(
                "page of 500 of 1 M keys with count 4×1",
                new RangeLoad(MILLION, Shape.PAGE, 500, false),
                4,
                1,
                new Bar(Figure.THROUGHPUT, 1.5, 3)),
            new RestartCase(
                "1 M keys: restart after a clean stop",
                List.of(),
                List.of(new Bar(Figure.SECONDS, 0.15, 0.1), new Bar(Figure.RESIDENT, 0.6, 0.4))),
            new RestartCase(
                "1 M keys: restart after kill -9 under load",
                List.of(new PutLoad(MILLION, VALUES)),
                List.of(new Bar(Figure.SECONDS, 0.4, 0.25)))));
  }

  private static Stage cluster() {
    PutLoad puts = new PutLoad(FEW, VALUES);
    return new Stage(
        "three members",
        FEW.count(),
        List.of(
            new LoadCase(
                "3 members: put 16×16",
                puts,
                16,
                16,
                new Bar(Figure.THROUGHPUT, 1.8, 3),
                new Bar(Figure.CPU, 0.6, 0.45)),
            new LoadCase("3 members: put 1×1", puts, 1, 1, new Bar(Figure.P50, 1, 0.7)),
            new LoadCase(
                    "3 members: linearizable get 16×4 on a follower",
                    new RangeLoad(FEW, Shape.KEY, 1, false),
                    16,
                    4,
                    new Bar(Figure.THROUGHPUT, 2, 4))
                .onFollower()));
  }
}
