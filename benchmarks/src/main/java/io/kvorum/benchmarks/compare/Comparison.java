package io.kvorum.benchmarks.compare;

import io.kvorum.e2e.ServerKind;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The results of a comparison, with cases in the order they were measured.
final class Comparison {
  private final Map<BenchmarkCase, Map<ServerKind, ServerResults>> cases = new LinkedHashMap<>();

  /// The results of one server in one case.
  ///
  /// @param metrics one map per round
  record ServerResults(List<Map<BenchmarkMetric, Double>> metrics) {
    /// Returns a metric's summary of all rounds, or NaN if the case does not report it.
    double summary(BenchmarkMetric metric) {
      return metric.summarize(
          metrics.stream().map(round -> round.getOrDefault(metric, Double.NaN)).toList());
    }
  }

  void recordRound(
      BenchmarkCase benchmarkCase, ServerKind server, Map<BenchmarkMetric, Double> metrics) {
    cases
        .computeIfAbsent(benchmarkCase, _ -> new EnumMap<>(ServerKind.class))
        .computeIfAbsent(server, _ -> new ServerResults(new ArrayList<>()))
        .metrics()
        .add(metrics);
  }

  List<BenchmarkCase> cases() {
    return List.copyOf(cases.keySet());
  }

  ServerResults results(BenchmarkCase benchmarkCase, ServerKind server) {
    ServerResults results = cases.getOrDefault(benchmarkCase, Map.of()).get(server);
    if (results == null) {
      throw new IllegalArgumentException(benchmarkCase.name() + " was not measured");
    }
    return results;
  }

  boolean hasMetric(BenchmarkMetric metric) {
    return cases.values().stream()
        .flatMap(servers -> servers.values().stream())
        .flatMap(results -> results.metrics().stream())
        .anyMatch(metrics -> metrics.containsKey(metric));
  }

  double summary(BenchmarkCase benchmarkCase, ServerKind server, BenchmarkMetric metric) {
    return results(benchmarkCase, server).summary(metric);
  }

  /// Kvorum's summary divided by etcd's.
  double ratio(BenchmarkCase benchmarkCase, BenchmarkMetric metric) {
    return summary(benchmarkCase, ServerKind.KVORUM, metric)
        / summary(benchmarkCase, ServerKind.ETCD, metric);
  }
}
