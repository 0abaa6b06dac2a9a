package io.kvorum.benchmarks;

import java.util.Locale;

/// Formats the results of benchmarks.
public final class Figures {
  private Figures() {}

  /// Formats a number with three significant digits, or its whole integer part if that is longer.
  /// NaN yields an empty string, and the infinite latency of failed requests yields "fails".
  public static String format(double value) {
    if (Double.isNaN(value)) {
      return "";
    }
    if (Double.isInfinite(value)) {
      return "fails";
    }
    double magnitude = Math.abs(value);
    boolean isWhole = magnitude >= 100 || value == Math.rint(value);
    return String.format(
        Locale.ROOT,
        isWhole ? "%.0f" : magnitude >= 10 ? "%.1f" : magnitude >= 1 ? "%.2f" : "%.3f",
        value);
  }
}
