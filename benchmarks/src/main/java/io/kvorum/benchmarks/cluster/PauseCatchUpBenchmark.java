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

/// Measures how long a member takes to catch up after being paused (SIGSTOP) while clients wrote to
/// the others, from when it resumes until it serves reads at the leader's revision. Unlike
/// [RestartCatchUpBenchmark], this excludes process startup. Alternates between Kvorum and etcd
/// with default settings.
public final class PauseCatchUpBenchmark {
  private static final BenchmarkKeys KEYS = BenchmarkKeys.of(100_000);
  private static final ValueGenerator VALUES = ValueGenerator.random(256);

  private PauseCatchUpBenchmark() {}

  /// Runs the benchmark, printing results as they arrive and appending them to the results file.
  ///
  /// @param arguments the number of missed revisions in thousands, and the number of rounds
  public static void main(String[] arguments) throws Exception {
    CatchUpRunner runner = new CatchUpRunner("cutoff", arguments);
    runner.add("Kvorum", ServerKind.KVORUM, List.of());
    runner.add("etcd", ServerKind.ETCD, List.of());
    int missedRevisions = runner.datasetSize();
    runner.run(
        "A member that was paused for %,d revisions across %,d keys (40 B keys, 256 B values)."
            .formatted(missedRevisions, KEYS.count()),
        PauseCatchUpBenchmark::bootstrap,
        candidate -> measure(candidate, missedRevisions));
  }

  private static void bootstrap(Candidate candidate) throws IOException, InterruptedException {
    Cluster cluster = candidate.cluster();
    cluster.start();
    cluster.stop();
    DataDirectories.save(cluster);
  }

  /// Measures one round. Every round starts from the same data directories.
  private static CatchUpResult measure(Candidate candidate, int missedRevisions)
      throws IOException, InterruptedException {
    Cluster cluster = candidate.cluster();
    DataDirectories.restore(cluster);
    cluster.start();
    ClusterMember leader = cluster.leader();
    ClusterMember paused = cluster.followers().getFirst();
    paused.pause();
    new BulkWriter(candidate.name(), leader.endpoint(), VALUES).write(KEYS, missedRevisions, 1);
    CatchUpResult result = CatchUpResult.measure(cluster.leader(), paused, paused::resume);
    cluster.stop();
    return result;
  }
}
