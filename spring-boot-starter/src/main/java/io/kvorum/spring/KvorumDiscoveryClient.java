package io.kvorum.spring;

import io.kvorum.client.Cache;
import io.kvorum.client.ClientException;
import io.kvorum.client.KeyValue;
import io.kvorum.client.KvorumClient;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.core.log.LogAccessor;

/// Finds instances in a cache of all [entries][ServiceEntry]. While the cluster is unreachable, it
/// returns the last ones that it knew. Thread-safe.
final class KvorumDiscoveryClient implements DiscoveryClient, AutoCloseable {
  private static final LogAccessor log = new LogAccessor(KvorumDiscoveryClient.class);

  /// A cache reports no event for a key that came and went, although an index may have seen it.
  private static final long MAX_INDEX_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Cache<String, ServiceEntry> cache;

  /// Counts the cache's changes.
  private final AtomicLong version = new AtomicLong();

  private volatile Index index = new Index(-1, 0, Map.of());

  /// The instances of each service, as of at least that version of the cache.
  private record Index(
      long version, long builtNanos, Map<String, List<ServiceInstance>> services) {}

  KvorumDiscoveryClient(KvorumClient client) {
    cache = client.withCodec(ServiceEntry.CODEC).cachePrefix(ServiceEntry.PREFIX);
  }

  /// Starts to follow the changes, and tells listeners such as Spring Cloud Gateway about them.
  void follow(ApplicationEventPublisher events) {
    cache.subscribe(event -> {
      long current = version.incrementAndGet();
      event.current().ifPresent(KvorumDiscoveryClient::warnIfMalformed);
      if (index.version() >= 0) { // otherwise, nobody has seen the earlier state
        events.publishEvent(new HeartbeatEvent(this, current));
      }
    });
  }

  private static void warnIfMalformed(KeyValue<String, ServiceEntry> entry) {
    if (toInstance(entry).isEmpty()) {
      log.warn(
          "ignoring "
              + entry.key()
              + ": expected services/NAME/ID with host:port, or with JSON that has Addr");
    }
  }

  @Override
  public String description() {
    return "Kvorum";
  }

  @Override
  public List<ServiceInstance> getInstances(String serviceId) {
    return services().getOrDefault(serviceId, List.of());
  }

  @Override
  public List<String> getServices() {
    return List.copyOf(services().keySet());
  }

  /// @throws ClientException if the cache has not been loaded within the call timeout
  private Map<String, List<ServiceInstance>> services() {
    long wanted = version.get();
    Index current = index;
    long nowNanos = System.nanoTime();
    if (current.version() < wanted || nowNanos - current.builtNanos() > MAX_INDEX_AGE_NANOS) {
      Map<String, List<ServiceInstance>> services =
          cache.contents().keyValues().stream()
              .flatMap(entry -> toInstance(entry).stream())
              .collect(
                  Collectors.groupingBy(
                      ServiceInstance::getServiceId,
                      TreeMap::new,
                      Collectors.toUnmodifiableList()));
      current = new Index(wanted, nowNanos, services);
      index = current; // if that overwrites a newer one, the next call builds it again
    }
    return current.services();
  }

  private static Optional<ServiceInstance> toInstance(KeyValue<String, ServiceEntry> stored) {
    String[] path = stored.key().substring(ServiceEntry.PREFIX.length()).split("/", 2);
    try {
      ServiceEntry entry = stored.value();
      boolean isSecure = Boolean.parseBoolean(entry.metadata().get(ServiceEntry.SECURE));
      return path.length < 2
          ? Optional.empty()
          : Optional.of(
              new DefaultServiceInstance(
                  path[1], path[0], entry.host(), entry.port(), isSecure, entry.metadata()));
    } catch (ClientException e) {
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    cache.close();
  }
}
