package io.kvorum.raft.simulation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.stream.Collectors;

/// The totals of a multi-seed run, for the console summary and the results file.
///
/// @param cpuSeconds CPU time of the simulation thread; less than `seconds` on a shared machine
record RunSummary(SeedRunner seedRunner, double seconds, double cpuSeconds) {
  private static final String HEADER =
      """
      # Simulation ledger

      Every row is one run of `raft/sim`; findings are fixed before the next row of a later commit. CPU seconds are
      those of the one thread that simulates.

      | date | commit | seeds | events | events/s | events/CPU s | seconds | never seen | findings |
      |---|---|---|---|---|---|---|---|---|
      """;

  String summary() {
    StringBuilder text = new StringBuilder();
    for (CoveragePoint point : CoveragePoint.values()) {
      text.append(
          String.format(Locale.ROOT, "%,14d  %s%n", seedRunner.coverage().of(point), point));
    }
    text.append(
        String.format(
            Locale.ROOT,
            "%d seeds, %d events in %.0f s: %.0f events/s, %.0f per CPU second; traces %016x%n",
            seedRunner.seeds(),
            seedRunner.events(),
            seconds,
            seedRunner.events() / seconds,
            seedRunner.events() / cpuSeconds,
            seedRunner.traceHash()));
    text.append("seeds with a replacement or repair: ").append(seedRunner.selfHealedSeeds());
    text.append('\n');
    text.append("never seen: ").append(uncovered()).append("; findings: ").append(findings());
    return text.toString();
  }

  /// Adds a row to the Markdown file, which is created if it is missing.
  void appendTo(Path resultsFile, String commit) throws IOException {
    if (!Files.exists(resultsFile)) {
      Files.writeString(resultsFile, HEADER);
    }
    String row =
        String.format(
            Locale.ROOT,
            "| %s | %s | %d | %d | %.0f | %.0f | %.0f | %s | %s |%n",
            LocalDate.now(ZoneOffset.UTC),
            commit,
            seedRunner.seeds(),
            seedRunner.events(),
            seedRunner.events() / seconds,
            seedRunner.events() / cpuSeconds,
            seconds,
            uncovered(),
            findings());
    Files.writeString(resultsFile, row, StandardOpenOption.APPEND);
  }

  private String uncovered() {
    return seedRunner.coverage().uncovered().isEmpty()
        ? "none"
        : seedRunner.coverage().uncovered().toString();
  }

  private String findings() {
    if (seedRunner.failures().isEmpty()) {
      return "none";
    }
    return seedRunner.failures().stream()
        .map(failed ->
            failed.failure().orElseThrow().invariant()
                + " 0x"
                + Long.toHexString(failed.scenario().seed()))
        .collect(Collectors.joining(", "));
  }
}
