package io.kvorum.benchmarks.steady;

import java.util.Locale;

/// A measured value and its limit.
///
/// @param what a description of the value
/// @param details the raw numbers it was computed from
/// @param value the result, which must not exceed `bar`
/// @param unit the unit suffix for both
record Finding(String what, String details, double value, double bar, String unit) {
  static final String HEADING =
      "| measurement | details | result | limit | |\n|---|---|---|---|---|";

  String row() {
    return String.format(
        Locale.ROOT,
        "| %s | %s | %.2f%s | ≤ %s%s | %s |",
        what,
        details,
        value,
        unit,
        bar == Math.rint(bar) ? Long.toString(Math.round(bar)) : Double.toString(bar),
        unit,
        value <= bar ? "" : "missed");
  }
}
