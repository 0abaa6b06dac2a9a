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
    client.watch("a/", listener);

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

    client.watch("k", revision, listener);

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
      Subscription watch = client.watch("k", throwing);

      client.put("k", "v");

      assertThat(throwing.awaitError()).cause().isSameAs(thrown);
      assertFails(Reason.CALLBACK_FAILED, Outcome.NOT_APPLIED, () -> awaitDone(watch));
    }
  }

  @ContractTest
  void value_cannotBeDecoded_endsTheWatch(KvorumClient client) {
    RecordingListener<Long> numbers = new RecordingListener<>();
    client.store(Codec.<Long>text(Object::toString, Long::valueOf)).watch("k", numbers);

    client.put("k", "seventeen");

    assertThat(numbers.awaitError().reason()).isEqualTo(Reason.CODEC_FAILED);
  }

  @ContractTest
  void client_isClosed_tellsTheListener(TestNamespace namespace) {
    KvorumClient client = namespace.connect();
    Subscription watch = client.watch(namespace.prefix(), listener);

    client.close();

    assertThat(listener.awaitError().reason()).isEqualTo(Reason.CLOSED);
    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> awaitDone(watch));
    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> client.watch("k", listener));
  }

  @ContractTest
  void watch_isClosed_endsWithoutFurtherCallbacks(KvorumClient client) {
    RecordingListener<String> witness = new RecordingListener<>();
    Subscription watch = client.watch("k", listener);
    client.watch("k", witness);

    watch.close();
    client.put("k", "v");

    witness.awaitEvents("k=v");
    awaitDone(watch);
    assertThat(listener.events).isEmpty();
    assertThat(listener.errors).isEmpty();
  }

  @ContractTest
  void onlyCallbackThread_watchesCachesRegistersAndCloses_doesNotDeadlock(TestNamespace namespace) {
    ExecutorService executor = Executors.newSingleThreadExecutor();
    KvorumClient owner = namespace.connect(builder -> builder.executor(executor));
    KvorumClient client = owner.namespace(namespace.prefix());
    try {
      CompletableFuture<String> seen = new CompletableFuture<>();
      client.watch(
          "k",
          new RecordingListener<>() {
            @Override
            public void onEvents(List<WatchEvent<String, String>> batch) {
              client.watch("other", listener);
              client.register("registered", "here", TIMEOUT);
              Cache<String, String> cache = client.cache("");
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
