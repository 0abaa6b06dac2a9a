package io.kvorum.admin.doctor;

import static io.kvorum.proto.health.Finding.Severity.INFO;
import static io.kvorum.proto.health.Finding.Severity.WARNING;

import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.admission.Refusals.Reason;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import io.kvorum.server.health.Phrases;
import java.time.Duration;
import java.util.Arrays;

/// Reports the clients that the members have recently refused or delayed (decision 13).
///
/// A refusal is a warning only while it is still going on, and only if the member is short of a
/// resource. A client that stalls or floods says nothing about the health of the cluster.
final class RefusalCheck {
  /// Clients retry within seconds, so a shortage that has caused no refusal for this long is over.
  private static final Duration MAX_WARNING_AGE = Duration.ofMinutes(1);

  /// A refusal is reported for this long, so that an operator can follow up on a client's errors.
  private static final Duration MAX_AGE = Duration.ofHours(1);

  /// Delayed writes are reported only from this count on. Any member delays a few after it starts,
  /// until the JVM has compiled its code.
  private static final long MIN_THROTTLED_COUNT = 100;

  /// @param action the rest of a sentence that begins with the member's name
  private record Explanation(Severity maxSeverity, String action, String remedy) {}

  private RefusalCheck() {}

  /// @param isRoot whether the findings may name tenants, which `top` and `clients` show only to
  ///   the root role
  static Findings refusals(ClusterReport cluster, boolean isRoot) {
    Findings findings = new Findings("refusals");
    for (HealthReport report : cluster.reports()) {
      for (HealthReport.Refusals refusals : report.getRefusalsList()) {
        if (isNotable(refusals)) {
          Explanation explanation = explain(refusals.getReason());
          boolean isOngoing = refusals.getAgeMillis() < MAX_WARNING_AGE.toMillis();
          findings.add(
              isOngoing ? explanation.maxSeverity() : INFO,
              "%s %s. %s"
                  .formatted(
                      ClusterReport.name(report), explanation.action(), history(refusals, isRoot)),
              explanation.remedy());
        }
      }
    }
    findings.addOkIfEmpty("No member that responds has refused a client in the last hour.");
    return findings;
  }

  private static boolean isNotable(HealthReport.Refusals refusals) {
    boolean isThrottled = refusals.getReason().equals(Reason.THROTTLED.label());
    return refusals.getAgeMillis() < MAX_AGE.toMillis()
        && (!isThrottled || refusals.getCount() >= MIN_THROTTLED_COUNT);
  }

  private static String history(HealthReport.Refusals refusals, boolean isRoot) {
    return "It has done so %s since it started, most recently %s ago%s."
        .formatted(
            Phrases.count(refusals.getCount(), "time"),
            Phrases.duration(refusals.getAgeMillis()),
            isRoot ? ", to " + refusals.getTenant() : "");
  }

  /// Explains a reason by its label, which can be unknown if the member that reports it runs a
  /// newer release.
  private static Explanation explain(String label) {
    return Arrays.stream(Reason.values())
        .filter(reason -> reason.label().equals(label))
        .findFirst()
        .map(RefusalCheck::explain)
        .orElseGet(() ->
            new Explanation(INFO, "refused a client (" + label + ")", "See that member's log."));
  }

  private static Explanation explain(Reason reason) {
    return switch (reason) {
      case MEMORY ->
          new Explanation(
              WARNING,
              "refused a client because its memory for clients was full",
              "Look in `kvorum ctl clients` for a client with many calls or watches. If the load is"
                  + " legitimate, give the member more memory, and raise"
                  + " --kvorum-network-memory-bytes.");
      case OVERLOAD ->
          new Explanation(
              WARNING,
              "rejected a call because it was overloaded",
              "Find the source of the load with `kvorum ctl top`, and check the member's CPU and"
                  + " disk.");
      case THROTTLED ->
          new Explanation(
              INFO,
              "delayed a write because it was behind in applying writes or in sending their events",
              "If writes are too slow, find the source of the load with `kvorum ctl top`, or give"
                  + " the member more CPU.");
      case STARVED ->
          new Explanation(
              WARNING,
              "delayed a large request or a backup because other clients held what it needs",
              "Look in `kvorum ctl clients` for clients whose calls do not finish. If they are only"
                  + " on a slow link, give the member more memory.");
      case CONNECTIONS ->
          new Explanation(
              WARNING,
              "refused or closed a connection at its connection limit",
              "Look in `kvorum ctl clients` for a client that leaks connections. If there is none,"
                  + " give the member more memory and file descriptors, and raise"
                  + " --kvorum-max-connections if it is set.");
      case STALLED ->
          new Explanation(
              INFO,
              "ended a call or a connection that had stalled",
              "Check whether that client hangs, or has lost its network.");
      case PREEMPTED ->
          new Explanation(
              WARNING,
              "ended a call to free the memory or disk space that it held",
              "Have that client read its responses sooner, or paginate large ranges. If it only"
                  + " uploads over a slow link, give the member more memory.");
      case FLOOD ->
          new Explanation(
              INFO,
              "closed a connection that flooded it with HTTP/2 frames",
              "Fix that client, or block its address.");
    };
  }
}
