package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.RecordingListener.TIMEOUT;
import static io.kvorum.client.RecordingListener.awaitDone;
import static io.kvorum.client.RecordingListener.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.e2e.proxy.TcpProxy;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

class CacheContractIT {
  private final RecordingListener<String> listener = new RecordingListener<>();

  @ContractTest
  void cache_keysChange_followsThemAndTellsSubscribers(KvorumClient client) {
    client.put("a/2", "two");
    client.put("a/1", "one");
    client.put("b/1", "other");
    Cache<String, String> cache = client.cachePrefix("a/");
    cache.awaitSynced(TIMEOUT);
    cache.subscribe(listener);
    listener.awaitEvents("a/1=one", "a/2=two");

    client.delete("a/1");
    long revision = client.put("a/3", "three");

    listener.awaitEvents("a/1=one", "a/2=two", "-a/1", "a/3=three");
    assertThat(cache.isSynced()).isTrue();
    assertThat(cache.get("a/1")).isEmpty();
    assertThat(cache.get("a/3")).isEqualTo(client.get("a/3"));
    assertThat(cache.contents().revision()).isGreaterThanOrEqualTo(revision);
    assertThat(cache.contents().keyValues()).containsExactlyElementsOf(client.scanPrefix("a/"));
  }

  @ContractTest
  void keysExceedTheResponseLimit_cache_listsThemInPages(TestNamespace namespace) {
    for (int i = 0; i < 20; i++) {
      namespace.client().put("k" + i, "v".repeat(10_000));
    }
    KvorumClient client = namespace.connect(builder -> builder.maxResponseBytes(50_000));

    Cache<String, String> cache = client.withNamespace(namespace.prefix()).cachePrefix("");
    cache.awaitSynced(TIMEOUT);

    assertThat(cache.contents().keyValues())
        .containsExactlyElementsOf(namespace.client().scanPrefix(""));
  }

  @ContractTest
  void revisionExceedsTheResponseLimit_cache_listsAgain(TestNamespace namespace) {
    KvorumClient client = namespace.connect(builder -> builder.maxResponseBytes(50_000));
    Cache<String, String> cache = client.withNamespace(namespace.prefix()).cachePrefix("");
    cache.awaitSynced(TIMEOUT);

    namespace
        .client()
        .transaction(transaction -> {
          List.of("a", "b", "c").forEach(key -> transaction.put(key, "v".repeat(20_000)));
          return true;
        });

    eventually().until(() -> cache.contents().keyValues().size() == 3);
  }

  @ContractTest
  void value_cannotBeDecoded_isNotADeletion(KvorumClient client) {
    RecordingListener<Long> numbers = new RecordingListener<>();
    client.put("k", "17");
    Cache<String, Long> cache =
        client.withCodec(Codec.<Long>text(Object::toString, Long::valueOf)).cachePrefix("");
    cache.subscribe(numbers);
    numbers.awaitEvents("k=17");

    client.put("k", "seventeen");

    eventually().until(() -> numbers.events.size() == 2);
    WatchEvent<String, Long> event = numbers.events.get(1);
    assertThat(event.current()).isPresent().isEqualTo(cache.get("k"));
    assertThat(event.previous().map(KeyValue::value)).contains(17L);
    assertFails(Reason.CODEC_FAILED, Outcome.NOT_APPLIED, event.current().orElseThrow()::value);
  }

  @ContractTest
  void subscriber_blocksTheOnlyCallbackThread_cacheAdvancesAndChangesAreMerged(
      TestNamespace namespace) {
    ExecutorService executor = Executors.newSingleThreadExecutor();
    KeyValueStore<String, String> client =
        namespace.connect(builder -> builder.executor(executor)).withNamespace(namespace.prefix());
    CompletableFuture<Boolean> resume = new CompletableFuture<>();
    try {
      client.put("known", "0");
      Cache<String, String> cache = client.cachePrefix("");
      cache.subscribe(listener.andThen(event -> resume.join()));
      listener.awaitEvents("known=0");

      client.put("hot", "1");
      client.put("known", "1");
      client.put("transient", "1");
      client.delete("transient");
      client.delete("known");
      long revision = client.put("hot", "2");
      eventually().until(() -> cache.contents().revision() >= revision);
      // The cache tells its subscribers about one revision before it applies the next.
      long next = client.put("last", "3");
      eventually().until(() -> cache.contents().revision() >= next);
      resume.complete(true);

      listener.awaitEvents("known=0", "-known", "hot=2", "last=3");
    } finally {
      resume.complete(true);
      executor.shutdownNow();
    }
  }

  @ContractTest
  void subscriber_throws_isLoggedAndReceivesLaterChanges(
      KvorumClient client, TestNamespace namespace) {
    try (RecordingLog log = new RecordingLog(namespace.prefix())) {
      client
          .cachePrefix("")
          .subscribe(
              listener.andThen(event -> {
                throw new AssertionError("bug");
              }));

      client.put("k", "1");
      listener.awaitEvents("k=1");
      client.put("l", "2");

      listener.awaitEvents("k=1", "l=2");
      assertThat(log.warnings).isNotEmpty();
    }
  }

