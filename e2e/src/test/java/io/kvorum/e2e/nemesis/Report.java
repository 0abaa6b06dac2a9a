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
    PowerFailure.DataLoss dataLoss,
    int termsWithLeader,
    long snapshots,
    Unavailability unavailability,
    List<String> violations) {
  private static final int MAX_SHOWN_VIOLATIONS = 20;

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
          lost to power failures: %d sectors, %d bytes of growth
          elections: %d terms with a leader
          snapshots: %d installed
          without an acknowledged write: %s in total, %s at most
          violations: %s
        """
        .formatted(
            settings.kind(),
            tlsLabel(),
            settings.members(),
            settings.seed(),
            settings.duration().toSeconds(),
            formatCounts(calls),
            formatCounts(faults),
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

  private String tlsLabel() {
    return settings.usesTls() ? " with TLS" : "";
  }

  private static String formatCounts(Map<?, ? extends Number> numbers) {
    return numbers.entrySet().stream()
        .map(entry -> entry.getKey() + " " + entry.getValue())
        .collect(Collectors.joining(", "));
  }

  private static String seconds(Duration duration) {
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
            tlsLabel(),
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
