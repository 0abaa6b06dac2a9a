package io.kvorum.server.health;

import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.maintenance.AutomaticActions.Kind;

/// Has puts rejected unless a quorum has disk space (decision 11).
///
/// [#onReports] runs on the `clock` thread. [#rejectsGrowth] is thread-safe.
public final class DiskSpaceGuard {
  private final AutomaticActions actions;
  private volatile boolean rejectsGrowth;

  public DiskSpaceGuard(AutomaticActions actions) {
    this.actions = actions;
  }

  /// Returns whether requests that count against the quota must be rejected.
  public boolean rejectsGrowth() {
    return rejectsGrowth;
  }

  /// Updates the decision, unless too few voters have responded.
  public void onReports(ClusterReport cluster) {
    Voters voters = Voters.of(cluster);
    boolean lacksRoom = voters.withRoom().size() < voters.quorum();
    if (voters.available().size() < voters.quorum() || lacksRoom == rejectsGrowth) {
      return;
    }
    if (lacksRoom) {
      actions.record(
          Kind.DISK_FULL_REJECT,
          "began to reject puts, because too few voting members had disk space");
    } else {
      actions.record(
          Kind.DISK_FULL_RESUME, "resumed accepting puts, because a quorum had disk space");
    }
    rejectsGrowth = lacksRoom;
  }
}