  @ContractTest
  void cache_isClosed_endsItsSubscriptionsAndKeepsItsContents(KvorumClient client) {
    client.put("k", "v");
    Cache<String, String> cache = client.cachePrefix("");
    cache.awaitSynced(TIMEOUT);
    Subscription subscription = cache.subscribe(listener);

    cache.close();

    awaitDone(cache);
    awaitDone(subscription);
    awaitDone(cache.subscribe(listener));
    assertThat(cache.isSynced()).isFalse();
    assertThat(cache.get("k")).isPresent();
    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> cache.awaitSynced(TIMEOUT));
  }

  @ContractTest
  void client_isClosed_failsTheCacheAndItsSubscriptions(TestNamespace namespace) {
    KvorumClient client = namespace.connect();
    Cache<String, String> cache = client.cachePrefix(namespace.prefix());
    Subscription subscription = cache.subscribe(listener);

    client.close();

    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> awaitDone(cache));
    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> awaitDone(subscription));
    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> cache.awaitSynced(TIMEOUT));
  }

  @ContractTest
  void cluster_comesBackEmpty_cacheFollowsAndWatchFails(TestNamespace namespace)
      throws IOException {
    TcpProxy proxy = namespace.startProxy(namespace.endpoint());
    KvorumClient client = namespace.connect(proxy.url());
    RecordingListener<String> watcher = new RecordingListener<>();
    client.put("old", "0");
    client.put("old", "1");
    client.cachePrefix("").subscribe(listener);
    client.watchPrefix("", watcher);
    listener.awaitEvents("old=1");
    URI empty = namespace.startServer(0);

    proxy.redirect(empty);

    listener.awaitEvents("old=1", "-old");
    assertThat(watcher.awaitError().reason()).isEqualTo(Reason.FUTURE_REVISION);
    namespace.connect(empty).put("new", "2");
    listener.awaitEvents("old=1", "-old", "new=2");
  }

  /// The restored cluster has passed the cache's revision, and reused it for another value.
  @ContractTest
  void cluster_comesBackWithAnotherHistory_cacheFollows(TestNamespace namespace)
      throws IOException {
    URI original = namespace.startServer(0);
    URI restored = namespace.startServer(0);
    long revision = namespace.connect(original).put("k", "lost");
    assertThat(namespace.connect(restored).put("k", "restored")).isEqualTo(revision);
    namespace.connect(restored).put("unrelated", "v");
    TcpProxy proxy = namespace.startProxy(original);
    namespace.connect(proxy.url()).cacheKey("k").subscribe(listener);
    listener.awaitEvents("k=lost");

    proxy.redirect(restored);

    listener.awaitEvents("k=lost", "k=restored");
  }

  @ContractTest
  void sameCluster_cacheReconnects_readsOnlyOneKey(TestNamespace namespace) throws IOException {
    TcpProxy proxy = namespace.startProxy(namespace.endpoint());
    AtomicInteger reads = new AtomicInteger();
    CallListener counter =
        (method, latency, failure) -> reads.addAndGet(method.endsWith("Range") ? 1 : 0);
    ScanContractIT.fill(namespace.client(), 3, "v");
    Cache<String, String> cache =
        namespace
            .connect(proxy.url(), builder -> builder.callListener(counter))
            .cachePrefix(namespace.prefix());
    cache.awaitSynced(TIMEOUT);

    proxy.redirect(namespace.endpoint());

    eventually().until(() -> reads.get() >= 2 && cache.isSynced());
    assertThat(reads).as("the listing and the check").hasValue(2);
  }

  @ContractTest
  void cacheNotLoaded_read_waitsInsteadOfReportingAbsence(TestNamespace namespace)
      throws Exception {
    namespace.client().put("k", "v");
    TcpProxy proxy = namespace.startProxy(namespace.endpoint());
    proxy.freeze();
    KvorumClient client = namespace.connect(proxy.url());
    Cache<String, String> patient = client.cacheKey("k");
    Cache<String, String> hasty = client.withTimeout(Duration.ofMillis(20)).cacheKey("k");

    assertFails(Reason.TIMEOUT, Outcome.NOT_APPLIED, () -> hasty.get("k"));
    assertFails(Reason.TIMEOUT, Outcome.NOT_APPLIED, hasty::contents);
    hasty.close();
    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> hasty.get("k"));

    proxy.heal();
    assertThat(patient.get("k")).isPresent();
  }

  @ContractTest
  void keyOutsideTheCache_get_isRejected(KvorumClient client) {
    assertThatIllegalArgumentException().isThrownBy(() -> client.cacheKey("cfg/").get("cfg/a"));
    assertThatIllegalArgumentException().isThrownBy(() -> client.cachePrefix("cfg/").get("a"));
  }
}
