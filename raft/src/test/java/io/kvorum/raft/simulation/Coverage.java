package io.kvorum.raft.simulation;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// Counts how often each coverage point was hit.
final class Coverage {
  private final Map<CoveragePoint, Long> counts = new EnumMap<>(CoveragePoint.class);

  void hit(CoveragePoint situation) {
    counts.merge(situation, 1L, Long::sum);
  }

  long of(CoveragePoint situation) {
    return counts.getOrDefault(situation, 0L);
  }

  void add(Coverage other) {
    other.counts.forEach((situation, count) -> counts.merge(situation, count, Long::sum));
  }

  List<CoveragePoint> neverSeen() {
    List<CoveragePoint> missing = new ArrayList<>();
    for (CoveragePoint situation : CoveragePoint.values()) {
      if (of(situation) == 0) {
        missing.add(situation);
      }
    }
    return missing;
  }
}
