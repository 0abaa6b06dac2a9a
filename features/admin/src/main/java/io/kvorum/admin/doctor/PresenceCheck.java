package io.kvorum.admin.doctor;

import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.peer.PeerBroadcaster.MemberResponse;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.replica.proto.peer.ServerStatus;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import io.kvorum.server.lifecycle.ServerState;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Checks that each member is connected and serves clients. Each member is in one of six cases:
///
/// - *connected:* it has sent a health report.
/// - *repairing:* it has told a peer that it is repairing its store.
/// - *incompatible:* it has replied to a handshake, with an unsupported peer protocol.
/// - *loading:* it has said at a peer URL that it is opening its data or replaying its log.
/// - *disconnected:* it has sent no report, but has responded with its status at a peer URL.
/// - *unreachable:* it has not responded at all.
///
/// A member that is absent can have the only copy of acknowledged writes, if the others were
/// started on older volumes. No remedy therefore suggests removing a member that is running, or
/// whose data is known to conflict with that of its peers (decision 20).
final class PresenceCheck {
  /// The states in which a server may be waiting because its data conflicts with that of its peers.
  private static final List<String> POSSIBLE_CONFLICT_STATES =
      List.of("checking", "rejected", "replacing");

  private static final String KEEP_DATA =
      "Do not remove it or delete its files: it may have writes that the others lack.";

  private static final String RESOLVE_CONFLICT =
      KEEP_DATA
          + " If this lasts, stop it, back it up with `kvorum snapshot save FILE --data-dir=DIR`,"
          + " and decide which data to keep, as described in the runbook \"A member is rejected by"
          + " its peers\".";

  private final ClusterReport cluster;
  private final Findings findings = new Findings("members");

  private PresenceCheck(ClusterReport cluster) {
    this.cluster = cluster;
  }

  static Findings members(ClusterReport cluster) {
    PresenceCheck check = new PresenceCheck(cluster);
    for (MemberResponse<HealthReport> part : cluster.members()) {
      Member member = part.member();
      Optional<ServerStatus> status = cluster.statusOf(member);
      Optional<HealthReport.ProtocolMismatch> mismatch = cluster.protocolMismatch(member);
      if (part.response().isPresent()) {
        check.connected(member, part.response().get());
      } else if (cluster.isRepairing(member)) {
        check.repairing(member);
      } else if (mismatch.isPresent()) {
        check.incompatible(member, mismatch.get());
      } else if (status.filter(PresenceCheck::isLoading).isPresent()) {
        check.loading(member, status.orElseThrow());
      } else if (status.isPresent()) {
        check.disconnected(member, status.get());
      } else if (cluster.isSlow(member)) {
        check.slow(member);
      } else {
        check.unreachable(member);
      }
    }
    check.findings.addOkIfEmpty("Every member responds.");
    return check.findings;
  }

  private void connected(Member member, HealthReport report) {
    String state = report.getHealth().getState();
    // A conflict with a member that is absent belongs to the finding about that member.
    List<ServerStatus.Rejection> rejections =
        report.getRejectionsList().stream().filter(it -> isConnected(it.getMemberId())).toList();
    if (!List.of("", "serving").contains(state)) {
      findings.add(
          Severity.WARNING,
          "%s does not serve clients, because it is %s."
              .formatted(subject(member), report.getHealth().getStateDescription()),
          state.equals("rejected") || !rejections.isEmpty()
              ? RESOLVE_CONFLICT
              : "If this lasts, see the other findings and its log.");
    } else if (!rejections.isEmpty()) {
      findings.add(
          Severity.WARNING,
          subject(member) + " serves clients." + describe(rejections),
          RESOLVE_CONFLICT);
    }
    String description = report.getHealth().getStateDescription();
    if (state.equals("serving") && !List.of("", "serving").contains(description)) {
      findings.add(
          Severity.WARNING,
          "%s is %s.".formatted(subject(member), description),
          "Avoid restarting the leader, because the transfer would start over. If it makes no"
              + " progress, see the other findings and the logs of both.");
    }
    if (member.getReplacement()) {
      findings.add(
          Severity.INFO,
          subject(member) + " has replaced a voting member.",
          "The leader promotes it once it has caught up and has been healthy for ten seconds.");
    }
  }

  private void repairing(Member member) {
    findings.add(
        Severity.WARNING,
        subject(member)
            + " has a damaged store, and does not serve until it has been repaired."
            + cluster.statusOf(member).map(it -> " It is " + it.getDescription() + ".").orElse(""),
        "It repairs itself with a snapshot. If that takes long, its log and its /readyz"
            + " endpoint say what it is waiting for.");
  }

