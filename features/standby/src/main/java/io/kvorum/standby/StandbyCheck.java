package io.kvorum.standby;

import static io.kvorum.server.health.Phrases.duration;

import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.proto.standby.StandbyStatus;
import io.kvorum.proto.standby.StandbyStatus.Comparison;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;

/// The `standby` check of `doctor`: whether a standby keeps up with its source, matches it, and
/// could be promoted. Any other cluster gets no finding.
final class StandbyCheck {
  /// The same threshold as that of the `KvorumStandbyLagging` alert.
  private static final Duration MAX_LAG = Duration.ofSeconds(30);

  /// The same threshold as that of the `KvorumStandbyUnverified` alert.
  private static final Duration MAX_VERIFICATION_AGE = Duration.ofHours(1);

  private StandbyCheck() {}

  /// Returns the leader's status, or else the most recent one, if the cluster is a standby.
  private static Optional<StandbyStatus> status(ClusterReport cluster) {
    return cluster.reports().stream()
        .filter(report -> report.getStandby().hasProgress())
        .max(Comparator.comparingLong(report -> report.getRaft().getTerm()))
        .or(cluster::mostRecent)
        .map(HealthReport::getStandby)
        .filter(status -> status.getPhase() != Phase.NONE && status.getPhase() != Phase.PROMOTED);
  }

  static Findings diagnose(ClusterReport cluster) {
    Findings findings = new Findings("standby");
    status(cluster)
        .ifPresent(status -> check(status, cluster.max(HealthReport::getClockMillis), findings));
    return findings;
  }

  private static void check(StandbyStatus status, long nowMillis, Findings findings) {
    if (status.getSourceFenced()) {
      findings.add(
          Severity.CRITICAL,
          "A promotion is unfinished: the source may be fenced, and the standby does not accept writes.",
          "Run `kvorum promote` again to finish it, or `kvorum promote --abort` to lift the fence.");
    }
    if (status.getPhase() == Phase.STOPPED) {
      findings.add(
          Severity.CRITICAL,
          "The standby has stopped following, and keeps its data of revision %d: %s. It last matched the source at revision %d."
              .formatted(
                  status.getRevision(), status.getStopReason(), status.getVerifiedRevision()),
          "Save a backup of the standby. If it has the right data, stop the source, and run `kvorum promote --force`."
              + " If the source has, create a new standby from empty data directories.");
      return;
    }
    StandbyStatus.Progress progress = status.getProgress();
    if (!progress.getProblem().isEmpty()) {
      findings.add(
          Severity.WARNING,
          "The standby cannot follow its source: %s.".formatted(progress.getProblem()),
          "It keeps trying. Check the source, and the --standby-* flags of all members.");
    }
    if (!progress.getPromotionError().isEmpty()) {
      findings.add(
          Severity.WARNING,
          "The standby cannot be promoted: %s.".formatted(progress.getPromotionError()),
          "Resolve that. If another cluster has taken the source's place, create a standby of that one.");
    }
    if (status.getPhase() == Phase.COPYING) {
      findings.add(
          Severity.INFO,
          "The standby is copying a snapshot of its source, and serves no reads yet.",
          "Check again in a few minutes.");
    } else if (progress.getLagKnown()) {
      checkProgress(status, nowMillis, findings);
    } else {
      findings.add(
          Severity.WARNING,
          "The standby is at revision %d. Its lag is unknown, because it has not caught up since its last election."
              .formatted(status.getRevision()),
          "Check again in a few seconds.");
    }
  }

  private static void checkProgress(StandbyStatus status, long nowMillis, Findings findings) {
    long lagMillis = status.getProgress().getLagMillis();
    String position =
        "The standby of cluster %x is at revision %d, %s behind."
            .formatted(status.getSourceClusterId(), status.getRevision(), duration(lagMillis));
    if (lagMillis > MAX_LAG.toMillis()) {
      findings.add(
          Severity.WARNING,
          position,
          "Check the network to the source, and the load on both clusters.");
    }
    long ageMillis = Math.max(0, nowMillis - status.getVerifiedTimeMillis());
    if (status.getVerifiedTimeMillis() == 0) {
      findings.addOkIfEmpty(position + " Its first verification has not finished yet.");
      return;
    }
    Comparison members = status.getComparison();
    String verified =
        "All keys were last found equal to the source's %s ago, on %d of its %d voting members."
            .formatted(duration(ageMillis), members.getEqualCount(), members.getVoters());
    if (ageMillis > MAX_VERIFICATION_AGE.toMillis()) {
      findings.add(
          Severity.WARNING, verified, "Run `kvorum promote --dry-run`, which verifies them now.");
    }
    findings.addOkIfEmpty(position + " " + verified);
  }
}
