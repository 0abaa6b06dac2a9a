package io.kvorum.benchmarks.steady;

import java.util.Locale;

/// A measured value and its limit.
///
/// @param description a description of the value
/// @param details the raw numbers it was computed from
/// @param value the result, which must not exceed `limit`
/// @param unit the unit suffix for both
record MeasurementResult(
    String description, String details, double value, double limit, String unit) {
  static final String TABLE_HEADER =
      "| measurement | details | result | limit | |\n|---|---|---|---|---|";

  String row() {
    return String.format(
        Locale.ROOT,
        "| %s | %s | %.2f%s | ≤ %s%s | %s |",
        description,
        details,
        value,
        unit,
        limit == Math.rint(limit) ? Long.toString(Math.round(limit)) : Double.toString(limit),
        unit,
        value <= limit ? "" : "missed");
  }
}
