package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.cluster.Chores;
import io.kvorum.benchmarks.load.Access;
import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.LoadResult.Second;
import io.kvorum.benchmarks.load.Progress;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// Runs a workload against a running cluster and measures throughput, latency and the CPU time of
/// all members.
///
/// @param target the members that receive the requests
record LoadCase(
    String name,
    Workload load,
    int connections,
    int inFlight,
    Target target,
    Access access,
    List<Bar> bars)
    implements Case {
  private static final Duration SETTLING = Duration.ofSeconds(1);

  /// The members that receive the requests.
  enum Target {
    ALL_MEMBERS,
    FOLLOWER
  }

  LoadCase(String name, Workload load, int connections, int inFlight, Bar... bars) {
    this(name, load, connections, inFlight, Target.ALL_MEMBERS, Access.PLAIN, List.of(bars));
  }

  LoadCase onFollower() {
    return new LoadCase(name, load, connections, inFlight, Target.FOLLOWER, access, bars);
  }

  /// Returns this case over TLS.
  LoadCase encrypted(SslContext with) {
    return new LoadCase(
        name + " over TLS", load, connections, inFlight, target, Access.encrypted(with), bars);
  }

  /// Returns this case with authenticated calls.
  LoadCase as(String token) {
    return new LoadCase(name, load, connections, inFlight, target, Access.ofUser(token), bars);
  }

  @Override
  public List<Second> warm(Cluster cluster, Duration time)
      throws IOException, InterruptedException {
    return run(cluster, Duration.ZERO, time).timeline();
  }

  @Override
  public Map<Figure, Double> measure(Cluster cluster, Duration time)
      throws IOException, InterruptedException {
    if (access.token().isEmpty()) { // compaction requires root
      Chores.compact(cluster.leader());
    }
    LoadResult result = run(cluster, SETTLING, time);
    Map<Figure, Double> figures = new EnumMap<>(Figure.class);
    figures.put(Figure.THROUGHPUT, result.operationsPerSecond());
    figures.put(Figure.EVENTS, result.unitsPerSecond());
    figures.put(Figure.CPU, result.serverMicrosPerOperation());
    figures.put(Figure.P50, result.millisAt(50));
    figures.put(Figure.P99, result.millisAt(99));
    figures.put(Figure.LOADER_CPU, result.loaderMicrosPerOperation());
    return figures;
  }

  private LoadResult run(Cluster cluster, Duration settling, Duration time)
      throws IOException, InterruptedException {
    List<Long> servers = new ArrayList<>();
    for (ClusterMember member : cluster.members()) {
      servers.add(member.pid());
    }
    LoadPlan plan =
        LoadPlan.closed(endpoints(cluster), connections, inFlight)
            .with(access)
            .lasting(settling, time)
            .measuring(servers);
    try (LoadGenerator generator = new LoadGenerator(plan, Progress.none())) {
      LoadResult result = generator.run(load);
      if (result.total().failed() > 0) {
        throw new IOException(name + ": operations failed: " + result.total().failures());
      }
      return result;
    }
  }

  private List<String> endpoints(Cluster cluster) throws IOException {
    if (access.encryption().isPresent()) {
      return cluster.members().stream().map(member -> "127.0.0.1:" + member.tlsPort()).toList();
    }
    if (target == Target.ALL_MEMBERS) {
      return cluster.endpoints();
    }
    return cluster.followers().stream().limit(1).map(ClusterMember::endpoint).toList();
  }
}
