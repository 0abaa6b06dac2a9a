package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.load.LoadResult.Second;
import io.kvorum.e2e.cluster.Cluster;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// Measures auth overhead. Each round runs the workload three times: without auth, as a user
/// subject to permission checks, and without auth again. This cancels out drift in machine speed
/// and warm-up effects.
record UsersCase(LoadCase load) implements Case {
  @Override
  public String name() {
    return load.name() + " of a user";
  }

  @Override
  public List<Bar> bars() {
    return load.bars();
  }

  @Override
  public List<Second> warm(Cluster cluster, Duration time)
      throws IOException, InterruptedException {
    Duration half = time.dividedBy(2);
    var _ = load.warm(cluster, half);
    try (LoggedInUser user = new LoggedInUser(cluster.member(0))) {
      return load.as(user.token()).warm(cluster, half);
    }
  }

  @Override
  public Map<Figure, Double> measure(Cluster cluster, Duration time)
      throws IOException, InterruptedException {
    Duration half = time.dividedBy(2);
    double before = cpu(load.measure(cluster, half));
    Map<Figure, Double> figures;
    try (LoggedInUser user = new LoggedInUser(cluster.member(0))) {
      figures = new EnumMap<>(load.as(user.token()).measure(cluster, time));
    }
    double after = cpu(load.measure(cluster, half));
    figures.put(Figure.ADDED_CPU, cpu(figures) - (before + after) / 2);
    return figures;
  }

  private static double cpu(Map<Figure, Double> figures) {
    return figures.getOrDefault(Figure.CPU, Double.NaN);
  }
}
