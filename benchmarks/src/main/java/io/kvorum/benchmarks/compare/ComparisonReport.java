package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.Figures;
import io.kvorum.e2e.ServerKind;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Writes a comparison as Markdown tables and a CSV file of raw results.
final class ComparisonReport {
  private final Comparison comparison;
  private final String command;
  private final String runInfo;

  /// Creates the report.
  ///
  /// @param runInfo describes the machine and the versions of both servers
  ComparisonReport(Comparison comparison, String command, String runInfo) {
    this.comparison = comparison;
    this.command = command;
    this.runInfo = runInfo;
  }

  void print(PrintStream out) {
    lines().forEach(out::println);
  }

  /// Writes `name.md` and `name.csv`, overwriting earlier results.
  void write(Path directory, String name) throws IOException {
    var _ = Files.createDirectories(directory);
    var _ = Files.write(directory.resolve(name + ".md"), lines());
    var _ = Files.write(directory.resolve(name + ".csv"), csvLines());
  }

  private List<String> lines() {
    List<String> lines = new ArrayList<>();
    lines.add("# `" + command + "`");
    lines.add("");
    lines.add(
        runInfo
            + ". Medians of all rounds, except that counts are totals and maxima are overall. Values are 256 B unless the case or its load says otherwise.");
    lines.add("");
    lines.add("| case | metric | etcd | Kvorum | ratio |");
    lines.add("|---|---|---|---|---|");
    for (BenchmarkCase benchmarkCase : comparison.cases()) {
      for (BenchmarkMetric metric : benchmarkCase.ratios()) {
        lines.add(row(benchmarkCase, metric));
      }
    }
    lines.add("");
    lines.add("Other metrics from the same rounds:");
    lines.add("");
    lines.add("| case | server | " + header() + " |");
    lines.add("|---|---|" + "---|".repeat(metrics().size()));
    for (BenchmarkCase benchmarkCase : comparison.cases()) {
      for (ServerKind server : ServerKind.values()) {
        lines.add(
            "| %s | %s | %s |"
                .formatted(benchmarkCase.name(), server, summaries(benchmarkCase, server)));
      }
    }
    return lines;
  }

  private String row(BenchmarkCase benchmarkCase, BenchmarkMetric metric) {
    double ratio = comparison.ratio(benchmarkCase, metric);
    return "| %s | %s | %s | %s | %s |"
        .formatted(
            benchmarkCase.name(),
            metric.label,
            Figures.format(comparison.summary(benchmarkCase, ServerKind.ETCD, metric)),
            Figures.format(comparison.summary(benchmarkCase, ServerKind.KVORUM, metric)),
            Double.isFinite(ratio) ? String.format(Locale.ROOT, "**%.2f**", ratio) : "");
  }

  /// Returns the metrics reported by at least one case.
  private List<BenchmarkMetric> metrics() {
    return Stream.of(BenchmarkMetric.values()).filter(comparison::hasMetric).toList();
  }

  private String header() {
    return metrics().stream().map(metric -> metric.label).collect(Collectors.joining(" | "));
  }

  private String summaries(BenchmarkCase benchmarkCase, ServerKind server) {
    return metrics().stream()
        .map(metric -> Figures.format(comparison.summary(benchmarkCase, server, metric)))
        .collect(Collectors.joining(" | "));
  }

  /// Returns the CSV lines, one per round and metric.
  private List<String> csvLines() {
    List<String> lines = new ArrayList<>();
    lines.add("case,server,round,figure,value");
    for (BenchmarkCase benchmarkCase : comparison.cases()) {
      for (ServerKind server : ServerKind.values()) {
        List<Map<BenchmarkMetric, Double>> rounds =
            comparison.results(benchmarkCase, server).metrics();
        for (int round = 1; round <= rounds.size(); round++) {
          for (Map.Entry<BenchmarkMetric, Double> metric :
              new TreeMap<>(rounds.get(round - 1)).entrySet()) {
            lines.add(
                String.format(
                    Locale.ROOT,
                    "\"%s\",%s,%d,%s,%.4f",
                    benchmarkCase.name(),
                    server,
                    round,
                    metric.getKey(),
                    metric.getValue()));
          }
        }
      }
    }
    return lines;
  }

  static String format(Map<BenchmarkMetric, Double> metrics) {
    return new TreeMap<>(metrics)
        .entrySet().stream()
            .map(metric -> Figures.format(metric.getValue()) + " " + metric.getKey().label)
            .collect(Collectors.joining(", "));
  }
}
