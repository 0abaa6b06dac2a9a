package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.awaitility.core.ConditionFactory;

/// Records the events of a watch or a cache as `key=value` and `-key`.
class RecordingListener<V> implements WatchListener<String, V>, Consumer<WatchEvent<String, V>> {
  /// Long enough for a machine that stalls.
  static final Duration TIMEOUT = Duration.ofSeconds(60);

  final List<WatchEvent<String, V>> events = new CopyOnWriteArrayList<>();
  final List<ClientException> errors = new CopyOnWriteArrayList<>();

  static ConditionFactory eventually() {
    return await().atMost(TIMEOUT).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(10));
  }

  /// Waits until `subscription` has ended, and throws what ended it.
  static void awaitDone(Subscription subscription) {
    CompletableFuture<Void> done = subscription.done().toCompletableFuture();
    done.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
  }

  /// Waits until `subscription` reports that it is retrying for `reason`.
  static void awaitFailure(Subscription subscription, ClientException.Reason reason) {
    eventually()
        .until(
            () -> subscription.failure().map(ClientException::reason).equals(Optional.of(reason)));
  }

  @Override
  public void onEvents(List<WatchEvent<String, V>> batch) throws Exception {
    batch.forEach(this);
  }

  @Override
  public void accept(WatchEvent<String, V> event) {
    events.add(event);
  }

  @Override
  public void onError(ClientException error) {
    errors.add(error);
  }

  void awaitEvents(String... expected) {
    eventually()
        .untilAsserted(
            () -> assertThat(events).map(RecordingListener::format).containsExactly(expected));
  }

  ClientException awaitError() {
    eventually().until(() -> !errors.isEmpty());
    assertThat(errors).hasSize(1);
    return errors.get(0);
  }

  private static String format(WatchEvent<String, ?> event) {
    return event.current().map(kv -> kv.key() + "=" + kv.value()).orElse("-" + event.key());
  }
}
