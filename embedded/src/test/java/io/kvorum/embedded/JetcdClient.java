package io.kvorum.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.kv.PutResponse;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;

/// A jetcd client with shorthands for the fault tests.
record JetcdClient(Client jetcd) implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(60);

  /// How long a call must stay pending to count as hanging.
  static final Duration HANG = Duration.ofMillis(200);

  static JetcdClient of(TestMember member) {
    return new JetcdClient(builder(member).build());
  }

  static JetcdClient of(URI endpoint) {
    return new JetcdClient(builder(endpoint).build());
  }

  /// Returns a client that waits for a connection, but does not retry a failed call.
  static JetcdClient withoutRetries(TestMember member) {
    return new JetcdClient(builder(member).retryMaxAttempts(0).build());
  }

  static ClientBuilder builder(TestMember member) {
    return builder(member.endpoint());
  }

  static ClientBuilder builder(URI endpoint) {
    return Client.builder().endpoints(endpoint);
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  static void assertHangs(Future<?> call) {
    assertThatExceptionOfType(TimeoutException.class)
        .isThrownBy(() -> call.get(HANG.toMillis(), MILLISECONDS));
  }

  CompletableFuture<PutResponse> put(String key, String value) {
    return jetcd.getKVClient().put(bytes(key), bytes(value));
  }

  /// Returns the key's current value and version, or nothing if it does not exist.
  List<KeyValue> get(String key) {
    return jetcd.getKVClient().get(bytes(key)).join().getKvs();
  }

  /// Like [#get], but reads the member's local state, which needs no quorum.
  List<KeyValue> getSerializable(String key) {
    GetOption serializable = GetOption.builder().withSerializable(true).build();
    return jetcd.getKVClient().get(bytes(key), serializable).join().getKvs();
  }

  /// Acquires the lock `name` with one lease, and returns the call of a second lease once the
  /// member has queued it.
  CompletableFuture<LockResponse> contendForLock(String name) {
    long holder = jetcd.getLeaseClient().grant(600).join().getID();
    long waiter = jetcd.getLeaseClient().grant(600).join().getID();
    jetcd.getLockClient().lock(bytes(name), holder).join();
    CompletableFuture<LockResponse> call = jetcd.getLockClient().lock(bytes(name), waiter);
    await().atMost(TIMEOUT).until(() -> !get(name + "/" + Long.toHexString(waiter)).isEmpty());
    return call;
  }

  /// Returns a live list of the key's events from `revision` on, such as `PUT value`.
  List<String> watch(String key, long revision) {
    List<String> events = new CopyOnWriteArrayList<>();
    Watch.Listener listener =
        Watch.listener(response -> {
          for (var event : response.getEvents()) {
            String value = event.getKeyValue().getValue().toString(UTF_8);
            events.add((event.getEventType() + " " + value).strip());
          }
        });
    var unused =
        jetcd
            .getWatchClient()
            .watch(bytes(key), WatchOption.builder().withRevision(revision).build(), listener);
    return events;
  }

  @Override
  public void close() {
    jetcd.close();
  }
}
