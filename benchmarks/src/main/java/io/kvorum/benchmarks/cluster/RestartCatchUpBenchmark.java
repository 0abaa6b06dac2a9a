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

/// Measures how long a member takes to catch up after downtime, from its restart until it serves
/// reads at the leader's revision. Alternates between Kvorum with default settings, Kvorum with
/// full log retention, and etcd. The data directories are reset before each round.
public final class RestartCatchUpBenchmark {
  private static final BenchmarkKeys KEYS = BenchmarkKeys.of(100_000);
  private static final ValueGenerator VALUES = ValueGenerator.random(256);

  private RestartCatchUpBenchmark() {}

  /// Runs the benchmark, printing results as they arrive and appending them to the results file.
  ///
  /// @param arguments the number of missed revisions in thousands, and the number of rounds
  public static void main(String[] arguments) throws Exception {
    CatchUpRunner runner = new CatchUpRunner("catchup", arguments);
    int missedRevisions = runner.datasetSize();
    runner.add("Kvorum", ServerKind.KVORUM, List.of());
    runner.add(
        "Kvorum, whole log",
        ServerKind.KVORUM,
        List.of("--snapshot-catchup-entries=" + 2 * missedRevisions));
    runner.add("etcd", ServerKind.ETCD, List.of());
    runner.run(
        "A member that missed %,d revisions across %,d keys (40 B keys, 256 B values)."
            .formatted(missedRevisions, KEYS.count()),
        candidate -> populate(candidate, missedRevisions),
        RestartCatchUpBenchmark::measure);
  }

  /// Stops the last member, then writes the revisions that it will miss.
  private static void populate(Candidate candidate, int missedRevisions)
      throws IOException, InterruptedException {
    Cluster cluster = candidate.cluster();
    cluster.start();
    new BulkWriter(candidate.name() + ", before", cluster.leader().endpoint(), VALUES)
        .write(KEYS, 1000, 1);
    cluster.members().getLast().stop();

    new BulkWriter(candidate.name(), cluster.leader().endpoint(), VALUES)
        .write(KEYS, missedRevisions, 1);
    cluster.stop();
    DataDirectories.save(cluster);
  }

  private static CatchUpResult measure(Candidate candidate)
      throws IOException, InterruptedException {
    Cluster cluster = candidate.cluster();
    DataDirectories.restore(cluster);
    ClusterMember joiner = cluster.members().getLast();
    List<ClusterMember> otherMembers = cluster.members().subList(0, 2);
    for (ClusterMember member : otherMembers) {
      member.start();
    }
    for (ClusterMember member : otherMembers) {
      member.awaitHealthy();
    }
    CatchUpResult result = CatchUpResult.measure(cluster.leader(), joiner, joiner::start);
    cluster.stop();
    return result;
  }
}
