package io.kvorum.benchmarks.calls;

import io.kvorum.benchmarks.Figures;
import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.calls.RowTimer.Result;
import io.kvorum.benchmarks.calls.RowTimer.Timing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Collects the results of the suite, and writes them as one Markdown table.
final class CallsReport {
  private static final double MIN_SPEED = 0.9;

  private final List<Result> results = new ArrayList<>();

  void add(Result result) {
    results.add(result);
    System.out.println(line(result));
    result
        .difference()
        .ifPresent(difference -> System.out.println("the responses differ: " + difference));
  }

  boolean hasDifferences() {
    return results.stream().anyMatch(result -> result.difference().isPresent());
  }

  /// @param syncMillis what one sync of the members' disk takes
  void write(Path file, String heading, double syncMillis) throws IOException {
    List<Double> speeds = results.stream().map(Result::speed).filter(Double::isFinite).toList();
    String summary =
        "%d rows have a baseline. Their median speed is %s, and %d are below %s. A sync of this disk takes %s ms."
            .formatted(
                speeds.size(),
                speeds.isEmpty() ? "undefined" : Figures.format(Median.of(speeds)),
                speeds.stream().filter(speed -> speed < MIN_SPEED).count(),
                MIN_SPEED,
                Figures.format(syncMillis));
    System.out.println(summary);
    List<String> lines = new ArrayList<>(List.of(heading, "", summary, ""));
    lines.add(
        "| call | via | store | clients | baseline, ms | Kvorum, ms | speed | baseline's CPU, ms | Kvorum's CPU, ms |");
    lines.add("|---|---|---|--:|--:|--:|--:|--:|--:|");
    results.forEach(result -> lines.add(line(result)));
    Files.write(file, lines);
  }

  private static String line(Result result) {
    Row row = result.row();
    Timing baseline = result.baseline().orElse(new Timing(Double.NaN, Double.NaN));
    return "| %s | %s | %s | %d | %s | %s | %s | %s | %s |"
        .formatted(
            row.call(),
            row.via(),
            row.store(),
            row.clients(),
            Figures.format(baseline.millis()),
            Figures.format(result.kvorum().millis()),
            result.difference().isPresent() ? "differs" : Figures.format(result.speed()),
            Figures.format(baseline.cpuMillis()),
            Figures.format(result.kvorum().cpuMillis()));
  }
}
