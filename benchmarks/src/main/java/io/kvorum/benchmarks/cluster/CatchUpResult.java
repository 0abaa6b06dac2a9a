package io.kvorum.benchmarks.cluster;

import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;

/// The time and resources that one member needed to catch up.
///
/// @param time the time from when the member starts until it serves reads at the leader's revision
/// @param leader the leader's CPU time and memory during that period
/// @param joiner the CPU time and memory of the member that caught up
record CatchUpResult(Duration time, ProcessUsage leader, ProcessUsage joiner) {
  private static final Duration TIMEOUT = Duration.ofMinutes(20);
  private static final Duration SETTLE_TIME = Duration.ofSeconds(2);

  /// Starts or resumes a member.
  @FunctionalInterface
  interface Starter {
    void run() throws IOException;
  }

  static CatchUpResult measure(ClusterMember leader, ClusterMember joiner, Starter starter)
      throws IOException, InterruptedException {
    long revision = RevisionPoller.currentRevision(leader);

    ProcessUsage.resetPeak(leader.pid());
    double leaderCpuBefore = ProcessUsage.of(leader.pid()).cpuSeconds();
    double joinerCpuBefore = joiner.isRunning() ? ProcessUsage.of(joiner.pid()).cpuSeconds() : 0;
    long startNanos = System.nanoTime();
    starter.run();
    RevisionPoller.await(joiner, revision, TIMEOUT);
    Duration time = Duration.ofNanos(System.nanoTime() - startNanos);
    Thread.sleep(SETTLE_TIME);
    return new CatchUpResult(
        time,
        ProcessUsage.of(leader.pid()).minusCpuSeconds(leaderCpuBefore),
        ProcessUsage.of(joiner.pid()).minusCpuSeconds(joinerCpuBefore));
  }

  /// Formats this result as a row of the [CatchUpReport] table, without the leading columns.
  String row() {
    return String.format(
        Locale.ROOT, "%.2f | %s | %s", time.toMillis() / 1e3, row(joiner), row(leader));
  }

  private static String row(ProcessUsage usage) {
    return String.format(
        Locale.ROOT,
        "%.1f | %d | %d",
        usage.cpuSeconds(),
        usage.peakBytes() >> 20,
        usage.residentBytes() >> 20);
  }
}
