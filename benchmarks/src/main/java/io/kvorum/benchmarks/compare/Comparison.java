package io.kvorum.benchmarks.compare;

import io.kvorum.e2e.ServerKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The results of a comparison, with cases in the order they were measured.
final class Comparison {
  private final List<Round> rounds = new ArrayList<>();

  private record Round(
      BenchmarkCase benchmarkCase, ServerKind server, Map<BenchmarkMetric, Double> metrics) {}

  void recordRound(
      BenchmarkCase benchmarkCase, ServerKind server, Map<BenchmarkMetric, Double> metrics) {
    rounds.add(new Round(benchmarkCase, server, metrics));
  }

  List<BenchmarkCase> cases() {
    return rounds.stream().map(Round::benchmarkCase).distinct().toList();
  }

  /// Returns the metrics that a case has reported for either server.
  List<BenchmarkMetric> metrics(BenchmarkCase benchmarkCase) {
    return rounds.stream()
        .filter(round -> round.benchmarkCase().equals(benchmarkCase))
        .flatMap(round -> round.metrics().keySet().stream())
        .distinct()
        .sorted()
        .toList();
  }

  /// Returns a metric's value in each round, which is NaN if that round has not reported it.
  List<Double> rounds(BenchmarkCase benchmarkCase, ServerKind server, BenchmarkMetric metric) {
    return rounds.stream()
        .filter(round -> round.benchmarkCase().equals(benchmarkCase) && round.server() == server)
        .map(round -> round.metrics().getOrDefault(metric, Double.NaN))
        .toList();
  }
}
