package io.kvorum.benchmarks.compare;

import com.google.errorprone.annotations.FormatMethod;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Plots Kvorum's improvement over etcd as a log-scale bar chart with one bar per table row.
/// Markers show the required ratio and the stretch goal.
final class RatioPlot {
  private static final int WIDTH = 900;
  private static final int LEFT = 420; // right edge of the labels
  private static final int ROW = 26;
  private static final int TOP = 60;
  private static final double LEAST = 0.25; // the ratio at the left edge
  private static final double MOST = 32;
  private static final double[] GRID = {0.25, 0.5, 1, 2, 4, 8, 16, 32};

  private final Comparison comparison;
  private final String provenance;
  private final List<String> elements = new ArrayList<>();

  RatioPlot(Comparison comparison, String provenance) {
    this.comparison = comparison;
    this.provenance = provenance;
  }

  String svg() {
    int rows = comparison.cases().stream().mapToInt(one -> one.bars().size()).sum();
    int height = TOP + rows * ROW + 30;
    elements.add(
        """
        <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">
        <rect width="100%%" height="100%%" fill="white"/>"""
            .formatted(WIDTH, height));
    text(10, 20, "start", "Improvement over etcd; dark marker: target, light marker: goal");
    text(10, 38, "start", provenance);
    for (double times : GRID) {
      element(
          "<line x1=\"%.1f\" x2=\"%.1f\" y1=\"%d\" y2=\"%d\" stroke=\"%s\"/>",
          x(times), x(times), TOP - 5, TOP + rows * ROW, times == 1 ? "#444" : "#ddd");
      text(x(times), TOP + rows * ROW + 16, "middle", number(times) + "×");
    }
    int y = TOP;
    for (Case one : comparison.cases()) {
      for (Bar bar : one.bars()) {
        row(one, bar, y);
        y += ROW;
      }
    }
    elements.add("</svg>");
    return String.join("\n", elements) + "\n";
  }

  private void row(Case one, Bar bar, int y) {
    double ratio = comparison.ratio(one, bar.figure());
    double times = better(bar, ratio);
    text(LEFT - 8, y + 15, "end", one.name() + ": " + bar.figure().label);
    if (Double.isNaN(times)) { // both servers failed
      return;
    }
    double from = Math.min(x(1), x(times));
    element(
        "<rect x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\" fill=\"%s\"/>",
        from,
        y + 3,
        Math.abs(x(times) - x(1)),
        ROW - 8,
        comparison.holds(one, bar) ? "#5a9" : "#d66");
    mark(better(bar, bar.limit()), y, "#222");
    mark(better(bar, bar.aim()), y, "#999");
    text(Math.max(x(1), x(times)) + 6, y + 15, "start", "%.2f".formatted(times));
  }

  private static double better(Bar bar, double ratio) {
    return bar.figure().moreIsBetter ? ratio : 1 / ratio;
  }

  private void mark(double times, int y, String colour) {
    if (Double.isNaN(times)) { // the target is not a ratio
      return;
    }
    element(
        "<line x1=\"%.1f\" x2=\"%.1f\" y1=\"%d\" y2=\"%d\" stroke=\"%s\" stroke-width=\"2\"/>",
        x(times), x(times), y + 1, y + ROW - 3, colour);
  }

  private static double x(double times) {
    double share = Math.log(Math.clamp(times, LEAST, MOST) / LEAST) / Math.log(MOST / LEAST);
    return LEFT + share * (WIDTH - LEFT - 60);
  }

  private void text(double x, int y, String anchor, String words) {
    element(
        "<text x=\"%.1f\" y=\"%d\" text-anchor=\"%s\">%s</text>",
        x, y, anchor, words.replace("&", "&amp;").replace("<", "&lt;"));
  }

  private static String number(double value) {
    return value == Math.rint(value) ? Long.toString(Math.round(value)) : Double.toString(value);
  }

  @FormatMethod
  private void element(String format, Object... values) {
    elements.add(String.format(Locale.ROOT, format, values));
  }
}
