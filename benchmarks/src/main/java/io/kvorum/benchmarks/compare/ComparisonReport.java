package io.kvorum.benchmarks.compare;

import static io.kvorum.e2e.ServerKind.ETCD;
import static io.kvorum.e2e.ServerKind.KVORUM;
import static java.util.stream.Collectors.joining;

import io.kvorum.benchmarks.Figures;
import io.kvorum.e2e.ServerKind;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Presents a comparison as tables.
record ComparisonReport(Comparison comparison) {
  /// Prints the metrics that each case is about.
  void print(PrintStream out) {
    out.println("| case | figure | etcd | Kvorum | ratio |\n|---|---|--:|--:|--:|");
    for (BenchmarkCase benchmarkCase : comparison.cases()) {
      for (BenchmarkMetric metric : benchmarkCase.ratios()) {
        out.println("| " + String.join(" | ", summary(benchmarkCase, metric)) + " |");
      }
    }
  }

  /// Returns a header, and a row for every metric that a case has reported.
  List<List<String>> rows() {
    List<List<String>> rows = new ArrayList<>();
    rows.add(
        List.of("case", "figure", "etcd", "Kvorum", "ratio", "etcd's rounds", "Kvorum's rounds"));
    for (BenchmarkCase benchmarkCase : comparison.cases()) {
      for (BenchmarkMetric metric : comparison.metrics(benchmarkCase)) {
        List<String> row = new ArrayList<>(summary(benchmarkCase, metric));
        row.add(rounds(benchmarkCase, ETCD, metric));
        row.add(rounds(benchmarkCase, KVORUM, metric));
        rows.add(row);
      }
    }
    return rows;
  }

  private List<String> summary(BenchmarkCase benchmarkCase, BenchmarkMetric metric) {
    double etcd = metric.summarize(comparison.rounds(benchmarkCase, ETCD, metric));
    double kvorum = metric.summarize(comparison.rounds(benchmarkCase, KVORUM, metric));
    boolean hasRatio = Double.isFinite(etcd) && Double.isFinite(kvorum / etcd);
    return List.of(
        benchmarkCase.name(),
        metric.label,
        Figures.format(etcd),
        Figures.format(kvorum),
        hasRatio ? Figures.format(kvorum / etcd) : "");
  }

  private String rounds(BenchmarkCase benchmarkCase, ServerKind server, BenchmarkMetric metric) {
    return comparison.rounds(benchmarkCase, server, metric).stream()
        .map(Figures::format)
        .collect(joining(" "));
  }

  static String format(Map<BenchmarkMetric, Double> metrics) {
    return new TreeMap<>(metrics)
        .entrySet().stream()
            .map(metric -> Figures.format(metric.getValue()) + " " + metric.getKey().label)
            .collect(joining(", "));
  }
}
