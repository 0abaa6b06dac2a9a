package io.kvorum.benchmarks.cluster;

import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.RunInfo;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// The results table of a [CatchUpRunner]. Rows are printed as they are added, and the whole table
/// is appended to the results file at the end.
final class CatchUpReport {
  private final PrintStream out;
  private final List<String> lines = new ArrayList<>();
  private final Map<String, List<Double>> seconds = new LinkedHashMap<>(); // in insertion order

  /// Starts a report.
  ///
  /// @param command the command line that reproduces the report
  CatchUpReport(PrintStream out, String command, String description) throws IOException {
    this.out = out;
    lines.add("");
    lines.add("## `benchmarks/run " + command + "`");
    lines.add("");
    lines.add(RunInfo.summary() + ".");
    lines.add(description);
    lines.add("");
    lines.add(
        "| round | server | seconds | joiner: CPU s | peak MiB | after | leader: CPU s | peak MiB |"
            + " after |");
    lines.add("|---|---|---|---|---|---|---|---|---|");
    lines.forEach(out::println);
  }

  void add(int round, String candidate, CatchUpResult result) {
    emit("| %d | %s | %s |".formatted(round, candidate, result.row()));
    seconds.computeIfAbsent(candidate, _ -> new ArrayList<>()).add(result.time().toMillis() / 1e3);
  }

  private void emit(String line) {
    out.println(line);
    lines.add(line);
  }

  /// Prints the median of every other cluster relative to that of `baseline`.
  void compareWith(String baseline) {
    emit("");
    seconds.forEach(
        (candidate, _) -> {
          if (!candidate.equals(baseline)) {
            emit(
                String.format(
                    Locale.ROOT,
                    "%s: median %.2f s, %s %.2f s, ratio %.2f.",
                    candidate,
                    median(candidate),
                    baseline,
                    median(baseline),
                    median(candidate) / median(baseline)));
          }
        });
  }

  private double median(String candidate) {
    return Median.of(seconds.getOrDefault(candidate, List.of()));
  }

  /// Appends the whole report to a file.
  void appendTo(Path file) throws IOException {
    var _ =
        Files.write(
            file,
            lines,
            StandardCharsets.UTF_8,
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND);
  }
}
