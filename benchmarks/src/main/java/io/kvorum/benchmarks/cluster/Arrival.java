package io.kvorum.benchmarks.cluster;

import io.kvorum.benchmarks.load.ProcessCost;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;

/// The cost of bringing one member up to date.
///
/// @param time the time from its start until it serves reads at the leader's revision
/// @param leader the leader's CPU time and memory during that period
/// @param joiner the same for the member that caught up
record Arrival(Duration time, ProcessCost leader, ProcessCost joiner) {
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final Duration SETTLING = Duration.ofSeconds(2);

  /// Starts or resumes a member.
  @FunctionalInterface
  interface Start {
    void run() throws IOException;
  }

  static Arrival measure(ClusterMember leader, ClusterMember joiner, Start start)
      throws IOException, InterruptedException {
    long revision = RevisionWatch.revisionOf(leader);

    ProcessCost.resetPeak(leader.pid());
    double leaderBefore = ProcessCost.of(leader.pid()).cpuSeconds();
    double joinerBefore = joiner.isRunning() ? ProcessCost.of(joiner.pid()).cpuSeconds() : 0;
    long startNanos = System.nanoTime();
    start.run();
    RevisionWatch.await(joiner, revision, PATIENCE);
    Duration time = Duration.ofNanos(System.nanoTime() - startNanos);
    Thread.sleep(SETTLING);
    return new Arrival(
        time,
        ProcessCost.of(leader.pid()).since(leaderBefore),
        ProcessCost.of(joiner.pid()).since(joinerBefore));
  }

  /// Formats this result as a row of the [ArrivalReport] table, without the leading columns.
  String row() {
    return String.format(
        Locale.ROOT, "%.2f | %s | %s", time.toMillis() / 1e3, row(joiner), row(leader));
  }

  private static String row(ProcessCost cost) {
    return String.format(
        Locale.ROOT,
        "%.1f | %d | %d",
        cost.cpuSeconds(),
        cost.peakBytes() >> 20,
        cost.residentBytes() >> 20);
  }
}
