package io.kvorum.benchmarks.steady;

import static java.util.Objects.requireNonNull;

import io.kvorum.benchmarks.Provenance;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Runs the selected measurements of this package and overwrites the previous results.
public final class Steadiness {
  private static final Map<String, Measurement> ALL =
      new TreeMap<>(
          Map.of(
              "compaction", Compacting::measure,
              "latewatch", LateWatching::measure,
              "pauses", Pauses::measure,
              "size", Sizes::measure));

  private Steadiness() {}

  @FunctionalInterface
  private interface Measurement {
    List<Finding> of(LoneMember lone) throws IOException, InterruptedException;
  }

  /// Runs the measurements, printing results as they arrive and writing them to the results file.
  ///
  /// @param names the measurements to run; all of them if empty
  public static void main(String[] names) throws IOException, InterruptedException {
    List<String> wanted = names.length == 0 ? List.copyOf(ALL.keySet()) : List.of(names);
    if (!ALL.keySet().containsAll(wanted)) {
      System.err.println("available measurements: " + ALL.keySet() + "; requested: " + wanted);
      System.exit(2);
    }
    List<String> lines = new ArrayList<>();
    lines.add("# Single-member performance stability");
    lines.add("");
    lines.add("`benchmarks/run steadiness " + String.join(" ", wanted) + "`  ");
    lines.add(
        Provenance.line() + ". Explanation: [performance](../../docs/reference/performance.md).");
    lines.add("");
    lines.add(Finding.HEADING);
    for (String name : wanted) {
      System.out.println(name + ":");
      try (LoneMember lone = new LoneMember()) {
        for (Finding finding : requireNonNull(ALL.get(name)).of(lone)) {
          System.out.println(finding.row());
          lines.add(finding.row());
        }
      }
    }
    Path results = Provenance.root().resolve("benchmarks/results/steadiness.md");
    Files.write(results, lines);
    System.out.println(results);
  }
}
