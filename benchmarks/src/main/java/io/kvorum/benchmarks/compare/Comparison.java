package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.load.LoadResult.Second;
import io.kvorum.e2e.ServerKind;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The results of a comparison, with cases in the order they were measured.
final class Comparison {
  private final Map<Case, Map<ServerKind, Turns>> cases = new LinkedHashMap<>();

  /// The results of one server in one case.
  ///
  /// @param cold the per-second results of the warm-up
  /// @param figures one map per round
  record Turns(List<Second> cold, List<Map<Figure, Double>> figures) {
    /// Returns the median of a metric across rounds, or NaN if the case does not report it.
    double median(Figure figure) {
      return Median.of(
          figures.stream().map(round -> round.getOrDefault(figure, Double.NaN)).toList());
    }
  }

  void warmed(Case one, ServerKind server, List<Second> cold) {
    cases
        .computeIfAbsent(one, _ -> new EnumMap<>(ServerKind.class))
        .put(server, new Turns(cold, new ArrayList<>()));
  }

  void measured(Case one, ServerKind server, Map<Figure, Double> figures) {
    turns(one, server).figures().add(figures);
  }

  List<Case> cases() {
    return List.copyOf(cases.keySet());
  }

  Turns turns(Case one, ServerKind server) {
    Turns turns = cases.getOrDefault(one, Map.of()).get(server);
    if (turns == null) {
      throw new IllegalArgumentException(one.name() + " was not measured");
    }
    return turns;
  }

  boolean has(Figure figure) {
    return cases.values().stream()
        .flatMap(servers -> servers.values().stream())
        .flatMap(turns -> turns.figures().stream())
        .anyMatch(figures -> figures.containsKey(figure));
  }

  double median(Case one, ServerKind server, Figure figure) {
    return turns(one, server).median(figure);
  }

  boolean holds(Case one, Bar bar) {
    return bar.holds(
        median(one, ServerKind.KVORUM, bar.figure()), median(one, ServerKind.ETCD, bar.figure()));
  }

  /// Kvorum's median divided by etcd's.
  double ratio(Case one, Figure figure) {
    return median(one, ServerKind.KVORUM, figure) / median(one, ServerKind.ETCD, figure);
  }
}
