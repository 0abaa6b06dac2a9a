package io.kvorum.benchmarks.cluster;

import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.Provenance;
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

/// The results table of an [ArrivalContest]. Rows are printed as they are added, and the whole
/// table is appended to the results file at the end.
final class ArrivalReport {
  private final PrintStream out;
  private final List<String> lines = new ArrayList<>();
  private final Map<String, List<Double>> seconds = new LinkedHashMap<>(); // in insertion order

  /// Starts a report.
  ///
  /// @param command the command line that reproduces the report
  ArrivalReport(PrintStream out, String command, String what) throws IOException {
    this.out = out;
    lines.add("");
    lines.add("## `benchmarks/run " + command + "`");
    lines.add("");
    lines.add(Provenance.line() + ".");
    lines.add(what);
    lines.add("");
    lines.add(
        "| round | server | seconds | joiner: CPU s | peak MiB | after | leader: CPU s | peak MiB |"
            + " after |");
    lines.add("|---|---|---|---|---|---|---|---|---|");
    lines.forEach(out::println);
  }

  void add(int round, String contestant, Arrival arrival) {
    say("| %d | %s | %s |".formatted(round, contestant, arrival.row()));
    seconds
        .computeIfAbsent(contestant, _ -> new ArrayList<>())
        .add(arrival.time().toMillis() / 1e3);
  }

  private void say(String line) {
    out.println(line);
    lines.add(line);
  }

  /// Prints the median of every other cluster relative to that of `peer`.
  void compareWith(String peer) {
    say("");
    seconds.forEach(
        (contestant, _) -> {
          if (!contestant.equals(peer)) {
            say(
                String.format(
                    Locale.ROOT,
                    "%s: median %.2f s, %s %.2f s, ratio %.2f.",
                    contestant,
                    median(contestant),
                    peer,
                    median(peer),
                    median(contestant) / median(peer)));
          }
        });
  }

  private double median(String contestant) {
    return Median.of(seconds.getOrDefault(contestant, List.of()));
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
