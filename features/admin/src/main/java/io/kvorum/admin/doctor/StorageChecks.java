package io.kvorum.admin.doctor;

import static io.kvorum.server.health.ClusterReport.name;
import static io.kvorum.server.health.Phrases.duration;
import static io.kvorum.server.health.Phrases.list;
import static io.kvorum.server.health.Phrases.size;

import io.kvorum.admin.inspect.HistoryBreakdown;
import io.kvorum.mvcc.UndoWindow;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.proto.health.MemberHealth;
import io.kvorum.replica.integrity.CorruptAlarm;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.replica.standby.FenceIds;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Checks the alarms, the storage quota, the history, the undo window, and the snapshot size.
final class StorageChecks {
  private static final int QUOTA_WARNING_PERCENT = 80;
  private static final int QUOTA_CRITICAL_PERCENT = 95;

  /// The history counts as large once it takes this share of the quota. Its main source is then
  /// reported, and a lack of compaction becomes a warning.
  static final int HISTORY_WARNING_PERCENT = 25;

  /// A client that compacts the history is assumed to have stopped after this long. A much shorter
  /// interval would raise false alarms about a daily job.
  private static final Duration MAX_COMPACTION_INTERVAL = Duration.ofDays(2);

  private StorageChecks() {}

  static Findings alarms(ClusterReport cluster) {
    Findings findings = new Findings("alarms");
    if (alarmIds(cluster, AlarmType.CORRUPT).anyMatch(FenceIds::isFence)) {
      findings.add(
          Severity.CRITICAL,
          "A standby has fenced this cluster in order to take its place, and writes are rejected.",
          "Do not disarm any alarm, or both clusters may accept writes. If the standby has been"
              + " promoted, shut this cluster down. Otherwise, finish the promotion, or run"
              + " `kvorum promote --abort` against the standby. Disarm the alarm only if the"
              + " standby is gone for good, and was never promoted.");
      return findings; // the other remedies would lift the fence
    }
    List<String> corrupt = membersWithAlarm(cluster, AlarmType.CORRUPT);
    if (!corrupt.isEmpty()) {
      findings.add(
          Severity.CRITICAL,
          "The CORRUPT alarm is active for %s: the members' data has diverged, and writes are rejected."
              .formatted(list(corrupt)),
          CorruptAlarm.REMEDY);
    }
    List<String> full = membersWithAlarm(cluster, AlarmType.NOSPACE);
    if (!full.isEmpty()) {
      findings.add(
          Severity.CRITICAL,
          "The NOSPACE alarm is active for %s: the quota was exceeded, and puts are rejected."
              .formatted(list(full)),
          (isNearQuota(cluster)
                  ? "See what takes the space with `kvorum ctl du`. Delete the keys that you do not need, and"
                      + " compact all history with `kvorum ctl compaction 0s`, or raise --quota-backend-bytes."
                  : "The store has room again.")
              + " By default, a member clears its alarm after a minute below 90% of its quota,"
              + " or after 10 s if a compaction takes it below 75%. If the"
              + " alarm stays, run `kvorum ctl alarm disarm`.");
    }
    findings.addOkIfEmpty("No alarm is active.");
    return findings;
  }

  /// Returns the names of the members that have an alarm. A corruption check that cannot tell which
  /// member differs raises its alarm for the ID 0, which is named "the cluster".
  private static List<String> membersWithAlarm(ClusterReport cluster, AlarmType type) {
    return alarmIds(cluster, type).map(id -> id == 0 ? "the cluster" : cluster.name(id)).toList();
  }

  private static Stream<Long> alarmIds(ClusterReport cluster, AlarmType type) {
    return cluster.mostRecent().stream()
        .flatMap(report -> report.getAlarmsList().stream())
        .filter(alarm -> alarm.getAlarm() == type)
        .map(AlarmMember::getMemberID);
  }

