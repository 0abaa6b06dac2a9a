package io.kvorum.benchmarks.cluster;

import io.kvorum.benchmarks.cluster.CatchUpRunner.Candidate;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Measures how long a new member with an empty data directory takes from startup until it serves
/// reads at the leader's revision. The leader's log no longer has the early entries, so the member
/// receives a snapshot. Alternates between Kvorum and etcd. Each cluster has three members and is
/// restarted after it is populated.
public final class MemberJoinBenchmark {
  /// So many log entries that both servers discard the early ones.
  private static final int TRANSACTIONS = 30_000;

  private static final String QUOTA = "--quota-backend-bytes=8589934592";

  /// By default, etcd retains much more of the log and would send that instead of a snapshot.
  private static final List<String> ETCD_FLAGS = List.of(QUOTA, "--snapshot-count=10000");

  /// A new etcd 3.7 member that has installed a snapshot can wait forever for another log entry
  /// before it starts serving, so the cluster must not be idle.
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(100);

  private MemberJoinBenchmark() {}

  /// Runs the benchmark, printing results as they arrive and appending them to the results file.
  ///
  /// @param arguments the number of keys in thousands, the number of rounds, and `pods` for values
  ///   that resemble Kubernetes pods
  public static void main(String[] arguments) throws Exception {
    CatchUpRunner runner = new CatchUpRunner("newcomer", arguments);
    runner.add("Kvorum", ServerKind.KVORUM, List.of(QUOTA));
    runner.add("etcd", ServerKind.ETCD, ETCD_FLAGS);
    int keys = runner.datasetSize();
    boolean isPods = List.of(arguments).contains("pods");
    ValueGenerator values = isPods ? ValueGenerator.pods() : ValueGenerator.random(256);
    runner.run(
        "A new member; %,d keys (40 B keys, %s values)."
            .formatted(keys, isPods ? "8 KiB pod" : "256 B"),
        candidate -> populate(candidate, keys, values),
        MemberJoinBenchmark::measure);
  }

  private static void populate(Candidate candidate, int keys, ValueGenerator values)
      throws IOException, InterruptedException {
    Cluster cluster = candidate.cluster();
    cluster.start();
    new BulkWriter(candidate.name(), cluster.leader().endpoint(), values)
        .write(BenchmarkKeys.of(keys), keys, Math.clamp(keys / TRANSACTIONS, 1, 32));
    cluster.stop();
  }

  private static CatchUpResult measure(Candidate candidate)
      throws IOException, InterruptedException {
    Cluster cluster = candidate.cluster();
    cluster.start();
    ClusterMember newMember = cluster.addMember("n4");
    ClusterMember leader = cluster.leader();
    CatchUpResult result;
    try (var _ = FixedRateWriters.start(List.of(leader.endpoint()), WRITE_INTERVAL)) {
      result = CatchUpResult.measure(leader, newMember, newMember::start);
    }
    newMember.stop();
    cluster.removeMember(newMember);
    newMember.wipe();
    cluster.stop();
    return result;
  }
}
