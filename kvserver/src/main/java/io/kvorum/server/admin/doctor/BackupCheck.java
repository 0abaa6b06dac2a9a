package io.kvorum.server.admin.doctor;

import static io.kvorum.server.admin.doctor.ClusterReport.name;
import static io.kvorum.server.admin.doctor.Phrases.duration;

import io.kvorum.proto.admin.Finding.Severity;
import io.kvorum.replica.proto.peer.HealthReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Checks the age of the latest backup. A member finds its scheduled backups again after a restart,
/// but forgets downloads, and never learns of copies made by other means. The absence of a known
/// backup is therefore only a note.
final class BackupCheck {
  /// The same threshold as that of the `KvorumBackupOld` alert.
  private static final int MAX_MISSED_INTERVALS = 3;

  /// The limit if there is no schedule to compare with. It allows for a weekly job.
  private static final Duration MAX_DOWNLOAD_AGE = Duration.ofDays(8);

  private static final String HOW_TO_BACK_UP =
      "Start a member with --snapshot-dir to schedule backups, or run `kvorum snapshot save FILE`"
          + " regularly.";

  private record Backup(long ageMillis, String origin) {}

  private BackupCheck() {}

  static Findings backups(ClusterReport cluster) {
    Findings findings = new Findings("backup");
    List<HealthReport> scheduling =
        cluster.reports().stream()
            .filter(report -> report.getBackups().getIntervalMillis() > 0)
            .toList();
    scheduling.forEach(report -> checkSchedule(report, findings));
    Optional<Backup> latest = latest(cluster);
    if (latest.isPresent()) {
      String message =
          "The latest known backup was %s %s ago."
              .formatted(latest.get().origin(), duration(latest.get().ageMillis()));
      if (scheduling.isEmpty() && latest.get().ageMillis() > MAX_DOWNLOAD_AGE.toMillis()) {
        findings.add(Severity.WARNING, message, HOW_TO_BACK_UP);
      }
      findings.addOkIfEmpty(message);
    } else if (scheduling.isEmpty()) {
      findings.add(
          Severity.INFO,
          "No backup is known. No member that responds schedules backups, or has served one since it"
              + " started. Earlier downloads and copies of the volumes cannot be seen from here.",
          HOW_TO_BACK_UP);
    } else if (findings.toList().isEmpty()) {
      findings.add(
          Severity.INFO,
          name(scheduling.getFirst()) + " has not completed its first scheduled backup yet.",
          "Check again in a few minutes.");
    }
    return findings;
  }

  private static void checkSchedule(HealthReport report, Findings findings) {
    HealthReport.Backups backups = report.getBackups();
    long waitedMillis =
        backups.hasScheduledAgeMillis()
            ? backups.getScheduledAgeMillis()
            : report.getHealth().getUptimeMillis();
    String latest =
        backups.hasScheduledAgeMillis()
            ? "Its latest backup was written " + duration(waitedMillis) + " ago."
            : "It has not written any.";
    if (backups.getFailing()) {
      findings.add(
          Severity.WARNING,
          "The scheduled backups of %s are failing. %s".formatted(name(report), latest),
          "Look for `failed to write backup` in its log, and check that --snapshot-dir is writable"
              + " and has room for two backups.");
    } else if (waitedMillis / MAX_MISSED_INTERVALS > backups.getIntervalMillis()) {
      findings.add(
          Severity.WARNING,
          "The scheduled backups of %s, at intervals of %s, are overdue. %s"
              .formatted(name(report), duration(backups.getIntervalMillis()), latest),
          "Check the disk that holds --snapshot-dir, and take a backup now with `kvorum snapshot"
              + " save FILE`.");
    }
  }

  private static Optional<Backup> latest(ClusterReport cluster) {
    List<Backup> known = new ArrayList<>();
    for (HealthReport report : cluster.reports()) {
      HealthReport.Backups backups = report.getBackups();
      if (backups.hasScheduledAgeMillis()) {
        known.add(new Backup(backups.getScheduledAgeMillis(), "written by " + name(report)));
      }
      if (backups.hasDownloadAgeMillis()) {
        known.add(new Backup(backups.getDownloadAgeMillis(), "downloaded from " + name(report)));
      }
    }
    return known.stream().min(Comparator.comparingLong(Backup::ageMillis));
  }
}
