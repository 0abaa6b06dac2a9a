package io.kvorum.admin.doctor;

import static io.kvorum.server.health.ClusterReport.name;
import static io.kvorum.server.health.Phrases.count;
import static io.kvorum.server.health.Phrases.duration;
import static io.kvorum.server.health.Phrases.latency;
import static io.kvorum.server.health.Phrases.size;
import static io.kvorum.server.health.Phrases.subjects;

import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.proto.health.MemberHealth.Role;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import io.kvorum.server.health.Phrases;
import io.kvorum.server.health.ProgressSampler;
import io.kvorum.server.health.SettingsComparison;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Checks that each member has a working disk, follows a leader, and keeps up with it, and that the
/// members agree on their settings.
final class MemberChecks {
  /// A disk is reported as slow once its median sync takes this long. At that point, a client that
  /// waits for each write makes at most ten per second. A much lower threshold would warn about
  /// disks that are only briefly busy.
  private static final long SLOW_SYNC_MICROS = 100_000;

  /// A disk is not rated on fewer syncs than this, because a few outliers would decide the median.
  private static final int MIN_SYNCS = 5;

  /// The number of election timeouts after which a missing leader is a problem. With much fewer, an
  /// ordinary split vote would be reported as an outage.
  private static final int MAX_ELECTION_TIMEOUTS = 5;

  private MemberChecks() {}

  static Findings disks(ClusterReport cluster) {
    Findings findings = new Findings("disk");
    cluster.reports().forEach(report -> checkDisk(report, findings));
    cluster.reports().forEach(report -> checkSpace(report, findings));
    if (cluster.reports().stream().anyMatch(report -> report.getDisk().getRejectsGrowth())) {
      findings.add(
          Severity.CRITICAL,
          "Puts are rejected, because the voting members that have disk space are not a quorum.",
          "Free space on the nearly full disks, or delete keys in batches and then run `kvorum ctl"
              + " compaction 0s`. Restart members that are down. Puts resume automatically.");
    }
    List<String> unsynced =
        cluster.reports().stream()
            .filter(report -> report.getDisk().getSyncDisabled())
            .map(ClusterReport::name)
            .toList();
    if (!unsynced.isEmpty()) {
      findings.add(
          Severity.INFO,
          subjects(unsynced, "does", "do")
              + " not sync the log, so a power failure can lose acknowledged writes.",
          "Outside of tests, remove --unsafe-no-fsync.");
    }
    long slowestMicros = cluster.max(report -> report.getHealth().getDiskLatencyMicros());
    findings.addOkIfEmpty("The slowest disk syncs the log in " + latency(slowestMicros) + ".");
    return findings;
  }

  private static void checkDisk(HealthReport report, Findings findings) {
    HealthReport.Disk disk = report.getDisk();
    long medianMicros = report.getHealth().getDiskLatencyMicros();
    if (disk.getStalledMillis() > 0) {
      findings.add(
          Severity.CRITICAL,
          "The disk of %s is stalled: a write has been waiting for %s."
              .formatted(name(report), duration(disk.getStalledMillis())),
          "Check the device and the kernel log. The member recovers when its disk does. If it does"
              + " not, replace the member.");
    } else if (disk.getRecentSyncs() >= MIN_SYNCS && medianMicros >= SLOW_SYNC_MICROS) {
      findings.add(
          Severity.WARNING,
          "The disk of %s is slow: the median of its last %s is %s, and should be under 10 ms."
              .formatted(name(report), count(disk.getRecentSyncs(), "sync"), latency(medianMicros)),
          "Move other workloads off that disk, or put --data-dir or --wal-dir on a faster one.");
    }
  }

  private static void checkSpace(HealthReport report, Findings findings) {
    HealthReport.Disk disk = report.getDisk();
    boolean isDataFull = disk.getDataSpace().getNearlyFull();
    HealthReport.Disk.Space space = isDataFull ? disk.getDataSpace() : disk.getLogSpace();
    if (space.getNearlyFull()) {
      findings.add(
          Severity.WARNING,
          "The %s disk of %s is nearly full: %s is free, and it needs %s."
              .formatted(
                  isDataFull ? "data" : "log",
                  name(report),
                  size(space.getFreeBytes()),
                  size(space.getRecoveryBytes())),
          "Enlarge the disk, or remove other files from it. The member exits if it fills up.");
    }
  }

  /// Checks that the cluster has a leader, and that every member knows it. If there is no leader
  /// because no quorum responds, there is no finding, since [QuorumCheck] reports that.
  static Findings leader(ClusterReport cluster) {
    Findings findings = new Findings("leader");
    List<HealthReport> voters = cluster.voters().reports();
    Optional<HealthReport.Raft> latest =
        voters.stream()
            .map(HealthReport::getRaft)
            .filter(raft -> raft.getLeaderId() != 0)
            .max(Comparator.comparingLong(HealthReport.Raft::getTerm));
    if (latest.isPresent()) {
      String leader = cluster.name(latest.get().getLeaderId());
      for (HealthReport report : cluster.reports()) {
        if (isElectionOverdue(report)) {
          findings.add(
              Severity.WARNING,
              "%s has had no leader for %s, although %s leads the cluster."
                  .formatted(
                      name(report), duration(report.getRaft().getLeaderlessMillis()), leader),
              "Check the log of %s, and the network between it and %s."
                  .formatted(name(report), leader));
        }
      }
      findings.addOkIfEmpty(leader + " is the leader in term " + latest.get().getTerm() + ".");
    } else if (voters.size() > cluster.voters().members().size() / 2) {
      checkElection(voters, findings);
    }
    return findings;
  }

