package io.kvorum.admin.doctor;

import static io.kvorum.server.health.Phrases.count;
import static io.kvorum.server.health.Phrases.subjects;

import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import io.kvorum.server.health.QuorumStatus;
import io.kvorum.server.lifecycle.Remedies;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// Turns the [QuorumStatus] into a finding, and into a sentence for the overall verdict.
final class QuorumCheck {
  private static final String LAST_RESORT =
      "and check /readyz on any that run but do not connect. Only " + Remedies.RECOVER_QUORUM + ".";

  static final String UPGRADE_AT_ONCE =
      "Stop all members once, and start them with the newer build on their existing data"
          + " directories. No data is lost.";

  /// The name of the member that collected the reports.
  private final String observer;

  private final int voters;
  private final QuorumStatus quorum;

  /// The voters that did not respond at all.
  private final List<String> unreachable;

  /// The voters that are running, but are not connected to the observer.
  private final List<String> disconnected;

  /// The voters that are running, but share no version of the peer protocol with the observer.
  private final List<String> incompatible;

  /// The voters that responded, but whose disks are stalled.
  private final List<String> stalled;

  /// The voters that responded, but have to catch up.
  private final List<String> behind;

  QuorumCheck(ClusterReport cluster) {
    this.observer = cluster.observer();
    this.quorum = cluster.quorum();
    this.voters = quorum.voters();
    Predicate<Member> isCompatible = member -> cluster.protocolMismatch(member).isEmpty();
    Predicate<Member> hasStatus = member -> cluster.statusOf(member).isPresent();
    this.unreachable = absentVoters(cluster, isCompatible.and(hasStatus.negate()));
    this.disconnected = absentVoters(cluster, isCompatible.and(hasStatus));
    this.incompatible = absentVoters(cluster, isCompatible.negate());
    this.stalled = quorum.stalled().stream().map(ClusterReport::name).toList();
    this.behind = quorum.behind().stream().map(ClusterReport::name).toList();
  }

  private static List<String> absentVoters(ClusterReport cluster, Predicate<Member> condition) {
    return cluster.voters().unreachable().stream()
        .filter(condition)
        .map(member -> cluster.name(member.getId()))
        .toList();
  }

  private int available() {
    return quorum.available().size();
  }

  int failureTolerance() {
    return quorum.failureTolerance();
  }

  /// Returns whether there would be a quorum if all members ran the same build.
  private boolean isSplitByProtocol() {
    return available() < quorum.size() && available() + incompatible.size() >= quorum.size();
  }

  /// Returns the result in one sentence.
  String summary() {
    if (isSplitByProtocol()) {
      return observer
          + " cannot reach a quorum, because the members speak different versions of the peer"
          + " protocol.";
    }
    return switch (quorum.state()) {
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
    if (isSplitByProtocol()) {
      findings.add(Severity.CRITICAL, availability, UPGRADE_AT_ONCE);
      return findings;
    }
    switch (quorum.state()) {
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
              available() + behind.size() >= quorum.size()
                  ? "Restart the members that are down, and let those that are behind catch up. Do"
                      + " not restart the leader."
                  : "Restart the members that are down, repair stalled disks and the network, "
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
          incompatible.isEmpty()
              ? "Do not restart or upgrade another member until all of them are available again."
              : "Run the same build on all members, as described below.");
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
    if (!disconnected.isEmpty()) {
      causes.add(subjects(disconnected, "is", "are") + " running but not connected");
    }
    if (!incompatible.isEmpty()) {
      causes.add(
          subjects(incompatible, "speaks", "speak") + " another version of the peer protocol");
    }
    if (!stalled.isEmpty()) {
      causes.add(subjects(stalled, "has a stalled disk", "have stalled disks"));
    }
    if (!behind.isEmpty()) {
      causes.add(subjects(behind, "has", "have") + " yet to catch up");
    }
    return available()
        + " of "
        + count(voters, "voting member")
        + (available() == 1 ? " is" : " are")
        + " available, and a quorum is "
        + quorum.size()
        + (causes.isEmpty() ? "." : ": " + String.join(", and ", causes) + ".");
  }
}
