package io.kvorum.benchmarks.compare;

import static java.util.Objects.requireNonNull;

import io.kvorum.benchmarks.kubernetes.ApiServer;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.benchmarks.load.PutWorkload;
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/// One client reads from a real [ApiServer], beside writes that concern none of its resources. The
/// writes go straight to the store, so the API server's CPU time is that of the reads and of the
/// progress notifications.
///
/// The client uses JSON over TLS, and names no resource version. Kubernetes 1.34 sends every get to
/// the store. From 1.38 on, gets wait for the cache as lists do.
final class ConsistentReadCase implements BenchmarkCase {
  private static final String CONFIG_MAPS = "/api/v1/namespaces/default/configmaps";
  private static final int CONFIG_MAP_COUNT = 10;
  private static final int WRITES_PER_SECOND = 500;

  /// The writes start this long before the reads, and end this long after them.
  private static final Duration MARGIN = Duration.ofSeconds(1);

  private static final LoadCase WRITES =
      new LoadCase(
          "writes", new PutWorkload(BenchmarkKeys.of(10_000), ValueGenerator.random(256)), 1, 64);

  private final String name;
  private final Paths paths;
  private final Duration interval;
  private final Map<Cluster, ApiServer> apiServers;

  /// Chooses what to read, in turn.
  @FunctionalInterface
  private interface Paths {
    List<String> of(ApiServer server) throws IOException;
  }

  /// @param interval the time between the starts of two reads, or zero to read back to back
  /// @param apiServers shared by the cases, because an API server takes long to start
  private ConsistentReadCase(
      String name, Paths paths, Duration interval, Map<Cluster, ApiServer> apiServers) {
    this.name = name;
    this.paths = paths;
    this.interval = interval;
    this.apiServers = apiServers;
  }

  /// The first two cases show the gain. In the others, each read finds the API server's timer
  /// expired, so eager progress can save little, and they show its cost.
  static List<BenchmarkCase> all() throws IOException {
    String version = ApiServer.version() + ": ";
    Map<Cluster, ApiServer> servers = new HashMap<>();
    Paths list = _ -> List.of(CONFIG_MAPS);
    Paths get = _ -> List.of(CONFIG_MAPS + "/map-0");
    return List.of(
        new ConsistentReadCase(version + "lists, back to back", list, Duration.ZERO, servers),
        new ConsistentReadCase(version + "gets, back to back", get, Duration.ZERO, servers),
        new ConsistentReadCase(
            version + "5 lists per second", list, Duration.ofMillis(200), servers),
        new ConsistentReadCase(
            version + "50 lists per second, of every resource in turn",
            ApiServer::watchableResources,
            Duration.ofMillis(20),
            servers));
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public List<BenchmarkMetric> ratios() {
    return interval.isZero()
        ? List.of(BenchmarkMetric.MEAN, BenchmarkMetric.P99, BenchmarkMetric.API_SERVER_CPU)
        : List.of(BenchmarkMetric.MEAN, BenchmarkMetric.API_SERVER_LOAD);
  }

  /// Starts the API servers, unless an earlier case has.
  @Override
  public void prepare(Cluster kvorum, Cluster etcd) throws IOException {
    if (!apiServers.isEmpty()) {
      return;
    }
    for (Cluster cluster : List.of(kvorum, etcd)) {
      ClusterMember member = cluster.member(0);
      apiServers.put(
          cluster, new ApiServer(member.directory().resolve("api-server"), member.clientUrl()));
    }
    for (ApiServer server : apiServers.values()) {
      server.awaitReady();
      for (int i = 0; i < CONFIG_MAP_COUNT; i++) {
        server.create(
            CONFIG_MAPS,
            """
            {"metadata": {"name": "map-%d"}, "data": {"color": "blue"}}
            """
                .formatted(i));
      }
    }
  }

  /// The paced cases follow the others, and are too light to warm anything up.
  @Override
  public void warmUp(Cluster cluster, Duration duration) throws IOException, InterruptedException {
    if (interval.isZero()) {
      var _ = measure(cluster, duration);
    }
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    LoadPlan plan =
        WRITES
            .plan(cluster)
            .withRate(WRITES_PER_SECOND)
            .withDurations(MARGIN, duration.plus(MARGIN));
    try (ExecutorService writer = Executors.newSingleThreadExecutor()) {
      Future<LoadResult> writes = writer.submit(() -> WRITES.run(plan));
      Thread.sleep(MARGIN);
      Map<BenchmarkMetric, Double> metrics = read(cluster, duration);
      metrics.put(BenchmarkMetric.WRITE_RATE, writes.get().operationsPerSecond());
      return metrics;
    } catch (ExecutionException e) {
      throw new IOException("the writes failed", e);
    }
  }

  private Map<BenchmarkMetric, Double> read(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    ApiServer server = requireNonNull(apiServers.get(cluster));
    List<String> targets = paths.of(server);
    long storePid = cluster.member(0).pid();
    Histogram latencies = new Histogram(3);
    double serverBefore = ProcessUsage.of(server.pid()).cpuSeconds();
    double storeBefore = ProcessUsage.of(storePid).cpuSeconds();
    long startNanos = System.nanoTime();
    for (int i = 0; System.nanoTime() - startNanos < duration.toNanos(); i++) {
      long sentNanos = System.nanoTime();
      var _ = server.get(targets.get(i % targets.size()));
      latencies.recordValue(System.nanoTime() - sentNanos);
      TimeUnit.NANOSECONDS.sleep(startNanos + (i + 1L) * interval.toNanos() - System.nanoTime());
    }
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    double serverCpuSeconds = ProcessUsage.of(server.pid()).cpuSeconds() - serverBefore;
    double storeCpuSeconds = ProcessUsage.of(storePid).cpuSeconds() - storeBefore;

    Map<BenchmarkMetric, Double> metrics = new EnumMap<>(BenchmarkMetric.class);
    metrics.put(BenchmarkMetric.THROUGHPUT, latencies.getTotalCount() / seconds);
    metrics.put(BenchmarkMetric.MEAN, latencies.getMean() / 1e6);
    metrics.put(BenchmarkMetric.P50, latencies.getValueAtPercentile(50) / 1e6);
    metrics.put(BenchmarkMetric.P99, latencies.getValueAtPercentile(99) / 1e6);
    metrics.put(BenchmarkMetric.API_SERVER_CPU, serverCpuSeconds * 1e3 / latencies.getTotalCount());
    metrics.put(BenchmarkMetric.API_SERVER_LOAD, 100 * serverCpuSeconds / seconds);
    metrics.put(BenchmarkMetric.STORE_LOAD, 100 * storeCpuSeconds / seconds);
    return metrics;
  }

  @Override
  public void finish() {
    apiServers.values().forEach(ApiServer::close);
    apiServers.clear();
  }
}