  /// If the newer members have a quorum, there is no reason to stop them.
  private void incompatible(Member member, HealthReport.ProtocolMismatch mismatch) {
    boolean isLeftBehind =
        mismatch.getPeerVersion() < mismatch.getOwnVersion()
            && cluster.quorum().failureTolerance() >= 0;
    findings.add(
        Severity.WARNING,
        "%s speaks version %d of the peer protocol, but %s speaks version %d."
            .formatted(
                subject(member),
                mismatch.getPeerVersion(),
                cluster.observer(),
                mismatch.getOwnVersion()),
        isLeftBehind
            ? "Restart it with the build that %s runs, on its existing data directory."
                .formatted(cluster.observer())
            : QuorumCheck.UPGRADE_AT_ONCE);
  }

  private static boolean isLoading(ServerStatus status) {
    String prefix = new ServerState.Checking(ServerState.Checking.OWN_DATA).description();
    return status.getDescription().startsWith(prefix);
  }

  private void loading(Member member, ServerStatus status) {
    findings.add(
        Severity.WARNING,
        "%s is starting. It is %s.".formatted(subject(member), status.getDescription()),
        "It connects by itself when it has finished. Do not restart it, because that would repeat"
            + " the work. If it makes no progress, check its disk and its log.");
  }

  private void disconnected(Member member, ServerStatus status) {
    List<ServerStatus.Rejection> unmentioned =
        status.getRejectionsList().stream()
            .filter(it -> !status.getDescription().contains(it.getReason()))
            .toList();
    findings.add(
        Severity.WARNING,
        "%s is running, but is not connected to %s. It is %s.%s"
            .formatted(
                subject(member),
                cluster.observer(),
                status.getDescription(),
                describe(unmentioned)),
        status.getRejectionsCount() > 0 || POSSIBLE_CONFLICT_STATES.contains(status.getState())
            ? RESOLVE_CONFLICT
            : KEEP_DATA + " If this lasts, check its log, and the network between the two.");
  }

  private void slow(Member member) {
    findings.add(
        Severity.WARNING,
        "%s is slow: it is connected to %s, but did not respond in time."
            .formatted(subject(member), cluster.observer()),
        "If this lasts, check its CPU load, its log, and the network between the two.");
  }

  private void unreachable(Member member) {
    String urls = String.join(", ", member.getPeerUrlsList());
    String absence = "does not respond to %s at %s.".formatted(cluster.observer(), urls);
    String removal = "`kvorum ctl member remove " + new MemberId(member.getId()) + "`";
    Optional<String> conflict = findConflictWith(member);
    if (conflict.isPresent()) {
      findings.add(
          Severity.WARNING,
          "%s %s It has previously rejected %s."
              .formatted(subject(member), absence, conflict.get()),
          RESOLVE_CONFLICT);
    } else if (member.getReplacement()) {
      findings.add(
          Severity.WARNING,
          subject(member) + " has replaced a voting member, but " + absence,
          "Check its process, its log, and the network. No other voting member can be replaced"
              + " until it is promoted, or removed with "
              + removal
              + ".");
    } else if (member.getName().isEmpty()) {
      findings.add(
          Severity.WARNING,
          "%s was added with %s, but has never started.".formatted(subject(member), urls),
          "Start it, or remove it with %s.".formatted(removal));
    } else {
      findings.add(
          Severity.WARNING,
          subject(member) + " " + absence,
          "Check its process, its /readyz endpoint, its log, and the network. Keep its data"
              + " directory: if the others were restored or rolled back, it may have writes that"
              + " they lack. Only if its data is lost for good and the others have a quorum, remove"
              + " it with "
              + removal
              + " and add a new member with `kvorum server --join URL`.");
    }
  }

  /// Returns `name: reason` for a member whose data directory `absent` has rejected, if there is
  /// one.
  private Optional<String> findConflictWith(Member absent) {
    return cluster.reports().stream()
        .flatMap(report ->
            report.getRejectionsList().stream()
                .filter(it -> it.getMemberId() == absent.getId())
                .map(it -> ClusterReport.name(report) + ": " + it.getReason()))
        .findFirst();
  }

  private String describe(List<ServerStatus.Rejection> rejections) {
    return rejections.stream()
        .map(it ->
            " It was rejected by %s: %s.".formatted(cluster.name(it.getMemberId()), it.getReason()))
        .collect(Collectors.joining());
  }

  private boolean isConnected(long id) {
    return cluster.reports().stream().anyMatch(it -> it.getHealth().getMember().getId() == id);
  }

  private String subject(Member member) {
    return (member.getLearner() ? "Learner " : "Member ") + cluster.name(member.getId());
  }
}