  /// All members store the same data, so only the one that is closest to its quota matters.
  static Findings quota(ClusterReport cluster) {
    Findings findings = new Findings("quota");
    Optional<HealthReport> fullest = fullest(cluster);
    if (fullest.isEmpty()) {
      long bytes = cluster.max(report -> report.getHealth().getSizeBytes());
      findings.addOkIfEmpty("The store uses " + size(bytes) + " and has no quota.");
      return findings;
    }
    MemberHealth health = fullest.get().getHealth();
    long percent = (long) percentUsed(fullest.get());
    String usage =
        "The store uses %s, which is %s%% of the %s quota of %s."
            .formatted(
                size(health.getSizeBytes()),
                percent,
                size(health.getQuotaBytes()),
                name(fullest.get()));
    if (percent >= QUOTA_WARNING_PERCENT) {
      findings.add(
          percent >= QUOTA_CRITICAL_PERCENT ? Severity.CRITICAL : Severity.WARNING,
          usage + " History accounts for " + size(fullest.get().getHistory().getSizeBytes()) + ".",
          "Find what takes the space with `kvorum ctl du`. Delete keys, compact the history with"
              + " `kvorum ctl compaction 0s`, or raise --quota-backend-bytes.");
    }
    findings.addOkIfEmpty(usage);
    return findings;
  }

  private static Optional<HealthReport> fullest(ClusterReport cluster) {
    return cluster.reports().stream()
        .filter(report -> report.getHealth().getQuotaBytes() > 0)
        .max(Comparator.comparingDouble(StorageChecks::percentUsed));
  }

  private static boolean isNearQuota(ClusterReport cluster) {
    return fullest(cluster).filter(it -> percentUsed(it) >= QUOTA_WARNING_PERCENT).isPresent();
  }

  private static double percentUsed(HealthReport report) {
    return 100.0 * report.getHealth().getSizeBytes() / report.getHealth().getQuotaBytes();
  }

  /// Names the prefix and the writer that cause most of a large history. The finding is a warning
  /// only if the store is also close to its quota.
  static Findings history(ClusterReport cluster, Optional<HistoryBreakdown.Source> source) {
    Findings findings = new Findings("history");
    source.ifPresent(main ->
        findings.add(
            isNearQuota(cluster) ? Severity.WARNING : Severity.INFO,
            "The history takes %s. About %d%% of it comes from changes to %s%s."
                .formatted(
                    size(cluster.max(report -> report.getHistory().getSizeBytes())),
                    Math.round(100 * main.share()),
                    main.prefix().toStringUtf8(),
                    main.writer().isEmpty() ? "" : ", mostly by " + main.writer()),
            "Find the client that writes there with `kvorum ctl top`, and slow it down. Free the"
                + " space with `kvorum ctl compaction 0s`."));
    return findings;
  }

  /// Any member can serve an undo, so only the shortest window is certain.
  static Findings undo(ClusterReport cluster, boolean isRoot) {
    Findings findings = new Findings("undo");
    cluster.reports().stream()
        .max(
            Comparator.comparingLong(
                report -> report.getHistory().getUndoWindow().getOldestRevision()))
        .ifPresent(shortest -> describeUndo(shortest, cluster, isRoot, findings));
    return findings;
  }

  private static void describeUndo(
      HealthReport report, ClusterReport cluster, boolean isRoot, Findings findings) {
    HealthReport.UndoWindow window = report.getHistory().getUndoWindow();
    String reach =
        "Undo reaches back to revision %d%s.%s"
            .formatted(
                window.getOldestRevision(),
                window.hasAgeMillis() ? ", " + duration(window.getAgeMillis()) + " ago" : "",
                isRoot
                    ? ""
                    : " That holds only for root. For you, the history starts at the latest compaction.");
    switch (window.getLimit()) {
      case DISABLED ->
          findings.add(
              Severity.INFO,
              reach
                  + " The undo window is off on "
                  + name(report)
                  + ", so each compaction ends it.",
              "Set --undo-window and --undo-window-bytes to keep compacted history for undo.");
      case SIZE ->
          findings.add(
              Severity.INFO,
              reach + " The undo window of " + name(report) + " has reached its size limit.",
              "Raise --undo-window-bytes to reach further back.");
      case DISK ->
          findings.add(
              Severity.INFO,
              reach + " The undo window of " + name(report) + " was cut short to free disk space.",
              "Give the member a larger disk, or lower --undo-window-bytes.");
      case TIME, UNRECOGNIZED ->
          findMuchLonger(report, cluster)
              .ifPresentOrElse(
                  longer ->
                      findings.add(
                          Severity.INFO,
                          "%s The undo window of %s is much shorter than that of %s, which reaches revision %d. That is normal after a snapshot."
                              .formatted(
                                  reach,
                                  name(report),
                                  name(longer),
                                  longer.getHistory().getUndoWindow().getOldestRevision()),
                          "To undo an older change, send the command to " + name(longer) + "."),
                  () -> findings.addOkIfEmpty(reach));
    }
  }

