package io.kvorum.server.health;

import io.kvorum.proto.health.MemberHealth.Role;
import io.kvorum.replica.proto.peer.HealthReport;
import java.util.List;

/// Whether the cluster has a quorum, and how many more voters can fail. A voter is available if it
/// could acknowledge a write now: it responds, its disk is not stalled, and it is not [#behind].
///
/// A member cannot distinguish peers that are down from peers that it is cut off from. It therefore
/// declares the quorum lost only if the unreachable voters could not form one without it.
///
/// @param voting the reports of the voters
public record QuorumStatus(ClusterReport voting) {
  public enum State {
    /// A majority is available.
    HELD,
    /// A majority is not reachable from here, but a leader is. It would step down without a quorum.
    HELD_BY_LEADER,
    /// The unreachable voters could be working without this member.
    UNKNOWN,
    LOST
  }

  public int voters() {
    return voting.members().size();
  }

  /// Returns the number of voters that form a quorum.
  public int size() {
    return voters() / 2 + 1;
  }

  public List<HealthReport> available() {
    return voting.reports().stream()
        .filter(report -> !isStalled(report) && !isBehind(report))
        .toList();
  }

  /// Returns the voters that have to catch up before they can acknowledge a new entry, such as one
  /// that is receiving a snapshot. The commit index shows that, because a follower's never passes
  /// the end of its log. A voter that is only slow to apply entries still acknowledges them.
  ///
  /// During an election, nobody is behind, because the leader may have failed before it could
  /// announce its last commit.
  public List<HealthReport> behind() {
    return voting.reports().stream()
        .filter(report -> !isStalled(report) && isBehind(report))
        .toList();
  }

  private boolean isBehind(HealthReport report) {
    return report.getRaft().getCommitIndex()
            < voting.max(it -> it.getRaft().getEarlierCommitIndex())
        && voting.reports().stream().anyMatch(it -> it.getRaft().getLeaderId() != 0);
  }

  public List<HealthReport> stalled() {
    return voting.reports().stream().filter(QuorumStatus::isStalled).toList();
  }

  private static boolean isStalled(HealthReport report) {
    return report.getDisk().getStalledMillis() > 0;
  }

  public State state() {
    if (available().size() >= size()) {
      return State.HELD;
    }
    if (stalled().isEmpty() && voting.reports().stream().anyMatch(this::leadsAQuorum)) {
      return State.HELD_BY_LEADER;
    }
    return voting.unreachable().size() >= size() ? State.UNKNOWN : State.LOST;
  }

  /// A voter that is behind keeps a leader in office, but cannot help it to commit.
  private boolean leadsAQuorum(HealthReport report) {
    HealthReport.Raft raft = report.getRaft();
    return report.getHealth().getRole() == Role.LEADER
        && (behind().isEmpty() || raft.getCommitIndex() > raft.getEarlierCommitIndex());
  }

  /// Returns how many more voters can fail, or a negative number if too few are available.
  public int failureTolerance() {
    return state() == State.HELD_BY_LEADER ? 0 : available().size() - size();
  }
}
