package io.kvorum.benchmarks.compare;

import static java.util.Objects.requireNonNull;

import io.kvorum.benchmarks.kubernetes.ControlPlane;
import io.kvorum.benchmarks.kubernetes.Shape;
import io.kvorum.benchmarks.kubernetes.Stats;
import io.kvorum.e2e.cluster.Cluster;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Offers a cluster twice the rate that it can sustain, and then half of it. Measures how many
/// requests succeed during the overload, how late their events are, and the latency ten seconds
/// after it.
final class OverloadCase implements BenchmarkCase {
  /// So many objects that none is updated again while its previous update is in flight.
  static final Shape SHAPE = Shape.small(25_000).withPods(8_000).withoutPeriodicCalls();

  /// After a light load alone, a JVM goes on getting faster, and twice its rate is no overload. The
  /// pauses between bursts leave CPU time to its compiler.
  private static final double WARM_UP_RATE = 4_000;

  private static final int WARM_UP_BURSTS = 8;
  private static final double PAUSE_RATE = 800;
  private static final double FIRST_RATE = 400;
  private static final double RATE_STEP = 1.2;
  private static final Duration STEP_TIME = Duration.ofSeconds(6);
  private static final double MAX_P99_MILLIS = 500;

  /// A rate gets a second attempt, because one pause can spoil the first.
  private static final int ATTEMPTS = 2;

  private static final Duration SAMPLE_TIME = Duration.ofSeconds(3);
  private static final Duration RECOVERY_TIME = Duration.ofSeconds(10);

  private final Map<Cluster, Double> sustainableRates = new HashMap<>();

  @Override
  public String name() {
    return "overload";
  }

  @Override
  public List<BenchmarkMetric> ratios() {
    return List.of(BenchmarkMetric.SUSTAINABLE_RATE, BenchmarkMetric.GOODPUT);
  }

  @Override
  public void warmUp(Cluster cluster, Duration duration) throws IOException, InterruptedException {
    ControlPlane.grow(cluster.leader().endpoint(), Shape.small(0), SHAPE);
    try (ControlPlane load = new ControlPlane(cluster.endpoints(), SHAPE)) {
      for (int i = 0; i < WARM_UP_BURSTS; i++) {
        for (double rate : List.of(WARM_UP_RATE, PAUSE_RATE)) {
          load.setRate(rate);
          Thread.sleep(duration.dividedBy(2 * WARM_UP_BURSTS));
        }
      }
      var _ = load.drain();
      sustainableRates.put(cluster, findSustainableRate(load));
    }
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    try (ControlPlane load = new ControlPlane(cluster.endpoints(), SHAPE)) {
      double rate = requireNonNull(sustainableRates.get(cluster));
      load.setRate(rate / 2);
      Thread.sleep(OrdinaryLoadCase.SETTLE_TIME);
      Stats before = load.measure(SAMPLE_TIME);
      load.setRate(2 * rate);
      Thread.sleep(duration.dividedBy(2)); // until the queues are full and deadlines expire
      Stats during = load.measure(duration.dividedBy(2));
      load.setRate(rate / 2);
      Thread.sleep(RECOVERY_TIME);
      Stats after = load.measure(SAMPLE_TIME);
      double sustainableCount = rate * duration.toMillis() / 2e3;
      return Map.of(
          BenchmarkMetric.SUSTAINABLE_RATE,
          rate,
          BenchmarkMetric.GOODPUT,
          100 * during.successes() / sustainableCount,
          BenchmarkMetric.OFFERED,
          100 * (during.successes() + during.failures()) / sustainableCount,
          BenchmarkMetric.WATCH_P99,
          Stats.millis(during.watchLag(), 99),
          BenchmarkMetric.STALENESS_P99,
          Stats.millis(during.staleness(), 99),
          BenchmarkMetric.P50_BEFORE,
          Stats.millis(before.writes(), 50),
          BenchmarkMetric.P50_AFTER,
          Stats.millis(after.writes(), 50));
    }
  }

  /// Returns the requests per second that a cluster sustains without a warm-up.
  static double findSustainableRate(Cluster cluster) throws IOException, InterruptedException {
    try (ControlPlane load = new ControlPlane(cluster.endpoints(), SHAPE)) {
      return findSustainableRate(load);
    }
  }

  private static double findSustainableRate(ControlPlane load)
      throws IOException, InterruptedException {
    double rate = FIRST_RATE;
    for (int failures = 0; failures < ATTEMPTS; ) {
      load.setRate(rate);
      Thread.sleep(STEP_TIME);
      double p99 = Stats.millis(load.drain().writes(), 99);
      System.out.printf(Locale.ROOT, "%,.0f requests per second: p99 %.0f ms%n", rate, p99);
      if (p99 <= MAX_P99_MILLIS) {
        rate *= RATE_STEP;
        failures = 0;
      } else {
        failures++;
      }
    }
    if (rate == FIRST_RATE) {
      throw new IOException("the cluster does not sustain the lowest rate");
    }
    return rate / RATE_STEP;
  }
}
