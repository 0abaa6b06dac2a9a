package io.kvorum.client.faults;

import static java.util.Comparator.comparingLong;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.Cache;
import io.kvorum.client.Cache.Contents;
import io.kvorum.client.KeyValue;
import io.kvorum.client.KvorumClient;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

/// Checks that a cache equals the store at the revision that it reports.
///
/// Every change commits together with a journal entry. Replaying the journal yields the store at
/// any revision, without relying on watches or on history.
final class CacheWorkload implements Workload {
  private static final String PREFIX = "cached/";
  private static final int KEYS = 30;

  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicLong ids = new AtomicLong();
  private final List<Cache<String, String>> caches = new ArrayList<>();
  private final Set<Contents<String, String>> samples = ConcurrentHashMap.newKeySet();

  @Override
  public List<Worker> workers(KvorumClient client) {
    return List.of(random -> change(client, random), sampler(client));
  }

  /// Opens a cache, and returns a worker that records its contents.
  Worker sampler(KvorumClient client) {
    Cache<String, String> cache = client.cachePrefix(PREFIX);
    caches.add(cache);
    return random -> samples.add(cache.contents());
  }

  /// Moves a key, so that a cache that applies only part of a revision is caught too.
  private void change(KvorumClient client, RandomGenerator random) {
    String id = Long.toString(ids.incrementAndGet());
    int from = random.nextInt(KEYS);
    String deleted = PREFIX + from;
    String written = PREFIX + (from + random.nextInt(1, KEYS)) % KEYS;
    client.transaction(transaction -> {
      transaction.delete(deleted);
      transaction.put(written, id);
      transaction.put("journal/" + id, String.join(" ", deleted, written, id));
      return id;
    });
    acknowledged.incrementAndGet();
  }

  @Override
  public long progress() {
    return acknowledged.get();
  }

  @Override
  public String verify(KvorumClient client) {
    long lastChange = journal(client).stream().mapToLong(KeyValue::modRevision).max().orElse(0);
    for (Cache<String, String> cache : caches) {
      await("a cache to catch up")
          .atMost(Duration.ofMinutes(2))
          .until(() -> cache.isSynced() && cache.contents().revision() >= lastChange);
      samples.add(cache.contents());
    }

    Queue<KeyValue<String, String>> journal = new ArrayDeque<>(journal(client));
    int changes = journal.size();
    Map<String, String> store = new TreeMap<>();
    for (var sample : samples.stream().sorted(comparingLong(Contents::revision)).toList()) {
      while (!journal.isEmpty() && journal.element().modRevision() <= sample.revision()) {
        KeyValue<String, String> entry = journal.remove();
        String[] change = entry.value().split(" ", -1);
        store.remove(change[0]);
        store.put(change[1], change[2] + "@" + entry.modRevision());
      }
      Map<String, String> cached = new TreeMap<>();
      sample.keyValues().forEach(kv -> cached.put(kv.key(), kv.value() + "@" + kv.modRevision()));
      assertThat(cached).as("cache at revision %d", sample.revision()).isEqualTo(store);
    }
    return "cache: %d distinct states checked, %d changes".formatted(samples.size(), changes);
  }

  private static List<KeyValue<String, String>> journal(KvorumClient client) {
    return client.scanPrefix("journal/").stream()
        .sorted(comparingLong(KeyValue::modRevision))
        .toList();
  }
}
