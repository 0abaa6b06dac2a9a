package io.kvorum.raft.simulation;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// Counts how often each coverage point was hit.
final class Coverage {
  private final Map<CoveragePoint, Long> counts = new EnumMap<>(CoveragePoint.class);

  void hit(CoveragePoint point) {
    counts.merge(point, 1L, Long::sum);
  }

  long of(CoveragePoint point) {
    return counts.getOrDefault(point, 0L);
  }

  void add(Coverage other) {
    other.counts.forEach((point, count) -> counts.merge(point, count, Long::sum));
  }

  List<CoveragePoint> uncovered() {
    List<CoveragePoint> missing = new ArrayList<>();
    for (CoveragePoint point : CoveragePoint.values()) {
      if (of(point) == 0) {
        missing.add(point);
      }
    }
    return missing;
  }
}
