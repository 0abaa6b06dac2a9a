package io.kvorum.benchmarks.compare;

/// The Kvorum-to-etcd ratio that a metric must reach (`limit`) and its stretch goal (`aim`).
/// Components that do not apply are NaN, which fails every comparison.
///
/// @param millis an absolute latency that meets the target regardless of etcd's
record Bar(Figure figure, double limit, double aim, double millis) {
  Bar(Figure figure, double limit, double aim) {
    this(figure, limit, aim, Double.NaN);
  }

  static Bar atMost(Figure latency, double millis) {
    return new Bar(latency, Double.NaN, Double.NaN, millis);
  }

  /// Requires a latency no higher than the greater of etcd's and `millis`.
  static Bar atMostEtcdOr(Figure latency, double millis) {
    return new Bar(latency, 1, Double.NaN, millis);
  }

  boolean holds(double kvorum, double etcd) {
    return kvorum <= millis || reaches(kvorum / etcd, limit);
  }

  boolean reachesAim(double ratio) {
    return reaches(ratio, aim);
  }

  private boolean reaches(double ratio, double target) {
    return figure.moreIsBetter ? ratio >= target : ratio <= target;
  }

  String words() {
    if (Double.isNaN(limit)) {
      return "≤ %s ms".formatted(plain(millis));
    }
    String ratio = "%s %s×".formatted(figure.moreIsBetter ? "≥" : "≤", plain(limit));
    return Double.isNaN(millis) ? ratio : "%s or ≤ %s ms".formatted(ratio, plain(millis));
  }

  String aimWords() {
    return Double.isNaN(aim) ? "" : plain(aim) + "×";
  }

  private static String plain(double number) {
    return number == Math.rint(number)
        ? Long.toString(Math.round(number))
        : Double.toString(number);
  }
}
