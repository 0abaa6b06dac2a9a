package io.kvorum.admin.doctor;

import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import io.kvorum.server.health.Phrases;
import java.time.Duration;

/// Reports what the members have recently done without being asked, such as repairing a store or
/// transferring leadership away from a full disk.
final class ActionCheck {
  /// An action is reported for this long, so that an operator can see what happened overnight.
  private static final Duration MAX_AGE = Duration.ofDays(1);

  private ActionCheck() {}

  static Findings actions(ClusterReport cluster) {
    Findings findings = new Findings("actions");
    for (HealthReport report : cluster.reports()) {
      for (HealthReport.Actions actions : report.getActionsList()) {
        if (actions.getAgeMillis() < MAX_AGE.toMillis()) {
          findings.add(Severity.INFO, describe(ClusterReport.name(report), actions), "");
        }
      }
    }
    return findings;
  }

  private static String describe(String member, HealthReport.Actions actions) {
    String history =
        actions.getCount() > 1
            ? ", and " + Phrases.count(actions.getCount(), "time") + " since it started"
            : "";
    return "%s %s. It did so %s ago%s."
        .formatted(
            member, actions.getDescription(), Phrases.duration(actions.getAgeMillis()), history);
  }
}
