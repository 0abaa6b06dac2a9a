package io.kvorum.archive;

import static io.kvorum.server.health.ClusterReport.name;
import static io.kvorum.server.health.Phrases.duration;
import static io.kvorum.server.health.Phrases.list;

import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The `backup` check of `doctor`. If the cluster has an archive, it checks that the archive is
/// being written, can be restored, and is up to date. Otherwise, it checks how long ago a backup
/// was last downloaded, as with `snapshot save`.
///
/// A member forgets such downloads when it restarts, and never learns of backups made by other
/// means, such as volume snapshots. If no backup is known, that is therefore only a note, not a
/// warning.
final class BackupCheck {
  /// How many intervals the newest base or segment may be old before the archive counts as behind.
  /// The `KvorumBackupOld` and `KvorumArchiveBehind` alerts use the same factor.
  private static final int MAX_MISSED_INTERVALS = 3;

  /// The additional time that segments are allowed, as in `KvorumArchiveBehind`. Their interval is
  /// so short that an election would otherwise cause a warning.
  private static final Duration MAX_LAG = Duration.ofMinutes(1);

  /// The age at which the latest downloaded backup causes a warning. The operator's schedule is
  /// unknown, so this allows for a weekly job.
  private static final Duration MAX_DOWNLOAD_AGE = Duration.ofDays(8);

  private static final String HOW_TO_BACK_UP =
      "Start the members with --archive to back up continuously, or run `kvorum snapshot save FILE`"
          + " regularly.";

  private BackupCheck() {}

  static Findings diagnose(ClusterReport cluster) {
    Findings findings = new Findings("backup");
    List<HealthReport> archiving =
        cluster.reports().stream()
            .filter(report -> report.getBackups().getBaseIntervalMillis() > 0)
            .toList();
    var settings = new PublishedSettings(cluster.settings());
    if (settings.hasArchive() && !settings.allowsPruning()) {
      explainSuspension(cluster, findings);
    } else if (archiving.isEmpty()) {
      checkDownloads(cluster, findings);
      return findings;
    }
    archiving.forEach(report -> checkArchive(report, findings));
    archiving.stream()
        .filter(report -> report.getBackups().hasArchiveAgeMillis())
        .min(Comparator.comparingLong(report -> report.getBackups().getArchiveAgeMillis()))
        .ifPresentOrElse(
            writer ->
                findings.addOkIfEmpty(
                    "%s writes the timeline %s of the archive. %s"
                        .formatted(
                            name(writer),
                            writer.getBackups().getTimeline(),
                            describeCoverage(writer.getBackups()))),
            () ->
                findings.add(
                    Severity.WARNING,
                    "No member that responds writes the archive.",
                    "Only the leader writes to a bucket, so check that there is one, and that it has --archive."));
    if (archiving.stream().anyMatch(report -> report.getBackups().getVersioned())) {
      findings.add(
          Severity.INFO,
          "The archive's bucket returns version IDs. If it has versioning, pruned objects remain in it, with their cost and their secrets, until a lifecycle rule removes them.",
          "Unless it has one, add a rule for the archive's prefix with NoncurrentVersionExpiration and ExpiredObjectDeleteMarker.");
    }
    if (settings.hasArchive() && !settings.hasRecipients()) {
      findings.add(
          Severity.INFO,
          "The archive is not encrypted, so anyone who can read it can read every key, and the values that were deleted since its oldest backup.",
          "Create a key with `age-keygen`, and start every member with its public key in --archive-recipients. The existing backups stay readable until they are pruned.");
    }
    return findings;
  }

  private static void explainSuspension(ClusterReport cluster, Findings findings) {
    List<String> flags =
        cluster.settings().differences().stream().map(it -> "--" + it.setting()).toList();
    if (!flags.isEmpty()) {
      findings.add(
          Severity.WARNING,
          "Nothing is pruned from the archive, because the members disagree about %s."
              .formatted(list(flags)),
          "Give all members the same values. Pruning then resumes, so first check that --archive-keep and --archive-min-age retain what you need.");
    }
    List<String> unknown =
        cluster.settings().unpublished().stream().map(it -> cluster.name(it.getId())).toList();
    if (!unknown.isEmpty()) {
      findings.add(
          Severity.WARNING,
          "Nothing is pruned from the archive until the settings of %s are known."
              .formatted(list(unknown)),
          "A member publishes its settings when it starts. Start it, or remove it if it is not going to start.");
    }
  }

  private static void checkArchive(HealthReport report, Findings findings) {
    HealthReport.Backups backups = report.getBackups();
    if (!backups.getError().isEmpty()) {
      findings.add(
          Severity.WARNING,
          "%s %s. %s"
              .formatted(name(report), backups.getError(), describeCoverage(backups))
              .strip(),
          "Check the member's --archive-* flags, and that --archive is reachable, has room, and lets the member list, write, and delete. The member keeps trying.");
    } else if (backups.hasArchiveAgeMillis() && !backups.getRestorable()) {
      findings.add(
          Severity.WARNING,
          "%s has not found a complete backup in the archive.".formatted(name(report)),
          "The member writes one by itself. Check again in a minute, and meanwhile run `kvorum snapshot save FILE`.");
    } else if (isBehind(backups)) {
      findings.add(
          Severity.WARNING,
          "The archive of %s is behind. %s".formatted(name(report), describeCoverage(backups)),
          "Check the speed of the disk or network behind --archive, and take a backup now with `kvorum snapshot save FILE`.");
    }
    if (!backups.getGap().isEmpty()) {
      findings.add(
          Severity.WARNING,
          "%s has found a gap in the archive: %s.".formatted(name(report), backups.getGap()),
          "`kvorum snapshot list` shows what can be restored. Check for lifecycle rules, and for other clusters with the same --archive. To bridge longer outages, raise --undo-window-bytes.");
    }
  }

  private static boolean isBehind(HealthReport.Backups backups) {
    return backups.getBaseAgeMillis() / MAX_MISSED_INTERVALS > backups.getBaseIntervalMillis()
        || (backups.getIntervalMillis() > 0
            && (backups.getArchiveAgeMillis() - MAX_LAG.toMillis()) / MAX_MISSED_INTERVALS
                > backups.getIntervalMillis());
  }

  private static String describeCoverage(HealthReport.Backups backups) {
    if (!backups.getRestorable()) {
      return backups.hasArchiveAgeMillis() ? "It cannot verify what a restore would lose." : "";
    }
    return "A restore would lose %s of writes, and the latest base backup was taken %s ago."
        .formatted(duration(backups.getArchiveAgeMillis()), duration(backups.getBaseAgeMillis()));
  }

  private static void checkDownloads(ClusterReport cluster, Findings findings) {
    Optional<HealthReport> latest =
        cluster.reports().stream()
            .filter(report -> report.getBackups().hasDownloadAgeMillis())
            .min(Comparator.comparingLong(report -> report.getBackups().getDownloadAgeMillis()));
    if (latest.isEmpty()) {
      findings.add(
          Severity.INFO,
          "No backup is known. No member that responds has an archive, or has served a backup since it"
              + " started. Earlier downloads and copies of the volumes cannot be seen from here.",
          HOW_TO_BACK_UP);
      return;
    }
    long ageMillis = latest.get().getBackups().getDownloadAgeMillis();
    String message =
        "The latest known backup was downloaded from %s %s ago."
            .formatted(name(latest.get()), duration(ageMillis));
    if (ageMillis > MAX_DOWNLOAD_AGE.toMillis()) {
      findings.add(Severity.WARNING, message, HOW_TO_BACK_UP);
    }
    findings.addOkIfEmpty(message);
  }
}
