package io.kvorum.admin.doctor;

import io.kvorum.admin.inspect.HistoryBreakdown;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.health.Finding;
import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.proto.health.MemberHealth;
import io.kvorum.proto.standby.StandbyStatus;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import io.kvorum.replica.peer.PeerBroadcaster.MemberResponse;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Runs all checks on the members' reports. A pure function.
final class Diagnosis {
  private Diagnosis() {}

  /// Returns the response to `Doctor`, without the fields that only [Doctor] knows, such as the
  /// header and the leader changes. The most severe findings come first. Among those of equal
  /// severity, causes come before their effects.
  ///
  /// @param historySource the prefix that causes most of the history; empty if the history is
  ///   small, or if the caller may not see every key
  /// @param isRoot whether the caller may see who the other clients are
  /// @param otherFindings the results of the checks of other features, and of those that need more
  ///   than the reports
  static DoctorResponse of(
      ClusterReport cluster,
      Optional<HistoryBreakdown.Source> historySource,
      boolean isRoot,
      List<Findings> otherFindings) {
    QuorumCheck quorum = new QuorumCheck(cluster);
    List<Findings> checks =
        new ArrayList<>(
            List.of(
                quorum.findings(),
                PresenceCheck.members(cluster),
                MemberChecks.disks(cluster),
                MemberChecks.leader(cluster),
                MemberChecks.priority(cluster),
                MemberChecks.lag(cluster),
                MemberChecks.settings(cluster),
                ClockCheck.clocks(cluster),
                StorageChecks.alarms(cluster),
                StorageChecks.quota(cluster),
                StorageChecks.history(cluster, historySource),
                StorageChecks.compaction(cluster),
                StorageChecks.undo(cluster, isRoot),
                StorageChecks.snapshot(cluster),
                RefusalCheck.refusals(cluster, isRoot),
                ActionCheck.actions(cluster),
                FeatureCheck.failures(cluster)));
    checks.addAll(otherFindings);
    checks.add(SecurityChecks.certificates(cluster));
    checks.add(SecurityChecks.tls(cluster));
    checks.add(SecurityChecks.auth(cluster));
    List<Finding> findings =
        checks.stream()
            .flatMap(check -> check.toList().stream())
            .sorted(Comparator.comparingInt(Finding::getSeverityValue).reversed())
            .toList();
    Severity severity = findings.getFirst().getSeverity();
    DoctorResponse.Builder response = DoctorResponse.newBuilder();
    standby(cluster).ifPresent(response::setStandby);
    archivedRevision(cluster).ifPresent(response::setArchivedRevision);
    return response
        .setSeverity(severity)
        .setVerdict(verdict(severity, quorum))
        .addAllFindings(findings)
        .setFailureTolerance(quorum.failureTolerance())
        .addAllMembers(cluster.members().stream().map(member -> health(cluster, member)).toList())
        .build();
  }

  private static String verdict(Severity severity, QuorumCheck quorum) {
    if (quorum.failureTolerance() < 0) {
      return quorum.summary();
    }
    String overall =
        switch (severity) {
          case OK, INFO -> "The cluster is healthy.";
          case WARNING -> "The cluster needs attention.";
          case CRITICAL, UNRECOGNIZED -> "The cluster needs immediate attention.";
        };
    return overall + " " + quorum.summary();
  }

  private static MemberHealth health(ClusterReport cluster, MemberResponse<HealthReport> part) {
    Member member = part.member();
    return part.response()
        .map(report -> report.getHealth().toBuilder().setLagEntries(cluster.lagEntries(report)))
        .orElseGet(() -> absentHealth(cluster, member))
        .setLearner(member.getLearner())
        .addAllClientUrls(member.getClientUrlsList())
        .build();
  }

  private static MemberHealth.Builder absentHealth(ClusterReport cluster, Member member) {
    MemberHealth.Builder health =
        MemberHealth.newBuilder()
            .setMember(cluster.ref(member.getId()))
            .setSlow(cluster.isSlow(member));
    cluster
        .statusOf(member)
        .ifPresent(it -> health.setState(it.getState()).setStateDescription(it.getDescription()));
    return health;
  }

  /// Returns the standby status, or empty if the cluster is not a standby. Only a leader reports
  /// its progress, so the latest leader's status is preferred. If no leader responds, the status
  /// comes from the member that has applied the most.
  private static Optional<StandbyStatus> standby(ClusterReport cluster) {
    return cluster.reports().stream()
        .filter(report -> report.getStandby().hasProgress())
        .max(Comparator.comparingLong(report -> report.getRaft().getTerm()))
        .or(cluster::mostRecent)
        .map(HealthReport::getStandby)
        .filter(status -> status.getPhase() != Phase.NONE && status.getPhase() != Phase.PROMOTED);
  }

  /// Returns the last revision in the archive, or empty if no member is configured to archive
  /// changes. If several members report that they write the archive, the lowest of their revisions
  /// counts. If none does, the result is 0.
  private static OptionalLong archivedRevision(ClusterReport cluster) {
    List<HealthReport.Backups> archiving =
        cluster.reports().stream()
            .map(HealthReport::getBackups)
            .filter(it -> it.getIntervalMillis() > 0)
            .toList();
    return archiving.isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(
            archiving.stream()
                .filter(it -> it.hasArchiveAgeMillis())
                .mapToLong(it -> it.getArchivedRevision())
                .min()
                .orElse(0));
  }
}
