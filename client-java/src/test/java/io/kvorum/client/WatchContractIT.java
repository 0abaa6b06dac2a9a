package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.RecordingListener.TIMEOUT;
import static io.kvorum.client.RecordingListener.awaitDone;
import static io.kvorum.client.RecordingListener.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

class WatchContractIT {
  private final RecordingListener<String> listener = new RecordingListener<>();

  @ContractTest
  void watch_keysChange_deliversLaterChangesOfThePrefixInOrder(KvorumClient client) {
    client.put("a/0", "before");
    client.watchPrefix("a/", listener);

    long revision = client.put("a/1", "x");
    client.put("b/1", "other");
    client.put("a/1", "y");
    client.deletePrefix("a/");

    listener.awaitEvents("a/1=x", "a/1=y", "-a/0", "-a/1");
    assertThat(listener.events.get(0).revision()).isEqualTo(revision);
    assertThat(listener.events.get(2).revision()).isEqualTo(listener.events.get(3).revision());
  }

  @ContractTest
  void watch_fromRevision_replaysHistory(KvorumClient client) {
    client.put("k", "1");
    long revision = client.put("k", "2");
    client.delete("k");

    client.watchKey("k", revision, listener);

    listener.awaitEvents("k=2", "-k");
  }

  @ContractTest
  void listener_throwsAnErrorOrACheckedException_isTold(KvorumClient client) {
    for (Throwable thrown : List.of(new AssertionError("bug"), new IOException("disk"))) {
      RecordingListener<String> throwing =
          new RecordingListener<>() {
            @Override
            public void onEvents(List<WatchEvent<String, String>> batch) throws Exception {
              if (thrown instanceof Error error) {
                throw error;
              }
              throw (Exception) thrown;
            }
          };
      Subscription watch = client.watchKey("k", throwing);

      client.put("k", "v");

      assertThat(throwing.awaitError()).cause().isSameAs(thrown);
      assertFails(Reason.CALLBACK_FAILED, Outcome.NOT_APPLIED, () -> awaitDone(watch));
    }
  }

  @ContractTest
  void value_cannotBeDecoded_failsOnlyThatValue(KvorumClient client) {
    RecordingListener<Long> numbers = new RecordingListener<>();
    client.withCodec(Codec.<Long>text(Object::toString, Long::valueOf)).watchKey("k", numbers);

    client.put("k", "seventeen");
    client.put("k", "17");

    eventually().until(() -> numbers.events.size() == 2);
    assertFails(
        Reason.CODEC_FAILED,
        Outcome.NOT_APPLIED,
        numbers.events.get(0).current().orElseThrow()::value);
    assertThat(numbers.events.get(1).current().map(KeyValue::value)).contains(17L);
  }

  @ContractTest
  void oneKey_watchedAndCached_deliversItsChangesWithPreviousValues(KvorumClient client) {
    RecordingListener<String> subscriber = new RecordingListener<>();
    client.put("cfg/db2", "other");
    client.watchKey("cfg/db", listener);
    client.cacheKey("cfg/db").subscribe(subscriber);

    client.put("cfg/db", "a");
    subscriber.awaitEvents("cfg/db=a");
    client.put("cfg/db2", "changed");
    client.put("cfg/db", "b");
    subscriber.awaitEvents("cfg/db=a", "cfg/db=b");
    client.delete("cfg/db");

    for (RecordingListener<String> each : List.of(listener, subscriber)) {
      each.awaitEvents("cfg/db=a", "cfg/db=b", "-cfg/db");
      assertThat(each.events)
          .map(event -> event.previous().map(KeyValue::value).orElse("none"))
          .containsExactly("none", "a", "b");
    }
  }

  @ContractTest
  void client_isClosed_tellsTheListener(TestNamespace namespace) {
    KvorumClient client = namespace.connect();
    Subscription watch = client.watchPrefix(namespace.prefix(), listener);

    client.close();

    assertThat(listener.awaitError().reason()).isEqualTo(Reason.CLOSED);
    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> awaitDone(watch));
    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> client.watchKey("k", listener));
  }

  @ContractTest
  void watch_isClosed_endsWithoutFurtherCallbacks(KvorumClient client) {
    RecordingListener<String> control = new RecordingListener<>();
    Subscription watch = client.watchKey("k", listener);
    client.watchKey("k", control);

    watch.close();
    client.put("k", "v");

    control.awaitEvents("k=v");
    awaitDone(watch);
    assertThat(listener.events).isEmpty();
    assertThat(listener.errors).isEmpty();
  }

  @ContractTest
  void onlyCallbackThread_watchesCachesRegistersAndCloses_doesNotDeadlock(TestNamespace namespace) {
    ExecutorService executor = Executors.newSingleThreadExecutor();
    KvorumClient owner = namespace.connect(builder -> builder.executor(executor));
    KeyValueStore<String, String> client = owner.withNamespace(namespace.prefix());
    try {
      CompletableFuture<String> seen = new CompletableFuture<>();
      client.watchKey(
          "k",
          new RecordingListener<>() {
            @Override
            public void onEvents(List<WatchEvent<String, String>> batch) {
              client.watchKey("other", listener);
              client.register("registered", "here", TIMEOUT);
              Cache<String, String> cache = client.cachePrefix("");
              cache.awaitSynced(TIMEOUT);
              owner.close();
              seen.complete(cache.get("registered").orElseThrow().value());
            }
          });

      namespace.client().put("k", "v");

      assertThat(seen).succeedsWithin(TIMEOUT).isEqualTo("here");
      assertThat(listener.awaitError().reason()).isEqualTo(Reason.CLOSED);
      eventually().until(() -> namespace.client().get("registered"), Optional::isEmpty);
    } finally {
      executor.shutdownNow();
    }
  }
}
