package io.kvorum.client.micrometer;

import static java.util.Objects.requireNonNull;

import io.kvorum.client.Cache;
import io.kvorum.client.ConnectionState;
import io.kvorum.client.KvorumClient;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Gauges of a client's state.
///
/// - `kvorum.client.connected` is 1 while a member is reachable.
/// - `kvorum.client.session` is 1 while the client [has a session][KvorumClient#hasSession].
/// - `kvorum.client.cache.staleness` is the [staleness][Cache#staleness] of each open cache. Its
///   tag `cache` is the key or the prefix. Caches that share one report their maximum.
///
/// ```java
/// new ClientMetrics(client).bindTo(registry);
/// ```
public final class ClientMetrics implements MeterBinder {
  private final KvorumClient client;
  private final Tags tags;

  /// Creates the gauges.
  ///
  /// @param tags additional tags, such as to tell the clients of several clusters apart
  public ClientMetrics(KvorumClient client, Tag... tags) {
    this.client = Objects.requireNonNull(client, "client");
    this.tags = Tags.of(tags);
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    Gauge.builder(
            "kvorum.client.connected",
            () -> client.connectionState() == ConnectionState.CONNECTED ? 1 : 0)
        .description("Whether a member is reachable")
        .tags(tags)
        .register(registry);
    Gauge.builder("kvorum.client.session", () -> client.hasSession() ? 1 : 0)
        .description("Whether the client has a live session for its locks and elections")
        .tags(tags)
        .register(registry);
    client.onCache(new CacheGauges(registry)::add);
  }

  /// A gauge exists while a cache of its name is open.
  private final class CacheGauges {
    private final MeterRegistry registry;
    private final Map<String, Series> byName = new HashMap<>();

    private record Series(Meter gauge, Set<Cache<?, ?>> caches) {}

    CacheGauges(MeterRegistry registry) {
      this.registry = registry;
    }

    synchronized void add(String name, Cache<?, ?> cache) {
      byName.computeIfAbsent(name, this::register).caches().add(cache);
      var unused = cache.done().whenComplete((result, failure) -> remove(name, cache));
    }

    private Series register(String name) {
      Set<Cache<?, ?>> caches = ConcurrentHashMap.newKeySet();
      Supplier<Number> millis =
          () -> caches.stream().mapToLong(cache -> cache.staleness().toMillis()).max().orElse(0);
      return new Series(
          TimeGauge.builder("kvorum.client.cache.staleness", millis, TimeUnit.MILLISECONDS)
              .description("For how long the cache has not been following the store")
              .tags(tags)
              .tag("cache", name)
              .register(registry),
          caches);
    }

    private synchronized void remove(String name, Cache<?, ?> cache) {
      Series series = requireNonNull(byName.get(name));
      series.caches().remove(cache);
      if (series.caches().isEmpty()) {
        byName.remove(name);
        registry.remove(series.gauge());
      }
    }
  }
}
