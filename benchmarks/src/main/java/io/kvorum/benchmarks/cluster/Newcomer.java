package io.kvorum.benchmarks.cluster;

import io.kvorum.benchmarks.cluster.ArrivalContest.Contestant;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.Keys;
import io.kvorum.benchmarks.load.Values;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.util.List;

/// Measures how long a new member with an empty data directory takes from startup until it serves
/// reads at the leader's revision. The leader's log no longer has the early entries, so the member
/// receives a snapshot. Alternates between Kvorum and etcd. Each cluster has three members and is
/// restarted after it is populated.
public final class Newcomer {
  private static final int PUTS_PER_TXN = 32;
  private static final Values VALUES = new Values(256);

  /// By default, etcd retains much more of the log and would send that instead of a snapshot.
  private static final List<String> ETCD_FLAGS = List.of("--snapshot-count=10000");

  private Newcomer() {}

  /// Runs the benchmark, printing results as they arrive and appending them to the results file.
  ///
  /// @param arguments the number of keys in thousands, and the number of rounds
  public static void main(String[] arguments) throws Exception {
    ArrivalContest contest = new ArrivalContest("newcomer", arguments);
    contest.add("Kvorum", ServerKind.KVORUM, List.of());
    contest.add("etcd", ServerKind.ETCD, ETCD_FLAGS);
    int keys = contest.many();
    contest.run(
        "A new member, %,d keys of 40 B with values of 256 B.".formatted(keys),
        contestant -> fill(contestant, keys),
        Newcomer::measure);
  }

  private static void fill(Contestant contestant, int keys)
      throws IOException, InterruptedException {
    Cluster cluster = contestant.cluster();
    cluster.start();
    new BulkWriter(contestant.name(), cluster.leader().endpoint(), VALUES)
        .write(Keys.of(keys), keys, PUTS_PER_TXN);
    cluster.stop();
  }

  private static Arrival measure(Contestant contestant) throws IOException, InterruptedException {
    Cluster cluster = contestant.cluster();
    cluster.start();
    ClusterMember newcomer = cluster.addMember("n4");
    Arrival arrival = Arrival.measure(cluster.leader(), newcomer, newcomer::start);
    newcomer.stop();
    cluster.removeMember(newcomer);
    newcomer.wipe();
    cluster.stop();
    return arrival;
  }
}
