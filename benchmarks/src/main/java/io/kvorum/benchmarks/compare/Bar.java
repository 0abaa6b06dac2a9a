package io.kvorum.benchmarks.compare;

/// The ratio of Kvorum to etcd that a figure must reach (`limit`), and the one that it should reach
/// (`aim`). A component that does not apply is NaN, which no comparison satisfies.
///
/// @param millis a latency that meets the target whatever etcd's is
record Bar(Figure figure, double limit, double aim, double millis) {
  Bar(Figure figure, double limit, double aim) {
    this(figure, limit, aim, Double.NaN);
  }

  static Bar atMost(Figure latency, double millis) {
    return new Bar(latency, Double.NaN, Double.NaN, millis);
  }

  /// A latency of at most etcd's or `millis`, whichever is higher.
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
