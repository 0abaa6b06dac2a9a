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
/// Each survivor receives a write every [#PACE], whether or not earlier writes have completed.
public final class FailOver {
  private static final Duration PACE = Duration.ofMillis(10);
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration BEFORE = Duration.ofMillis(500);
  private static final Duration AFTER = Duration.ofSeconds(2);

  private FailOver() {}

  /// A cluster under test and its results.
  private record Side(
      ServerKind kind, Cluster cluster, List<Duration> killed, List<Duration> stopped)
      implements AutoCloseable {
    static Side start(ServerKind kind, Path directory) throws IOException {
      Path place = Files.createDirectories(directory.resolve(kind.name()));
      return new Side(
          kind,
          Cluster.builder(place).server(kind).proxied().start(),
          new ArrayList<>(),
          new ArrayList<>());
    }

    void measure() throws Exception {
      killed.add(killLeader(cluster));
      stopped.add(stopLeader(cluster));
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
    Path directory = Files.createTempDirectory("fail-over");
    try (Side kvorum = Side.start(ServerKind.KVORUM, directory);
        Side etcd = Side.start(ServerKind.ETCD, directory)) {
      for (int round = 0; round < rounds; round++) {
        kvorum.measure();
        etcd.measure();
      }
      report(System.out, kvorum, etcd);
    }
  }

  private static Duration killLeader(Cluster cluster) throws Exception {
    ClusterMember leader = cluster.leader();
    try (PacedWriters writers = PacedWriters.at(survivors(cluster, leader), PACE)) {
      Thread.sleep(BEFORE);
      long begin = System.nanoTime();
      leader.kill();
      Duration gap = writers.firstAcknowledgedOfThoseBegunAfter(begin, PATIENCE);
      restart(leader);
      return gap;
    }
  }

  private static Duration stopLeader(Cluster cluster) throws Exception {
    ClusterMember leader = cluster.leader();
    try (PacedWriters writers = PacedWriters.at(survivors(cluster, leader), PACE)) {
      Thread.sleep(BEFORE);
      long begin = System.nanoTime();
      boolean _ = leader.process().terminate(PATIENCE);
      Thread.sleep(AFTER);
      Duration gap = writers.longestPauseSince(begin);
      restart(leader);
      return gap;
    }
  }

  private static void restart(ClusterMember member) throws Exception {
    member.restart();
    Thread.sleep(AFTER); // lets the cluster settle
  }

  private static List<String> survivors(Cluster cluster, ClusterMember leader) {
    return cluster.endpoints().stream()
        .filter(endpoint -> !endpoint.equals(leader.endpoint()))
        .toList();
  }

  private static void report(PrintStream out, Side kvorum, Side etcd) {
    out.println("| leader | server | median ms | min | max | rounds |");
    out.println("|---|---|---|---|---|---|");
    for (Side side : List.of(kvorum, etcd)) {
      print(out, "killed: time to first write", side.kind(), side.killed());
      print(out, "stopped: longest write gap", side.kind(), side.stopped());
    }
    out.printf(
        Locale.ROOT,
        "ratio of medians, Kvorum to etcd: killed %.2f, stopped %.2f%n",
        (double) median(kvorum.killed()) / median(etcd.killed()),
        (double) median(kvorum.stopped()) / median(etcd.stopped()));
  }

  private static void print(PrintStream out, String what, ServerKind kind, List<Duration> times) {
    List<Long> millis = times.stream().map(Duration::toMillis).sorted().toList();
    out.printf(
        "| %s | %s | %d | %d | %d | %d |%n",
        what, kind, median(times), millis.getFirst(), millis.getLast(), millis.size());
  }

  private static long median(List<Duration> times) {
    return times.stream().map(Duration::toMillis).sorted().toList().get(times.size() / 2);
  }
}
