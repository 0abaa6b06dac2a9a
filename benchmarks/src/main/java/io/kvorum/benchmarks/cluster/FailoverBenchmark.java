package io.kvorum.benchmarks.cluster;

import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Measures write unavailability when a three-member cluster loses its leader. For a killed leader,
/// this is the time from the kill to the first write acknowledged by the survivors. For SIGTERM, it
/// is the longest gap between two writes that they acknowledge. Alternates between Kvorum and etcd
/// with default timings.
///
/// Each survivor receives a write every [#WRITE_INTERVAL], whether or not earlier writes have
/// completed.
public final class FailoverBenchmark {
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(10);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration WARM_UP_TIME = Duration.ofMillis(500);
  private static final Duration SETTLE_TIME = Duration.ofSeconds(2);

  private FailoverBenchmark() {}

  /// A cluster under test and its results.
  private record Candidate(
      ServerKind kind, Cluster cluster, List<Duration> killDowntimes, List<Duration> stopDowntimes)
      implements AutoCloseable {
    static Candidate start(ServerKind kind, Path directory) throws IOException {
      Path serverDirectory = Files.createDirectories(directory.resolve(kind.name()));
      return new Candidate(
          kind,
          Cluster.builder(serverDirectory).server(kind).proxied().start(),
          new ArrayList<>(),
          new ArrayList<>());
    }

    void measure() throws Exception {
      killDowntimes.add(killLeader(cluster));
      stopDowntimes.add(stopLeader(cluster));
    }

    @Override
    public void close() {
      cluster.close();
    }
  }

  /// Runs the benchmark and prints a table.
  ///
  /// @param arguments the number of rounds; defaults to 20
  public static void main(String[] arguments) throws Exception {
    int rounds = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 20;
    Path directory = Files.createTempDirectory("failover");
    try (Candidate kvorum = Candidate.start(ServerKind.KVORUM, directory);
        Candidate etcd = Candidate.start(ServerKind.ETCD, directory)) {
      for (int round = 0; round < rounds; round++) {
        kvorum.measure();
        etcd.measure();
      }
      report(System.out, kvorum, etcd);
    }
  }

  private static Duration killLeader(Cluster cluster) throws Exception {
    ClusterMember leader = cluster.leader();
    try (FixedRateWriters writers =
        FixedRateWriters.start(survivors(cluster, leader), WRITE_INTERVAL)) {
      Thread.sleep(WARM_UP_TIME);
      long startNanos = System.nanoTime();
      leader.kill();
      Duration gap = writers.awaitFirstAckAfter(startNanos, TIMEOUT);
      restart(leader);
      return gap;
    }
  }

  private static Duration stopLeader(Cluster cluster) throws Exception {
    ClusterMember leader = cluster.leader();
    try (FixedRateWriters writers =
        FixedRateWriters.start(survivors(cluster, leader), WRITE_INTERVAL)) {
      Thread.sleep(WARM_UP_TIME);
      long startNanos = System.nanoTime();
      boolean _ = leader.process().terminate(TIMEOUT);
      Thread.sleep(SETTLE_TIME);
      Duration gap = writers.maxGapSince(startNanos);
      restart(leader);
      return gap;
    }
  }

  private static void restart(ClusterMember member) throws Exception {
    member.restart();
    Thread.sleep(SETTLE_TIME); // lets the cluster settle
  }

  private static List<String> survivors(Cluster cluster, ClusterMember leader) {
    return cluster.endpoints().stream()
        .filter(endpoint -> !endpoint.equals(leader.endpoint()))
        .toList();
  }

  private static void report(PrintStream out, Candidate kvorum, Candidate etcd) {
    out.println("| leader | server | median ms | min | max | rounds |");
    out.println("|---|---|---|---|---|---|");
    for (Candidate candidate : List.of(kvorum, etcd)) {
      print(out, "killed: time to first write", candidate.kind(), candidate.killDowntimes());
      print(out, "stopped: longest write gap", candidate.kind(), candidate.stopDowntimes());
    }
    out.printf(
        Locale.ROOT,
        "ratio of medians, Kvorum to etcd: killed %.2f, stopped %.2f%n",
        (double) median(kvorum.killDowntimes()) / median(etcd.killDowntimes()),
        (double) median(kvorum.stopDowntimes()) / median(etcd.stopDowntimes()));
  }

  private static void print(
      PrintStream out, String scenario, ServerKind kind, List<Duration> times) {
    List<Long> millis = times.stream().map(Duration::toMillis).sorted().toList();
    out.printf(
        "| %s | %s | %d | %d | %d | %d |%n",
        scenario, kind, median(times), millis.getFirst(), millis.getLast(), millis.size());
  }

  private static long median(List<Duration> times) {
    return times.stream().map(Duration::toMillis).sorted().toList().get(times.size() / 2);
  }
}
