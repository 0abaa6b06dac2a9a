package io.kvorum.admin.doctor;

import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import io.kvorum.server.health.Phrases;

/// Reports the features whose background work has failed unexpectedly.
final class FeatureCheck {
  private FeatureCheck() {}

  static Findings failures(ClusterReport cluster) {
    Findings findings = new Findings("features");
    for (HealthReport report : cluster.reports()) {
      for (HealthReport.FeatureFailure failure : report.getFeatureFailuresList()) {
        findings.add(
            Severity.WARNING,
            "The %s feature of %s has failed %s, most recently %s ago with %s. %s"
                .formatted(
                    failure.getFeature(),
                    ClusterReport.name(report),
                    Phrases.count(failure.getCount(), "time"),
                    Phrases.duration(failure.getAgeMillis()),
                    failure.getException(),
                    failure.getRestarted()
                        ? "Its background work has been restarted."
                        : "Its background work is stopped."),
            "The member keeps serving, and retries by itself. This is a bug: report it with the"
                + " stack trace from the member's log.");
      }
    }
    return findings;
  }
}
