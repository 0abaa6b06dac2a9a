package io.kvorum.benchmarks.steady;

import static java.util.Objects.requireNonNull;

import io.kvorum.benchmarks.RunInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Runs the selected measurements in this package and overwrites the previous results.
public final class StabilityBenchmark {
  private static final Map<String, Measurement> MEASUREMENTS =
      new TreeMap<>(
          Map.of(
              "compaction", CompactionImpact::measure,
              "latewatch", UnsyncedWatchImpact::measure,
              "pauses", JvmPauseImpact::measure,
              "size", KeyCountScaling::measure));

  private StabilityBenchmark() {}

  @FunctionalInterface
  private interface Measurement {
    List<MeasurementResult> run(SingleMemberFixture server)
        throws IOException, InterruptedException;
  }

  /// Runs the measurements, printing results as they arrive and writing them to the results file.
  ///
  /// @param names the measurements to run; all of them if empty
  public static void main(String[] names) throws IOException, InterruptedException {
    List<String> selected = names.length == 0 ? List.copyOf(MEASUREMENTS.keySet()) : List.of(names);
    if (!MEASUREMENTS.keySet().containsAll(selected)) {
      System.err.println(
          "available measurements: " + MEASUREMENTS.keySet() + "; requested: " + selected);
      System.exit(2);
    }
    List<String> lines = new ArrayList<>();
    lines.add("# Single-member performance stability");
    lines.add("");
    lines.add("`benchmarks/run steadiness " + String.join(" ", selected) + "`  ");
    lines.add(
        RunInfo.summary() + ". Explanation: [performance](../../docs/reference/performance.md).");
    lines.add("");
    lines.add(MeasurementResult.TABLE_HEADER);
    for (String name : selected) {
      System.out.println(name + ":");
      try (SingleMemberFixture server = new SingleMemberFixture()) {
        for (MeasurementResult result : requireNonNull(MEASUREMENTS.get(name)).run(server)) {
          System.out.println(result.row());
          lines.add(result.row());
        }
      }
    }
    Path results = RunInfo.root().resolve("benchmarks/results/steadiness.md");
    Files.write(results, lines);
    System.out.println(results);
  }
}
