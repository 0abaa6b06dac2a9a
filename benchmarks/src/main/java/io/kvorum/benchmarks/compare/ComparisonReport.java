package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.load.LoadResult.Second;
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

/// Writes a comparison as Markdown tables, a plot and a CSV file of raw results.
final class ComparisonReport {
  /// The warm-up seconds shown in the cold-start table.
  private static final int[] COLD = {1, 2, 3, 5, 10, 20};

  private final Comparison comparison;
  private final String command;
  private final String provenance;

  /// Creates the report.
  ///
  /// @param provenance describes the machine and the versions of both servers
  ComparisonReport(Comparison comparison, String command, String provenance) {
    this.comparison = comparison;
    this.command = command;
    this.provenance = provenance;
  }

  void print(PrintStream out) {
    lines().forEach(out::println);
  }

  /// Writes `name.md`, `name.svg` and `name.csv`, overwriting earlier results.
  void write(Path directory, String name) throws IOException {
    List<String> page = new ArrayList<>(lines());
    page.add("");
    page.add("![ratios](%s.svg)".formatted(name));
    var _ = Files.createDirectories(directory);
    var _ = Files.write(directory.resolve(name + ".md"), page);
    var _ = Files.write(directory.resolve(name + ".csv"), everything());
    var _ =
        Files.writeString(
            directory.resolve(name + ".svg"), new RatioPlot(comparison, provenance).svg());
  }

  private List<String> lines() {
    List<String> lines = new ArrayList<>();
    lines.add("# `" + command + "`");
    lines.add("");
    lines.add(provenance + ". Medians of all rounds; values have 256 B unless stated otherwise.");
    lines.add("");
    lines.add("| case | metric | etcd | Kvorum | ratio | target | goal | |");
    lines.add("|---|---|---|---|---|---|---|---|");
    for (Case one : comparison.cases()) {
      for (Bar bar : one.bars()) {
        lines.add(row(one, bar));
      }
    }
    lines.add("");
    lines.add("Other metrics from the same rounds:");
    lines.add("");
    lines.add("| case | server | " + header() + " |");
    lines.add("|---|---|" + "---|".repeat(figures().size()));
    for (Case one : comparison.cases()) {
      for (ServerKind server : ServerKind.values()) {
        lines.add("| %s | %s | %s |".formatted(one.name(), server, medians(one, server)));
      }
    }
    lines.addAll(coldLines());
    return lines;
  }

  private List<String> coldLines() {
    List<String> rows = new ArrayList<>();
    for (Case one : comparison.cases()) {
      for (ServerKind server : ServerKind.values()) {
        List<Second> cold = comparison.turns(one, server).cold();
        if (!cold.isEmpty()) {
          rows.add("| %s | %s | %s |".formatted(one.name(), server, cold(cold)));
        }
      }
    }
    if (!rows.isEmpty()) {
      rows.addAll(
          0,
          List.of(
              "",
              "Cold start: operations in the given second of the warm-up.",
              "",
              "| case | server | " + coldHeader() + " |",
              "|---|---|" + "---|".repeat(COLD.length)));
    }
    return rows;
  }

  private String row(Case one, Bar bar) {
    double ratio = comparison.ratio(one, bar.figure());
    return "| %s | %s | %s | %s | %s | %s | %s | %s |"
        .formatted(
            one.name(),
            bar.figure().label,
            plain(comparison.median(one, ServerKind.ETCD, bar.figure())),
            plain(comparison.median(one, ServerKind.KVORUM, bar.figure())),
            Double.isFinite(ratio) ? String.format(Locale.ROOT, "**%.2f**", ratio) : "",
            bar.words(),
            bar.aimWords(),
            bar.reachesAim(ratio) ? "goal reached" : comparison.holds(one, bar) ? "met" : "MISSED");
  }

  /// Returns the metrics reported by at least one case.
  private List<Figure> figures() {
    return Stream.of(Figure.values()).filter(comparison::has).toList();
  }

  private String header() {
    return figures().stream().map(figure -> figure.label).collect(Collectors.joining(" | "));
  }

  private String medians(Case one, ServerKind server) {
    return figures().stream()
        .map(figure -> plain(comparison.median(one, server, figure)))
        .collect(Collectors.joining(" | "));
  }

  private static String coldHeader() {
    List<String> names = new ArrayList<>();
    for (int second : COLD) {
      names.add(second + " s");
    }
    return String.join(" | ", names);
  }

  private static String cold(List<Second> seconds) {
    List<String> counts = new ArrayList<>();
    for (int second : COLD) {
      counts.add(
          second <= seconds.size()
              ? String.format(Locale.ROOT, "%,d", seconds.get(second - 1).operations())
              : "");
    }
    return String.join(" | ", counts);
  }

  /// Returns the CSV lines, one per round and metric.
  private List<String> everything() {
    List<String> lines = new ArrayList<>();
    lines.add("case,server,round,figure,value");
    for (Case one : comparison.cases()) {
      for (ServerKind server : ServerKind.values()) {
        List<Map<Figure, Double>> rounds = comparison.turns(one, server).figures();
        for (int round = 1; round <= rounds.size(); round++) {
          for (Map.Entry<Figure, Double> figure : new TreeMap<>(rounds.get(round - 1)).entrySet()) {
            lines.add(
                String.format(
                    Locale.ROOT,
                    "\"%s\",%s,%d,%s,%.4f",
                    one.name(),
                    server,
                    round,
                    figure.getKey(),
                    figure.getValue()));
          }
        }
      }
    }
    return lines;
  }

  static String plain(Map<Figure, Double> figures) {
    return new TreeMap<>(figures)
        .entrySet().stream()
            .map(figure -> plain(figure.getValue()) + " " + figure.getKey().label)
            .collect(Collectors.joining(", "));
  }

  /// Formats a number with three significant digits, or its whole integer part if that is longer.
  /// NaN yields an empty string, and the infinite latency of failed requests yields "fails".
  private static String plain(double value) {
    if (Double.isNaN(value)) {
      return "";
    }
    if (Double.isInfinite(value)) {
      return "fails";
    }
    if (value == 0) {
      return "0";
    }
    double size = Math.abs(value);
    return String.format(
        Locale.ROOT,
        size >= 100 ? "%,.0f" : size >= 10 ? "%.1f" : size >= 1 ? "%.2f" : "%.3f",
        value);
  }
}
