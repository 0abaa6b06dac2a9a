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

/// Measures how long a member takes to catch up after downtime, from its restart until it serves
/// reads at the leader's revision. Alternates between Kvorum with default settings, Kvorum with
/// full log retention, and etcd. The data directories are reset before each round.
public final class CatchUp {
  private static final Keys KEYS = Keys.of(100_000);
  private static final Values VALUES = new Values(256);

  private CatchUp() {}

  /// Runs the benchmark, printing results as they arrive and appending them to the results file.
  ///
  /// @param arguments the number of missed revisions in thousands, and the number of rounds
  public static void main(String[] arguments) throws Exception {
    ArrivalContest contest = new ArrivalContest("catchup", arguments);
    int missed = contest.many();
    contest.add("Kvorum", ServerKind.KVORUM, List.of());
    contest.add(
        "Kvorum, whole log",
        ServerKind.KVORUM,
        List.of("--snapshot-catchup-entries=" + 2 * missed));
    contest.add("etcd", ServerKind.ETCD, List.of());
    contest.run(
        "A member that missed %,d revisions, values of 256 B under %,d keys of 40 B."
            .formatted(missed, KEYS.count()),
        contestant -> fill(contestant, missed),
        CatchUp::measure);
  }

  /// Stops the last member, then writes the revisions that it will miss.
  private static void fill(Contestant contestant, int missed)
      throws IOException, InterruptedException {
    Cluster cluster = contestant.cluster();
    cluster.start();
    new BulkWriter(contestant.name() + ", before", cluster.leader().endpoint(), VALUES)
        .write(KEYS, 1000, 1);
    cluster.members().getLast().stop();

    new BulkWriter(contestant.name(), cluster.leader().endpoint(), VALUES).write(KEYS, missed, 1);
    cluster.stop();
    DataDirectories.save(cluster);
  }

  private static Arrival measure(Contestant contestant) throws IOException, InterruptedException {
    Cluster cluster = contestant.cluster();
    DataDirectories.restore(cluster);
    ClusterMember joiner = cluster.members().getLast();
    List<ClusterMember> others = cluster.members().subList(0, 2);
    for (ClusterMember member : others) {
      member.start();
    }
    for (ClusterMember member : others) {
      member.awaitHealthy();
    }
    Arrival arrival = Arrival.measure(cluster.leader(), joiner, joiner::start);
    cluster.stop();
    return arrival;
  }
}
