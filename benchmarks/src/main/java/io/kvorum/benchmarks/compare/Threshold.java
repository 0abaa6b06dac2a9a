package io.kvorum.benchmarks.compare;

/// The Kvorum-to-etcd ratio that a metric must reach (`limit`) and its stretch goal (`goal`).
/// Components that do not apply are NaN, which fails every comparison.
///
/// @param millis an absolute latency that meets the target regardless of etcd's
record Threshold(BenchmarkMetric metric, double limit, double goal, double millis) {
  Threshold(BenchmarkMetric metric, double limit, double goal) {
    this(metric, limit, goal, Double.NaN);
  }

  Threshold(BenchmarkMetric metric, double limit) {
    this(metric, limit, Double.NaN);
  }

  static Threshold atMost(BenchmarkMetric latency, double millis) {
    return new Threshold(latency, Double.NaN, Double.NaN, millis);
  }

  /// Requires a latency no higher than the greater of etcd's and `millis`.
  static Threshold atMostEtcdOrMillis(BenchmarkMetric latency, double millis) {
    return new Threshold(latency, 1, Double.NaN, millis);
  }

  boolean isMet(double kvorum, double etcd) {
    return kvorum <= millis || meetsTarget(kvorum / etcd, limit);
  }

  boolean meetsGoal(double ratio) {
    return meetsTarget(ratio, goal);
  }

  private boolean meetsTarget(double ratio, double target) {
    return metric.higherIsBetter ? ratio >= target : ratio <= target;
  }

  String describe() {
    if (Double.isNaN(limit)) {
      return "≤ %s ms".formatted(format(millis));
    }
    String ratio = "%s %s×".formatted(metric.higherIsBetter ? "≥" : "≤", format(limit));
    return Double.isNaN(millis) ? ratio : "%s or ≤ %s ms".formatted(ratio, format(millis));
  }

  String describeGoal() {
    return Double.isNaN(goal) ? "" : format(goal) + "×";
  }

  private static String format(double number) {
    return number == Math.rint(number)
        ? Long.toString(Math.round(number))
        : Double.toString(number);
  }
}