  private static void checkElection(List<HealthReport> voters, Findings findings) {
    // A member that has just restarted cannot know how long the others have been waiting.
    Optional<HealthReport> longest =
        voters.stream()
            .max(Comparator.comparingLong(report -> report.getRaft().getLeaderlessMillis()))
            .filter(MemberChecks::isElectionOverdue);
    if (longest.isPresent()) {
      findings.add(
          Severity.CRITICAL,
          "The cluster has had no leader for %s, although a quorum responds. It cannot accept writes."
              .formatted(duration(longest.get().getRaft().getLeaderlessMillis())),
          "Check the members' logs, their disks, and the network between them. If they are far"
              + " apart, raise --heartbeat-interval and --election-timeout.");
    } else {
      findings.add(
          Severity.INFO, "The members are electing a leader.", "Check again in a few seconds.");
    }
  }

  private static boolean isElectionOverdue(HealthReport report) {
    HealthReport.Raft raft = report.getRaft();
    return raft.getLeaderId() == 0
        && raft.getLeaderlessMillis() > MAX_ELECTION_TIMEOUTS * raft.getElectionTimeoutMillis();
  }

  /// Checks that no voter has a higher `--leader-priority` than the leader. There is no finding if
  /// no leader responds, or if all voters that respond have the same priority.
  static Findings priority(ClusterReport cluster) {
    Findings findings = new Findings("priority");
    List<HealthReport> voters = cluster.voters().reports();
    Optional<HealthReport> leader =
        voters.stream()
            .filter(report -> report.getHealth().getRole() == Role.LEADER)
            .max(Comparator.comparingLong(report -> report.getRaft().getTerm()));
    if (leader.isEmpty() || voters.stream().map(MemberChecks::priorityOf).distinct().count() == 1) {
      return findings;
    }
    String priorities =
        Phrases.list(voters.stream().map(it -> priorityOf(it) + " for " + name(it)).toList());
    if (voters.stream().anyMatch(report -> priorityOf(report) > priorityOf(leader.get()))) {
      findings.add(
          Severity.INFO,
          "%s leads without the highest priority. The priorities are %s."
              .formatted(name(leader.get()), priorities),
          "Leadership moves once a preferred member has been healthy for ten seconds. It waits"
              + " longer after `kvorum ctl move-leader` or a recent attempt; see the leader's log.");
    }
    findings.addOkIfEmpty(
        "%s leads with the highest priority. The priorities are %s."
            .formatted(name(leader.get()), priorities));
    return findings;
  }

  private static int priorityOf(HealthReport report) {
    return report.getHealth().getLeaderPriority();
  }

  /// Checks that the members agree on the settings that can delete or expose data. There is no
  /// finding unless at least two members have published their settings.
  static Findings settings(ClusterReport cluster) {
    Findings findings = new Findings("settings");
    SettingsComparison settings = cluster.settings();
    for (SettingsComparison.Difference difference : settings.differences()) {
      findings.add(
          Severity.WARNING,
          "The members disagree about --%s: %s."
              .formatted(difference.setting(), difference.describeValues()),
          "Decide which value is right, and restart the other members with it, one at a time. A"
              + " member that is down counts with the value that it last had.");
    }
    if (settings.members().size() - settings.unpublished().size() > 1) {
      findings.addOkIfEmpty(
          "The members that have started agree on the settings that can delete or expose data.");
    }
    return findings;
  }

  /// Checks that each member applies committed entries promptly. The threshold is a time rather
  /// than a number of entries, because a healthy member under load can be thousands of entries
  /// behind.
  static Findings lag(ClusterReport cluster) {
    Findings findings = new Findings("lag");
    String delay = duration(ProgressSampler.MAX_APPLY_DELAY.toMillis());
    for (HealthReport report : cluster.reports()) {
      if (cluster.isLagging(report)) {
        findings.add(
            Severity.WARNING,
            "%s is more than %s behind, with %s to apply. Its reads are slow or stale."
                .formatted(
                    name(report), delay, count(cluster.lagEntries(report), "committed command")),
            report.getDisk().getDataSpace().getNearlyFull()
                ? "Make room on its data disk. It may be unable to catch up until then."
                : "A member that has just started catches up by itself. Otherwise, check its disk, CPU,"
                    + " and network, and find the source of the load with `kvorum ctl top`.");
      }
    }
    if (cluster.reports().size() > 1) {
      findings.addOkIfEmpty("No member that responds is more than " + delay + " behind.");
    }
    return findings;
  }
}
