package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.RecordingListener.TIMEOUT;
import static io.kvorum.client.RecordingListener.awaitDone;
import static io.kvorum.client.RecordingListener.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

class CacheContractIT {
  private final RecordingListener<String> listener = new RecordingListener<>();

  @ContractTest
  void cache_keysChange_followsThemAndTellsSubscribers(KvorumClient client) {
    client.put("a/2", "two");
    client.put("a/1", "one");
    client.put("b/1", "other");
    Cache<String, String> cache = client.cache("a/");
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
    assertThat(cache.contents().keyValues()).containsExactlyElementsOf(client.scan("a/"));
  }

  @ContractTest
  void keysExceedTheResponseLimit_cache_listsThemInPages(TestNamespace namespace) {
    for (int i = 0; i < 20; i++) {
      namespace.client().put("k" + i, "v".repeat(10_000));
    }
    KvorumClient client = namespace.connect(builder -> builder.maxResponseBytes(50_000));

    Cache<String, String> cache = client.namespace(namespace.prefix()).cache("");
    cache.awaitSynced(TIMEOUT);

    assertThat(cache.contents().keyValues()).containsExactlyElementsOf(namespace.client().scan(""));
  }

  @ContractTest
  void revisionExceedsTheResponseLimit_cache_listsAgain(TestNamespace namespace) {
    KvorumClient client = namespace.connect(builder -> builder.maxResponseBytes(50_000));
    Cache<String, String> cache = client.namespace(namespace.prefix()).cache("");
    cache.awaitSynced(TIMEOUT);

    namespace
        .client()
        .transaction(
            transaction -> {
              List.of("a", "b", "c").forEach(key -> transaction.put(key, "v".repeat(20_000)));
              return true;
            });

    eventually().until(() -> cache.contents().keyValues().size() == 3);
  }

  @ContractTest
  void value_cannotBeDecoded_countsAsAbsent(KvorumClient client) {
    RecordingListener<Long> numbers = new RecordingListener<>();
    client.put("bad", "x");
    client.put("k", "17");
    Cache<String, Long> cache = client.cache("", Codec.<Long>text(Object::toString, Long::valueOf));
    cache.subscribe(numbers);
    numbers.awaitEvents("k=17");

    client.delete("bad");
    client.put("k", "seventeen");

    numbers.awaitEvents("k=17", "-k");
    assertThat(cache.get("k")).isEmpty();
    assertThat(cache.contents().keyValues()).isEmpty();
  }

  @ContractTest
  void subscriber_blocksTheOnlyCallbackThread_cacheAdvancesAndChangesAreMerged(
      TestNamespace namespace) {
    ExecutorService executor = Executors.newSingleThreadExecutor();
    KvorumClient client =
        namespace.connect(builder -> builder.executor(executor)).namespace(namespace.prefix());
    CompletableFuture<Boolean> resume = new CompletableFuture<>();
    try {
      client.put("known", "0");
      Cache<String, String> cache = client.cache("");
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
  void subscriber_throws_endsOnlyItsSubscription(KvorumClient client) {
    Cache<String, String> cache = client.cache("");
    Subscription failing =
        cache.subscribe(
            event -> {
              throw new AssertionError("bug");
            });
    cache.subscribe(listener);

    client.put("k", "1");
    assertFails(Reason.CALLBACK_FAILED, Outcome.NOT_APPLIED, () -> awaitDone(failing));
    client.put("l", "2");

    listener.awaitEvents("k=1", "l=2");
  }

  @ContractTest
  void cache_isClosed_endsItsSubscriptionsAndKeepsItsContents(KvorumClient client) {
    client.put("k", "v");
    Cache<String, String> cache = client.cache("");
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
    Cache<String, String> cache = client.cache(namespace.prefix());
    Subscription subscription = cache.subscribe(listener);

    client.close();

    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> awaitDone(cache));
    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> awaitDone(subscription));
    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> cache.awaitSynced(TIMEOUT));
  }
}
