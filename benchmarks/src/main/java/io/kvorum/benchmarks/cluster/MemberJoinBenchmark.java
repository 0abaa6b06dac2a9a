package io.kvorum.benchmarks.cluster;

import io.kvorum.benchmarks.cluster.CatchUpRunner.Candidate;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.util.List;

/// Measures how long a new member with an empty data directory takes from startup until it serves
/// reads at the leader's revision. The leader's log no longer has the early entries, so the member
/// receives a snapshot. Alternates between Kvorum and etcd. Each cluster has three members and is
/// restarted after it is populated.
public final class MemberJoinBenchmark {
  private static final int PUTS_PER_TXN = 32;
  private static final ValueGenerator VALUES = ValueGenerator.random(256);

  /// By default, etcd retains much more of the log and would send that instead of a snapshot.
  private static final List<String> ETCD_FLAGS = List.of("--snapshot-count=10000");

  private MemberJoinBenchmark() {}

  /// Runs the benchmark, printing results as they arrive and appending them to the results file.
  ///
  /// @param arguments the number of keys in thousands, and the number of rounds
  public static void main(String[] arguments) throws Exception {
    CatchUpRunner runner = new CatchUpRunner("newcomer", arguments);
    runner.add("Kvorum", ServerKind.KVORUM, List.of());
    runner.add("etcd", ServerKind.ETCD, ETCD_FLAGS);
    int keys = runner.datasetSize();
    runner.run(
        "A new member; %,d keys (40 B keys, 256 B values).".formatted(keys),
        candidate -> populate(candidate, keys),
        MemberJoinBenchmark::measure);
  }

  private static void populate(Candidate candidate, int keys)
      throws IOException, InterruptedException {
    Cluster cluster = candidate.cluster();
    cluster.start();
    new BulkWriter(candidate.name(), cluster.leader().endpoint(), VALUES)
        .write(BenchmarkKeys.of(keys), keys, PUTS_PER_TXN);
    cluster.stop();
  }

  private static CatchUpResult measure(Candidate candidate)
      throws IOException, InterruptedException {
    Cluster cluster = candidate.cluster();
    cluster.start();
    ClusterMember newMember = cluster.addMember("n4");
    CatchUpResult result = CatchUpResult.measure(cluster.leader(), newMember, newMember::start);
    newMember.stop();
    cluster.removeMember(newMember);
    newMember.wipe();
    cluster.stop();
    return result;
  }
}
