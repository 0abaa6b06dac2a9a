package io.kvorum.benchmarks.calls;

import io.kvorum.benchmarks.Figures;
import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.calls.RowTimer.Result;
import io.kvorum.benchmarks.calls.RowTimer.Timing;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Collects the results of the suite, and presents them as one table.
final class CallsReport {
  private static final double MIN_SPEED = 0.9;
  private static final List<String> HEADER =
      List.of(
          "call",
          "via",
          "store",
          "clients",
          "baseline, ms",
          "Kvorum, ms",
          "speed",
          "baseline's CPU, ms",
          "Kvorum's CPU, ms");

  private final List<Result> results = new ArrayList<>();

  void add(Result result) {
    results.add(result);
    System.out.println(String.join(" | ", cells(result)));
    result
        .difference()
        .ifPresent(difference -> System.out.println("the responses differ: " + difference));
  }

  boolean hasDifferences() {
    return results.stream().anyMatch(result -> result.difference().isPresent());
  }

  /// @param syncMillis what one sync of the members' disk takes
  void printSummary(double syncMillis) {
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
  }

  /// Returns a header, and a row for each result.
  List<List<String>> rows() {
    return Stream.concat(Stream.of(HEADER), results.stream().map(CallsReport::cells)).toList();
  }

  private static List<String> cells(Result result) {
    Row row = result.row();
    Timing baseline = result.baseline().orElse(new Timing(Double.NaN, Double.NaN));
    return List.of(
        row.call(),
        row.via(),
        row.store(),
        Integer.toString(row.clients()),
        Figures.format(baseline.millis()),
        Figures.format(result.kvorum().millis()),
        result.difference().isPresent() ? "differs" : Figures.format(result.speed()),
        Figures.format(baseline.cpuMillis()),
        Figures.format(result.kvorum().cpuMillis()));
  }
}
