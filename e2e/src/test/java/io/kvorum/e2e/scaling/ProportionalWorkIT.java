package io.kvorum.e2e.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that a client's work on the shared threads is proportional to what it sends and receives,
/// no matter what it has stored in the member. [Sweep] explains the rule.
@Tag("full")
class ProportionalWorkIT {
  /// Each loop is counted separately, so small sizes suffice, and a failure names the method.
  private static final Sweep.Scale SMALL = new Sweep.Scale(128, 128, 128, 20_000);

  @TempDir Path directory;

  /// Only counts that do not depend on timing: Kvorum's own loops, for one request at a time.
  @Test
  void attackerWithFourTimesTheState_sendsSingleRequests_noOwnLoopGrowsMoreThanTwofold()
      throws Exception {
    assertThat(sweep(Meter.Unit.OWN_ITERATIONS, SMALL, 1, 32 << 20)).isEmpty();
  }

  @Test
  void attackerWithFourTimesTheState_sendsEveryRequest_noLoopGrowsMoreThanEightfold()
      throws Exception {
    assertThat(sweep(Meter.Unit.ITERATIONS, SMALL, 1, 32 << 20)).isEmpty();
  }

  /// A follower forwards requests to the leader, which is work for `peer` on both.
  @Test
  void attackerAtAFollower_sendsEveryRequest_noLoopGrowsMoreThanEightfold() throws Exception {
    var scale = new Sweep.Scale(256, 1_024, 256, 100_000);

    assertThat(sweep(Meter.Unit.ITERATIONS, scale, 3, 128 << 20)).isEmpty();
  }

  private List<String> sweep(Meter.Unit unit, Sweep.Scale scale, int members, int memoryBytes)
      throws Exception {
    try (Meter meter = new Meter(unit);
        Cluster cluster =
            Cluster.builder(directory)
                .command(meter.command(directory))
                .size(members)
                .flags(
                    // Heartbeats would add work in proportion to the time that a request takes.
                    "--heartbeat-interval=5000",
                    "--election-timeout=50000",
                    "--unsafe-no-fsync",
                    "--bcrypt-cost=4",
                    "--auth-token-ttl=86400",
                    "--max-txn-ops=4096",
                    // Logging slow requests is work that depends on timing, not on the state.
                    "--warning-unary-request-duration=1h",
                    "--warning-apply-duration=1h",
                    "--kvorum-network-memory-bytes=" + memoryBytes)
                .start()) {
      meter.attach(members);
      ClusterMember member = members == 1 ? cluster.leader() : cluster.followers().getFirst();
      try (Target target = new Target(member.process(), cluster.members())) {
        Sweep sweep = new Sweep(target, meter, scale);
        return unit == Meter.Unit.OWN_ITERATIONS ? sweep.runSingleRequests() : sweep.run();
      }
    }
  }
}