  /// Windows always differ a little, because each member trims its own.
  private static Optional<HealthReport> findMuchLonger(
      HealthReport shortest, ClusterReport cluster) {
    long start = shortest.getHistory().getUndoWindow().getOldestRevision();
    return cluster.reports().stream()
        .filter(it -> it.getHistory().getUndoWindow().getOldestRevision() < start)
        .filter(it -> !UndoWindow.isSmall(undoBytes(it) - undoBytes(shortest), undoBytes(it)))
        .max(Comparator.comparingLong(StorageChecks::undoBytes));
  }

  /// Estimates what a joining member downloads. Each member has its own undo window and can become
  /// the sender, so the largest one counts. The size of the files would miss the writes that have
  /// not been flushed yet, which can be all of a small store.
  static Findings snapshot(ClusterReport cluster) {
    Findings findings = new Findings("snapshot");
    cluster.reports().stream()
        .max(Comparator.comparingLong(StorageChecks::snapshotBytes))
        .ifPresent(largest ->
            findings.addOkIfEmpty(
                "A joining member downloads a snapshot of about %s before compression, including %s for the undo window.%s"
                    .formatted(
                        size(snapshotBytes(largest)),
                        size(sentUndoBytes(largest)),
                        describeUnsentUndo(largest))));
    return findings;
  }

  private static long snapshotBytes(HealthReport report) {
    return report.getHealth().getSizeBytes() + sentUndoBytes(report);
  }

  private static long sentUndoBytes(HealthReport report) {
    long bytes = undoBytes(report);
    return UndoWindow.isSmall(bytes, report.getHealth().getSizeBytes()) ? bytes : 0;
  }

  private static String describeUnsentUndo(HealthReport report) {
    long bytes = undoBytes(report) - sentUndoBytes(report);
    return bytes > 0 && report.getBackups().getIntervalMillis() > 0
        ? " The archive can add up to %s of history.".formatted(size(bytes))
        : "";
  }

  private static long undoBytes(HealthReport report) {
    return report.getHistory().getUndoWindow().getSizeBytes();
  }

  /// Checks that something compacts the history. Automatic compaction may be off as long as there
  /// has been a recent compaction, because a client such as Kubernetes can request them.
  static Findings compaction(ClusterReport cluster) {
    Findings findings = new Findings("compaction");
    long revision = cluster.max(report -> report.getHistory().getCompactRevision());
    // Each member's figure is a lower bound, because a restart resets it.
    long idleMillis =
        cluster.max(report ->
            report.getHistory().getCompactRevision() == revision
                ? report.getHistory().getUncompactedMillis()
                : 0);
    List<String> manual =
        cluster.voters().reports().stream()
            .filter(report -> !report.getHistory().getAutoCompaction())
            .map(ClusterReport::name)
            .toList();
    if (manual.isEmpty()) {
      if (!cluster.voters().reports().isEmpty()) {
        findings.addOkIfEmpty("The history is compacted automatically.");
      }
    } else if (revision > 0 && idleMillis < MAX_COMPACTION_INTERVAL.toMillis()) {
      findings.addOkIfEmpty("The history has been compacted up to revision " + revision + ".");
    } else {
      long bytes = cluster.mostRecent().orElseThrow().getHistory().getSizeBytes();
      long quotaBytes =
          fullest(cluster)
              .map(report -> report.getHealth().getQuotaBytes())
              .orElse(StorageQuota.DEFAULT_BYTES);
      findings.add(
          100.0 * bytes / quotaBytes >= HISTORY_WARNING_PERCENT ? Severity.WARNING : Severity.INFO,
          "The history has %s, and takes %s. Automatic compaction is off on %s."
              .formatted(
                  revision == 0
                      ? "never been compacted"
                      : "not been compacted for at least " + duration(idleMillis),
                  size(bytes),
                  list(manual)),
          "Unless a client such as Kubernetes compacts it, start every member with"
              + " --auto-compaction-retention=8h, or with as much history as you want to keep.");
    }
    return findings;
  }
}
