package io.kvorum.server.admin.doctor;

import static io.kvorum.server.admin.doctor.ClusterReport.name;
import static io.kvorum.server.admin.doctor.Phrases.duration;

import io.kvorum.proto.admin.Finding.Severity;
import io.kvorum.replica.proto.peer.HealthReport;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Checks the archive, or else the age of the latest backup. A member finds its archive again after
/// a restart, but forgets downloads, and never learns of copies made by other means. The absence of
/// a known backup is therefore only a note.
final class BackupCheck {
  /// The same threshold as that of the `KvorumBackupOld` alert.
  private static final int MAX_MISSED_INTERVALS = 3;

  /// How far the changes can fall behind beyond those intervals, as for `KvorumArchiveBehind`.
  private static final Duration MAX_LAG = Duration.ofMinutes(1);

  /// The limit if there is no schedule to compare with. It allows for a weekly job.
  private static final Duration MAX_DOWNLOAD_AGE = Duration.ofDays(8);

  private static final String HOW_TO_BACK_UP =
      "Start the members with --archive to back up continuously, or run `kvorum snapshot save FILE`"
          + " regularly.";

  private BackupCheck() {}

  static Findings backups(ClusterReport cluster) {
    Findings findings = new Findings("backup");
    List<HealthReport> archiving =
        cluster.reports().stream()
            .filter(report -> report.getBackups().getBaseIntervalMillis() > 0)
            .toList();
    if (archiving.isEmpty()) {
      checkDownloads(cluster, findings);
      return findings;
    }
    archiving.forEach(report -> checkArchive(report, findings));
    Optional<HealthReport> freshest =
        archiving.stream()
            .filter(report -> report.getBackups().getRestorable())
            .min(Comparator.comparingLong(report -> report.getBackups().getArchiveAgeMillis()));
    if (freshest.isPresent()) {
      findings.addOkIfEmpty(
          "The archive is written by %s. %s"
              .formatted(name(freshest.get()), reach(freshest.get().getBackups())));
    } else if (findings.toList().isEmpty()) {
      findings.add(
          Severity.INFO,
          "No member that responds has completed a backup to the archive yet.",
          "Check again in a few minutes. Only the leader writes to a bucket, so every member needs --archive.");
    }
    return findings;
  }

  private static void checkArchive(HealthReport report, Findings findings) {
    HealthReport.Backups backups = report.getBackups();
    long baseAgeMillis =
        backups.hasBaseAgeMillis() ? backups.getBaseAgeMillis() : backups.getArchiveAgeMillis();
    if (!backups.getError().isEmpty()) {
      findings.add(
          Severity.WARNING,
          "%s cannot write to the archive: %s. %s"
              .formatted(name(report), backups.getError(), reach(backups))
              .strip(),
          "Check that --archive is reachable and writable, and has room for two backups. The member keeps trying.");
    } else if (baseAgeMillis / MAX_MISSED_INTERVALS > backups.getBaseIntervalMillis()
        || (backups.getIntervalMillis() > 0
            && (backups.getArchiveAgeMillis() - MAX_LAG.toMillis()) / MAX_MISSED_INTERVALS
                > backups.getIntervalMillis())) {
      findings.add(
          Severity.WARNING,
          "The archive of %s is behind. %s".formatted(name(report), reach(backups)),
          "Check the speed of the disk or network behind --archive, and take a backup now with `kvorum snapshot save FILE`.");
    }
    if (backups.getGaps() > 0) {
      findings.add(
          Severity.WARNING,
          "The archive has a gap, because %s dropped history before it could archive it."
              .formatted(name(report)),
          "`kvorum snapshot list` shows what can be restored. Raise --undo-window-bytes to bridge longer outages.");
    }
  }

  private static String reach(HealthReport.Backups backups) {
    if (!backups.getRestorable()) {
      return backups.hasArchiveAgeMillis() ? "No backup is known yet." : "";
    }
    return "Every write older than %s can be restored, and the latest base backup was taken %s ago."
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
