package io.kvorum.client.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.Cache;
import io.kvorum.client.ClientException;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.KeyValue;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.Leadership;
import io.kvorum.client.Permit;
import io.kvorum.client.Registration;
import io.kvorum.client.Subscription;
import io.kvorum.client.WatchEvent;
import io.kvorum.client.WatchListener;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/// An application with one of each long-lived object, for [HealingIT]. It never creates one again,
/// except for a watch whose history is gone.
final class Replica implements AutoCloseable {
  private final KvorumClient client;
  private final String name;
  private final SplittableRandom random;
  private final Cache<String, String> cache;
  private final Leadership leadership;
  private final Registration<String> registration;
  private final Permit durable;
  private final Map<String, Permit> permits = new TreeMap<>();
  private final String address;
  private Mirror mirror;

  Replica(KvorumClient client, String name, String address, Duration ttl, SplittableRandom random) {
    this.client = client;
    this.name = name;
    this.address = address;
    this.random = random;
    cache = client.cachePrefix("config/");
    leadership = client.campaign("election", name);
    registration = client.register("services/" + name, address, ttl);
    durable =
        client
            .getSemaphore("restarts", 2)
            .tryAcquireDurable(name, Duration.ofMinutes(1))
            .orElseThrow();
    mirror = new Mirror();
  }

  static ConditionFactory eventually() {
    return await()
        .atMost(Duration.ofMinutes(2))
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(50));
  }

  String name() {
    return name;
  }

  boolean isLeader() {
    return leadership.isLeader();
  }

  /// Acquires or releases a lock, and a permit of a semaphore.
  void work() {
    toggle("lock", () -> client.tryLock("queues/lock", Duration.ZERO));
    toggle("permit", () -> client.getSemaphore("queues/semaphore", 2).tryAcquire(Duration.ZERO));
  }

  private void toggle(String kind, Supplier<Optional<Permit>> acquire) {
    if (random.nextInt(4) == 0) {
      return;
    }
    Permit held = permits.remove(kind);
    if (held != null) {
      held.close();
      return;
    }
    try {
      acquire.get().ifPresent(permit -> permits.put(kind, permit));
    } catch (ClientException e) {
      assertThat(e.reason()).isIn(Reason.PERMISSION_DENIED, Reason.UNAUTHENTICATED);
    }
  }

  Stream<String> heldKeys() {
    return permits.values().stream().filter(Permit::isHeld).map(permit -> permit.key().toString());
  }

  void verifyStale() {
    assertThat(cache.isSynced()).as("the cache is synced").isFalse();
    assertThat(cache.failure()).as("the cache's failure").isPresent();
    assertThat(cache.staleness()).isPositive();
    assertThat(registration.failure()).as("the registration's failure").isPresent();
    assertThat(mirror.watch.failure().or(mirror::error)).as("the watch's failure").isPresent();
  }

  void verify(KvorumClient store) {
    if (mirror.error().isPresent()) {
      assertThat(mirror.error().get().reason()).isEqualTo(Reason.COMPACTED);
      mirror = new Mirror();
    }
    Map<String, String> config = toMap(store.scanPrefix("config/"));
    assertThat(toMap(cache.contents().keyValues())).as("the cache").isEqualTo(config);
    assertThat(cache.isSynced()).as("the cache is synced").isTrue();
    assertThat(mirror.values).as("the watch").isEqualTo(config);
    assertThat(store.get("services/" + name).map(KeyValue::value))
        .as("the registration")
        .contains(address);
    boolean isDurableStored =
        store
            .get(durable.key().toString().substring("app/".length()))
            .filter(key -> key.createRevision() == durable.fencingToken())
            .isPresent();
    // A permit that was lost stays lost, even if a later restore brings its key back.
    assertThat(isDurableStored || !durable.isHeld()).as("the durable permit").isTrue();
    for (Subscription object : List.of(cache, leadership, registration, mirror.watch)) {
      assertThat(object.failure()).as("the failure of " + object).isEmpty();
      assertThat(object.done().toCompletableFuture()).as("the end of " + object).isNotDone();
    }
  }

  private static Map<String, String> toMap(Iterable<KeyValue<String, String>> keyValues) {
    Map<String, String> values = new TreeMap<>();
    keyValues.forEach(stored -> values.put(stored.key(), stored.value()));
    return values;
  }

  @Override
  public void close() {
    durable.close();
    client.close();
  }

  /// The keys as a watch reports them. Nothing is written while it is created.
  private final class Mirror implements WatchListener<String, String> {
    final Map<String, String> values = new ConcurrentHashMap<>(toMap(client.scanPrefix("config/")));
    private volatile @Nullable ClientException error;
    final Subscription watch = client.watchPrefix("config/", this);

    Optional<ClientException> error() {
      return Optional.ofNullable(error);
    }

    @Override
    public void onEvents(List<WatchEvent<String, String>> events) {
      for (WatchEvent<String, String> event : events) {
        values.compute(
            event.key(), (key, old) -> event.current().map(KeyValue::value).orElse(null));
      }
    }

    @Override
    public void onError(ClientException failure) {
      error = failure;
    }
  }
}
