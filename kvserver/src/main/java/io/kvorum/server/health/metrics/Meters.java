package io.kvorum.server.health.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.cumulative.CumulativeTimer;
import io.micrometer.core.instrument.distribution.CountAtBucket;
import io.micrometer.core.instrument.distribution.DistributionStatisticConfig;
import io.micrometer.core.instrument.distribution.HistogramSnapshot;
import io.micrometer.core.instrument.distribution.pause.PauseDetector;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/// Creates and registers meters. Thread-safe.
public final class Meters {
  private static final Duration NO_EXPIRY = Duration.ofDays(3650);

  private final MeterRegistry registry;

  /// The names of the meters that this instance has registered.
  private final Set<String> names = ConcurrentHashMap.newKeySet();

  Meters() {
    this(new Registry());
  }

  private Meters(MeterRegistry registry) {
    this.registry = registry;
  }

  /// Returns an instance whose meters are scraped with this one's, but can be removed separately.
  Meters newScope() {
    return new Meters(registry);
  }

  /// Removes all series of the meters that this instance has registered.
  void clear() {
    registry.getMeters().stream()
        .filter(meter -> names.contains(meter.getId().getName()))
        .forEach(registry::remove);
    names.clear();
  }

  private String own(String name) {
    names.add(name);
    return name;
  }

  /// Creates histograms without Micrometer's per-bucket gauges, which are unused and slow down
  /// startup.
  private static final class Registry extends SimpleMeterRegistry {
    @Override
    protected Timer newTimer(
        Meter.Id id, DistributionStatisticConfig config, PauseDetector pauseDetector) {
      return new CumulativeTimer(id, clock, config, pauseDetector, getBaseTimeUnit(), false);
    }
  }

  /// Returns exponential buckets with a factor of 2, as in etcd.
  static Duration[] exponentialBuckets(Duration first, int buckets) {
    Duration[] bounds = new Duration[buckets];
    for (int i = 0; i < buckets; i++) {
      bounds[i] = Duration.ofNanos(first.toNanos() << i);
    }
    return bounds;
  }

  /// Returns the Prometheus client's default buckets.
  static Duration[] defaultBuckets() {
    return Arrays.stream(new int[] {5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10000})
        .mapToObj(Duration::ofMillis)
        .toArray(Duration[]::new);
  }

  /// Registers a cumulative histogram.
  public Timer histogram(String name, String help, Duration[] bounds, String... tags) {
    return Timer.builder(own(name))
        .description(help)
        .tags(tags)
        .serviceLevelObjectives(bounds)
        .distributionStatisticExpiry(NO_EXPIRY)
        .distributionStatisticBufferLength(1)
        .register(registry);
  }

  /// Sums histograms with the same buckets, by upper bound in microseconds. The counts are not
  /// cumulative. Durations beyond the last bound get a bucket that ends at twice that bound.
  static Map<Long, Long> bucketCounts(Collection<Timer> histograms) {
    Map<Long, Long> counts = new TreeMap<>();
    for (Timer histogram : histograms) {
      HistogramSnapshot snapshot = histogram.takeSnapshot();
      long boundMicros = 0;
      long countBelow = 0;
      for (CountAtBucket bucket : snapshot.histogramCounts()) {
        boundMicros = Math.round(bucket.bucket(TimeUnit.MICROSECONDS));
        counts.merge(boundMicros, (long) bucket.count() - countBelow, Long::sum);
        countBelow = (long) bucket.count();
      }
      counts.merge(2 * boundMicros, Math.max(0, snapshot.count() - countBelow), Long::sum);
    }
    return counts;
  }

  public Counter counter(String name, String help, String... tags) {
    return Counter.builder(own(name)).description(help).tags(tags).register(registry);
  }

  public void gauge(String name, String help, DoubleSupplier value, String... tags) {
    Gauge.builder(own(name), value::getAsDouble)
        .description(help)
        .tags(tags)
        .strongReference(true)
        .register(registry);
  }

  /// Registers a gauge with a dynamic set of series.
  MultiGauge multiGauge(String name, String help) {
    return MultiGauge.builder(own(name)).description(help).register(registry);
  }

  /// Registers a counter backed by `value`. Micrometer references the state object weakly and stops
  /// counting once it is collected, so this long-lived instance is passed as the state object. The
  /// function, which is strongly referenced, reads the actual source.
  public void functionCounter(String name, String help, DoubleSupplier value, String... tags) {
    FunctionCounter.builder(own(name), this, meters -> value.getAsDouble())
        .description(help)
        .tags(tags)
        .register(registry);
  }

  /// Renders all meters in the Prometheus text format.
  String scrape() {
    return PrometheusFormatter.format(registry);
  }
}
