package io.kvorum.server.admin.doctor;

import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.admin.Finding;
import io.kvorum.proto.admin.Finding.Severity;
import io.kvorum.proto.admin.MemberHealth;
import io.kvorum.replica.peer.PeerBroadcaster.MemberResponse;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.admin.inspect.HistoryBreakdown;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Runs all checks on the members' reports. A pure function.
final class Diagnosis {
  private Diagnosis() {}

  /// Returns a response without its header, time and leader changes. Findings of equal severity are
  /// ordered so that causes come before their effects.
  ///
  /// @param historySource empty if the history is small, or if the caller may not see every key
  static DoctorResponse of(ClusterReport cluster, Optional<HistoryBreakdown.Source> historySource) {
    QuorumCheck quorum = new QuorumCheck(cluster);
    List<Finding> findings =
        Stream.of(
                quorum.findings(),
                MemberChecks.reachability(cluster),
                MemberChecks.disks(cluster),
                MemberChecks.leader(cluster),
                MemberChecks.priority(cluster),
                MemberChecks.lag(cluster),
                StandbyCheck.standby(cluster),
                ClockCheck.clocks(cluster),
                StorageChecks.alarms(cluster),
                StorageChecks.quota(cluster),
                StorageChecks.history(cluster, historySource),
                StorageChecks.compaction(cluster),
                StorageChecks.undo(cluster),
                ActionCheck.actions(cluster),
                BackupCheck.backups(cluster),
                SecurityChecks.certificates(cluster),
                SecurityChecks.tls(cluster),
                SecurityChecks.auth(cluster))
            .flatMap(check -> check.toList().stream())
            .sorted(Comparator.comparingInt(Finding::getSeverityValue).reversed())
            .toList();
    Severity severity = findings.getFirst().getSeverity();
    DoctorResponse.Builder response = DoctorResponse.newBuilder();
    StandbyCheck.status(cluster).ifPresent(response::setStandby);
    BackupCheck.archivedRevision(cluster).ifPresent(response::setArchivedRevision);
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
        .orElseGet(() -> MemberHealth.newBuilder().setMember(cluster.ref(member.getId())))
        .setLearner(member.getLearner())
        .addAllClientUrls(member.getClientUrlsList())
        .build();
  }
}
