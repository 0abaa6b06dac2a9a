package io.kvorum.server.admin.doctor;

import static io.kvorum.server.admin.doctor.Phrases.count;
import static io.kvorum.server.admin.doctor.Phrases.subjects;

import io.kvorum.proto.admin.Finding.Severity;
import io.kvorum.proto.admin.MemberHealth.Role;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.lifecycle.Remedies;
import java.util.ArrayList;
import java.util.List;

/// Determines whether the cluster has a quorum, and how many more voters can fail. A voter is
/// available if it responds and its disk is not stalled.
///
/// A member cannot distinguish peers that are down from peers that it is cut off from. It therefore
/// declares the quorum lost only if the unreachable voters could not form one without it.
final class QuorumCheck {
  private static final String LAST_RESORT =
      "and check /readyz on any that run but do not connect. Only " + Remedies.RECOVER_QUORUM + ".";

  private final String observer;
  private final int voters;
  private final int quorum;
  private final List<String> unreachable;
  private final List<String> stalled;
  private final List<HealthReport> availableVoters;
  private final State state;

  private enum State {
    /// A majority is available.
    HELD,
    /// A majority is not reachable from here, but a leader is. It would step down without a quorum.
    HELD_BY_LEADER,
    /// The unreachable voters could be working without this member.
    UNKNOWN,
    LOST
  }

  QuorumCheck(ClusterReport cluster) {
    ClusterReport voting = cluster.voters();
    this.observer = cluster.observer();
    this.voters = voting.members().size();
    this.quorum = voters / 2 + 1;
    this.unreachable =
        voting.unreachable().stream().map(member -> cluster.name(member.getId())).toList();
    this.stalled =
        voting.reports().stream().filter(QuorumCheck::isStalled).map(ClusterReport::name).toList();
    this.availableVoters = voting.reports().stream().filter(report -> !isStalled(report)).toList();
    boolean hasLeader =
        voting.reports().stream().anyMatch(report -> report.getHealth().getRole() == Role.LEADER);
    if (available() >= quorum) {
      this.state = State.HELD;
    } else if (hasLeader && stalled.isEmpty()) {
      this.state = State.HELD_BY_LEADER;
    } else {
      this.state = unreachable.size() >= quorum ? State.UNKNOWN : State.LOST;
    }
  }

  private static boolean isStalled(HealthReport report) {
    return report.getDisk().getStalledMillis() > 0;
  }

  private int available() {
    return availableVoters.size();
  }

  List<HealthReport> availableVoters() {
    return availableVoters;
  }

  int voters() {
    return voters;
  }

  /// Returns the number of voters that form a quorum.
  int size() {
    return quorum;
  }

  /// Returns how many more voters can fail, or a negative number if too few are available.
  int failureTolerance() {
    return state == State.HELD_BY_LEADER ? 0 : available() - quorum;
  }

  /// Returns the result in one sentence.
  String summary() {
    return switch (state) {
      case HELD ->
          failureTolerance() == 0
              ? "It cannot tolerate the failure of %s voting member."
                  .formatted(available() < voters ? "another" : "a")
              : "It can tolerate the failure of %s."
                  .formatted(
                      count(
                          failureTolerance(),
                          available() < voters ? "more voting member" : "voting member"));
      case HELD_BY_LEADER ->
          "It still has a leader, but " + observer + " cannot reach a majority of the members.";
      case UNKNOWN ->
          observer
              + " cannot reach a quorum: either the cluster is down, or "
              + observer
              + " is cut off from it.";
      case LOST -> "The cluster has lost its quorum and cannot accept writes.";
    };
  }

  Findings findings() {
    Findings findings = new Findings("quorum");
    String availability = describeAvailability();
    switch (state) {
      case HELD -> addTolerance(findings, availability);
      case HELD_BY_LEADER ->
          findings.add(
              Severity.WARNING,
              availability + " The leader has not stepped down, so it may still reach a quorum.",
              "Run `kvorum ctl doctor` again, and on the leader. If the leader reaches all members,"
                  + " check the network between them and "
                  + observer
                  + ".");
      case UNKNOWN ->
          findings.add(
              Severity.CRITICAL,
              availability
                  + " If they are running, they may be serving clients without "
                  + observer
                  + ".",
              "Run `kvorum ctl doctor` with the --endpoints of another member. If that member has a"
                  + " quorum, repair the network. Otherwise, restart the members that are down, "
                  + LAST_RESORT);
      case LOST ->
          findings.add(
              Severity.CRITICAL,
              availability + " Writes and linearizable reads fail until a quorum is available.",
              "Restart the members that are down, repair stalled disks and the network, "
                  + LAST_RESORT);
    }
    return findings;
  }

  private void addTolerance(Findings findings, String availability) {
    if (failureTolerance() > 0) {
      findings.addOkIfEmpty(availability);
    } else if (available() < voters) {
      findings.add(
          Severity.WARNING,
          availability + " One more failure will stop the cluster.",
          "Do not restart or upgrade another member until all of them are available again.");
    } else {
      findings.add(
          Severity.INFO,
          "The cluster has only " + count(voters, "voting member") + ", so any failure stops it.",
          "For production, run three or five members. Add one with `kvorum server --join URL`.");
    }
  }

  private String describeAvailability() {
    List<String> causes = new ArrayList<>();
    if (!unreachable.isEmpty()) {
      causes.add(subjects(unreachable, "does", "do") + " not respond");
    }
    if (!stalled.isEmpty()) {
      causes.add(subjects(stalled, "has a stalled disk", "have stalled disks"));
    }
    return available()
        + " of "
        + count(voters, "voting member")
        + (available() == 1 ? " is" : " are")
        + " available, and a quorum is "
        + quorum
        + (causes.isEmpty() ? "." : ": " + String.join(", and ", causes) + ".");
  }
}
