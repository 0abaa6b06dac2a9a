package io.kvorum.e2e.nemesis;

import io.kvorum.e2e.PowerFailure;
import io.kvorum.e2e.nemesis.NemesisRun.Settings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The results of a run.
///
/// @param directory contains the members' output
/// @param calls the number of calls by kind and outcome
/// @param supportedFaults the kinds of faults that were supported
/// @param dataLoss the data lost to power failures
/// @param termsWithLeader the number of terms in which a leader was observed
record Report(
    Settings settings,
    Path directory,
    Map<String, Long> calls,
    Set<FaultKind> supportedFaults,
    Map<FaultKind, Integer> faults,
    Healing healing,
    PowerFailure.DataLoss dataLoss,
    int termsWithLeader,
    long snapshots,
    Unavailability unavailability,
    List<String> violations) {
  private static final int MAX_SHOWN_VIOLATIONS = 20;

  /// What the cluster did by itself.
  ///
  /// @param actions the number of automatic actions by kind, from the members' logs
  /// @param restarts how often a damaged member exited
  record Healing(List<Recovery> recoveries, Map<String, Long> actions, int restarts) {
    Healing {
      recoveries = List.copyOf(recoveries);
      actions = new TreeMap<>(actions);
    }

    Healing plus(Healing other) {
      Map<String, Long> sums = new TreeMap<>(actions);
      other.actions.forEach((action, count) -> sums.merge(action, count, Long::sum));
      return new Healing(
          Stream.concat(recoveries.stream(), other.recoveries.stream()).toList(),
          sums,
          restarts + other.restarts);
    }

    private String summary() {
      return "automatic actions: %s%n  recoveries: %d, with %d exits of a damaged member%s"
          .formatted(
              actions.isEmpty() ? "none" : formatCounts(actions),
              recoveries.size(),
              restarts,
              Recovery.summarize(recoveries));
    }
  }

  Report {
    calls = new TreeMap<>(calls);
    faults = new TreeMap<>(faults);
    supportedFaults = Set.copyOf(supportedFaults);
    violations = List.copyOf(violations);
  }

  /// Returns the number of acknowledged key writes.
  long acknowledgedWrites() {
    return acknowledgedCount("put")
        + acknowledgedCount("txn")
        + acknowledgedCount("cas")
        + acknowledgedCount("delete");
  }

  private long acknowledgedCount(String kind) {
    return calls.getOrDefault(kind + " done", 0L);
  }

  int faultCount() {
    return faults.values().stream().mapToInt(Integer::intValue).sum();
  }

  /// Returns a human-readable summary.
  String summary() {
    return """
    %s%s, %d members, seed 0x%x, %d s
      calls: %s
      faults: %s
      %s
      lost to power failures: %d sectors, %d bytes of growth
      elections: %d terms with a leader
      snapshots: %d installed
      without an acknowledged write: %s in total, %s at most
      violations: %s
    """
        .formatted(
            settings.kind(),
            profileLabel(),
            settings.members(),
            settings.seed(),
            settings.duration().toSeconds(),
            formatCounts(calls),
            formatCounts(faults),
            healing.summary(),
            dataLoss.sectors(),
            dataLoss.truncatedBytes(),
            termsWithLeader,
            snapshots,
            seconds(unavailability.total()),
            seconds(unavailability.maxGap()),
            violations.isEmpty()
                ? "none"
                : violations.size() + ", see " + directory + formatViolations());
  }

  /// Returns a human-readable summary of one or more runs.
  static String total(List<Report> reports) {
    Map<FaultKind, Integer> faults = new TreeMap<>();
    for (Report report : reports) {
      report.faults.forEach((kind, count) -> faults.merge(kind, count, Integer::sum));
    }
    return """
    total of %d runs: %d acknowledged writes, %d faults, %d violations
      faults: %s
      %s
    """
        .formatted(
            reports.size(),
            reports.stream().mapToLong(Report::acknowledgedWrites).sum(),
            reports.stream().mapToInt(Report::faultCount).sum(),
            reports.stream().mapToInt(report -> report.violations.size()).sum(),
            formatCounts(faults),
            reports.stream().map(Report::healing).reduce(Healing::plus).orElseThrow().summary());
  }

  private String profileLabel() {
    return settings.profile() == Profile.MINIMAL ? "" : " " + settings.profile();
  }

  private static String formatCounts(Map<?, ? extends Number> numbers) {
    return numbers.entrySet().stream()
        .map(entry -> entry.getKey() + " " + entry.getValue())
        .collect(Collectors.joining(", "));
  }

  static String seconds(Duration duration) {
    return "%.1f s".formatted(duration.toMillis() / 1e3);
  }

  private String formatViolations() {
    return violations.stream()
        .limit(MAX_SHOWN_VIOLATIONS)
        .map(violation -> "\n    " + violation.replace("\0", "\\0"))
        .collect(Collectors.joining());
  }

  /// Formats the run as a Markdown table row for `--ledger`.
  String row(String date, String commit) {
    return "| %s | %s | %s%s | %d | 0x%x | %d | %d | %d | %d | %d | %s | %s |%n"
        .formatted(
            date,
            commit,
            settings.kind(),
            profileLabel(),
            settings.members(),
            settings.seed(),
            settings.duration().toSeconds(),
            acknowledgedWrites(),
            faultCount(),
            termsWithLeader,
            snapshots,
            seconds(unavailability.total()),
            violations.isEmpty() ? "none" : Integer.toString(violations.size()));
  }
}
