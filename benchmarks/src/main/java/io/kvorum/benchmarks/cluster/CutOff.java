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

/// Measures how long a member takes to catch up after being paused (SIGSTOP) while clients wrote to
/// the others, from when it resumes until it serves reads at the leader's revision. Unlike
/// [CatchUp], this excludes process startup. Alternates between Kvorum and etcd with default
/// settings.
public final class CutOff {
  private static final Keys KEYS = Keys.of(100_000);
  private static final Values VALUES = new Values(256);

  private CutOff() {}

  /// Runs the benchmark, printing results as they arrive and appending them to the results file.
  ///
  /// @param arguments the number of missed revisions in thousands, and the number of rounds
  public static void main(String[] arguments) throws Exception {
    ArrivalContest contest = new ArrivalContest("cutoff", arguments);
    contest.add("Kvorum", ServerKind.KVORUM, List.of());
    contest.add("etcd", ServerKind.ETCD, List.of());
    int missed = contest.many();
    contest.run(
        "A member that was paused for %,d revisions, values of 256 B under %,d keys of 40 B."
            .formatted(missed, KEYS.count()),
        CutOff::found,
        contestant -> measure(contestant, missed));
  }

  private static void found(Contestant contestant) throws IOException, InterruptedException {
    Cluster cluster = contestant.cluster();
    cluster.start();
    cluster.stop();
    DataDirectories.save(cluster);
  }

  /// Measures one round. Every round starts from the same data directories.
  private static Arrival measure(Contestant contestant, int missed)
      throws IOException, InterruptedException {
    Cluster cluster = contestant.cluster();
    DataDirectories.restore(cluster);
    cluster.start();
    ClusterMember leader = cluster.leader();
    ClusterMember still = cluster.followers().getFirst();
    still.pause();
    new BulkWriter(contestant.name(), leader.endpoint(), VALUES).write(KEYS, missed, 1);
    Arrival arrival = Arrival.measure(cluster.leader(), still, still::resume);
    cluster.stop();
    return arrival;
  }
}
