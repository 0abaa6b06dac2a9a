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
  private static final int ROW_HEIGHT = 26;
  private static final int TOP = 60;
  private static final double MIN_RATIO = 0.25; // the ratio at the left edge
  private static final double MAX_RATIO = 32;
  private static final double[] GRID = {0.25, 0.5, 1, 2, 4, 8, 16, 32};

  private final Comparison comparison;
  private final String runInfo;
  private final List<String> elements = new ArrayList<>();

  RatioPlot(Comparison comparison, String runInfo) {
    this.comparison = comparison;
    this.runInfo = runInfo;
  }

  String toSvg() {
    int rows =
        comparison.cases().stream()
            .mapToInt(benchmarkCase -> benchmarkCase.thresholds().size())
            .sum();
    int height = TOP + rows * ROW_HEIGHT + 30;
    elements.add(
        """
        <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">
        <rect width="100%%" height="100%%" fill="white"/>"""
            .formatted(WIDTH, height));
    drawText(10, 20, "start", "Improvement over etcd; dark marker: target, light marker: goal");
    drawText(10, 38, "start", runInfo);
    for (double factor : GRID) {
      addElement(
          "<line x1=\"%.1f\" x2=\"%.1f\" y1=\"%d\" y2=\"%d\" stroke=\"%s\"/>",
          x(factor), x(factor), TOP - 5, TOP + rows * ROW_HEIGHT, factor == 1 ? "#444" : "#ddd");
      drawText(x(factor), TOP + rows * ROW_HEIGHT + 16, "middle", formatNumber(factor) + "×");
    }
    int y = TOP;
    for (BenchmarkCase benchmarkCase : comparison.cases()) {
      for (Threshold threshold : benchmarkCase.thresholds()) {
        drawRow(benchmarkCase, threshold, y);
        y += ROW_HEIGHT;
      }
    }
    elements.add("</svg>");
    return String.join("\n", elements) + "\n";
  }

  private void drawRow(BenchmarkCase benchmarkCase, Threshold threshold, int y) {
    double ratio = comparison.ratio(benchmarkCase, threshold.metric());
    double factor = improvement(threshold, ratio);
    drawText(LEFT - 8, y + 15, "end", benchmarkCase.name() + ": " + threshold.metric().label);
    if (Double.isNaN(factor)) { // both servers failed
      return;
    }
    double from = Math.min(x(1), x(factor));
    addElement(
        "<rect x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\" fill=\"%s\"/>",
        from,
        y + 3,
        Math.abs(x(factor) - x(1)),
        ROW_HEIGHT - 8,
        comparison.isMet(benchmarkCase, threshold) ? "#5a9" : "#d66");
    drawMarker(improvement(threshold, threshold.limit()), y, "#222");
    drawMarker(improvement(threshold, threshold.goal()), y, "#999");
    drawText(Math.max(x(1), x(factor)) + 6, y + 15, "start", "%.2f".formatted(factor));
  }

  private static double improvement(Threshold threshold, double ratio) {
    return threshold.metric().higherIsBetter ? ratio : 1 / ratio;
  }

  private void drawMarker(double factor, int y, String color) {
    if (Double.isNaN(factor)) { // the target is not a ratio
      return;
    }
    addElement(
        "<line x1=\"%.1f\" x2=\"%.1f\" y1=\"%d\" y2=\"%d\" stroke=\"%s\" stroke-width=\"2\"/>",
        x(factor), x(factor), y + 1, y + ROW_HEIGHT - 3, color);
  }

  private static double x(double factor) {
    double fraction =
        Math.log(Math.clamp(factor, MIN_RATIO, MAX_RATIO) / MIN_RATIO)
            / Math.log(MAX_RATIO / MIN_RATIO);
    return LEFT + fraction * (WIDTH - LEFT - 60);
  }

  private void drawText(double x, int y, String anchor, String label) {
    addElement(
        "<text x=\"%.1f\" y=\"%d\" text-anchor=\"%s\">%s</text>",
        x, y, anchor, label.replace("&", "&amp;").replace("<", "&lt;"));
  }

  private static String formatNumber(double value) {
    return value == Math.rint(value) ? Long.toString(Math.round(value)) : Double.toString(value);
  }

  @FormatMethod
  private void addElement(String format, Object... values) {
    elements.add(String.format(Locale.ROOT, format, values));
  }
}
