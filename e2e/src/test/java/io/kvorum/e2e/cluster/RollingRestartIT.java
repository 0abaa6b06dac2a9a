package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.LogAssertions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Restarts members one at a time with SIGTERM. Clients must see nothing worse than higher latency.
@Tag("full")
class RollingRestartIT {

  @TempDir Path directory;

  @Test
  void rollingRestartUnderLoad_noCallFails_noEventIsMissed_leaseSurvives() throws Exception {
    try (Cluster cluster = Cluster.start(directory)) {
      List<ClusterMember> order = new ArrayList<>(cluster.followers());
      order.add(1, cluster.leader());
      restartUnderLoad(order);
      for (ClusterMember member : order) {
        LogAssertions.assertNoJavaInternals(member.logFile());
      }
    }
  }

  /// Restarts the members in this order. The load's watch and lease start on the leader, which is
  /// stopped second, and fail over to the first member, which is back up by then.
  private static void restartUnderLoad(List<ClusterMember> order) throws Exception {
    List<String> endpoints =
        Stream.of(1, 0, 2).map(order::get).map(ClusterMember::endpoint).toList();
    try (SteadyLoad load = SteadyLoad.start(endpoints)) {
      load.awaitMoreWrites();

      for (ClusterMember member : order) {
        boolean isLeader = member.isLeader();
        long termNanos = System.nanoTime();
        assertThat(member.process().terminate()).isZero();
        long exitNanos = System.nanoTime();
        load.awaitMoreWrites();
        System.out.printf(
            "%s %s stopped in %d ms, longest time without an acknowledged write: %d ms%n",
            isLeader ? "leader" : "follower",
            member.name(),
            Duration.ofNanos(exitNanos - termNanos).toMillis(),
            load.maxWriteGapSince(termNanos).toMillis());
        member.restart();
        load.awaitMoreWrites();
      }

      load.finish();
    }
  }
}
