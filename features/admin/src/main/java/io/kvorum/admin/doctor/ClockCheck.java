package io.kvorum.admin.doctor;

import static io.kvorum.server.health.ClusterReport.name;
import static io.kvorum.server.health.Phrases.duration;

import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import java.util.Comparator;
import java.util.List;

/// Compares the members' wall clocks, which determine the times of revisions (decision 25).
final class ClockCheck {
  /// Clocks that differ by more than this are reported. The members read their clocks at different
  /// moments, as the request reaches them, so a much smaller value would mistake a slow response
  /// for drift. A much larger one would let a rollback by time miss its target unnoticed.
  private static final long MAX_DRIFT_MILLIS = 2_000;

  private ClockCheck() {}

  /// Warns about each member whose clock differs from the median of all clocks.
  static Findings clocks(ClusterReport cluster) {
    Findings findings = new Findings("clock");
    List<HealthReport> reports = byClock(cluster);
    if (reports.size() < 2) {
      return findings;
    }
    HealthReport median = reports.get((reports.size() - 1) / 2);
    for (HealthReport report : reports) {
      if (!agree(report, median)) {
        long driftMillis = report.getClockMillis() - median.getClockMillis();
        findings.add(
            Severity.WARNING,
            "The clock of %s is %s %s that of %s, so revisions can get wrong times."
                .formatted(
                    name(report),
                    duration(Math.abs(driftMillis)),
                    driftMillis > 0 ? "ahead of" : "behind",
                    name(median)),
            "Synchronize the clocks with NTP. Until then, select revisions by number.");
      }
    }
    findings.addOkIfEmpty("The clocks agree to within " + duration(MAX_DRIFT_MILLIS) + ".");
    return findings;
  }

  /// Returns true if the member's clock agrees with at most half of the reported clocks, including
  /// its own. Returns false if the member has not reported its clock.
  static boolean hasDrift(ClusterReport cluster, long memberId) {
    List<HealthReport> reports = byClock(cluster);
    return reports.stream()
        .filter(report -> report.getHealth().getMember().getId() == memberId)
        .anyMatch(own ->
            reports.stream().filter(other -> agree(own, other)).count() <= reports.size() / 2);
  }

  private static List<HealthReport> byClock(ClusterReport cluster) {
    return cluster.reports().stream()
        .filter(HealthReport::hasClockMillis)
        .sorted(Comparator.comparingLong(HealthReport::getClockMillis))
        .toList();
  }

  private static boolean agree(HealthReport first, HealthReport second) {
    return Math.abs(first.getClockMillis() - second.getClockMillis()) <= MAX_DRIFT_MILLIS;
  }
}
