package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.ClientException.Outcome.NOT_APPLIED;
import static io.kvorum.client.RecordingListener.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.ClientException.Reason;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

class StoreContractIT {
  @ContractTest
  void keyWrittenTwice_get_returnsValueAndMetadata(KvorumClient client) {
    long created = client.put("k", "first");
    long modified = client.put("k", "");

    assertThat(client.get("k"))
        .contains(new KeyValue<>("k", "", created, modified, 2, OptionalLong.empty()));
    assertThat(client.get("missing")).isEmpty();
  }

  @ContractTest
  void existingKey_putIfAbsent_keepsItsValue(KvorumClient client) {
    assertThat(client.putIfAbsent("k", "first")).isTrue();

    assertThat(client.putIfAbsent("k", "second")).isFalse();

    assertThat(client.get("k").orElseThrow().value()).isEqualTo("first");
  }

  @ContractTest
  void keys_delete_reportsWhatExisted(KvorumClient client) {
    List.of("a", "a/1", "a/2", "a0").forEach(key -> client.put(key, "v"));

    assertThat(client.delete("a")).isTrue();
    assertThat(client.delete("a")).isFalse();
    assertThat(client.deletePrefix("a/")).isEqualTo(2);
    assertThat(client.countPrefix("")).isEqualTo(1);
  }

  @ContractTest
  void nestedNamespaces_emptyPrefix_staysInsideTheNamespace(KvorumClient client) {
    KeyValueStore<String, String> inner =
        client.withNamespace("a/").withNamespace("").withNamespace("b/");
    client.put("a/b.", "before");
    client.put("a/b0", "after");
    inner.put("k", "inside");

    assertThat(client.get("a/b/k")).isPresent();
    assertThat(inner.scanPrefix("")).extracting(KeyValue::key).containsExactly("k");
    assertThat(inner.deletePrefix("")).isEqualTo(1);
    assertThat(client.countPrefix("")).isEqualTo(2);
  }

  @ContractTest
  void emptyKey_anyCall_isInvalidEvenInANamespace(KvorumClient client) {
    assertFails(Reason.INVALID_ARGUMENT, NOT_APPLIED, () -> client.put("", "v"));
    assertFails(Reason.INVALID_ARGUMENT, NOT_APPLIED, () -> client.get(""));
    assertFails(Reason.INVALID_ARGUMENT, NOT_APPLIED, client.async().delete("")::join);
  }

  @ContractTest
  @SuppressWarnings("NullAway") // passes null on purpose
  void invalidArgument_anyCall_throwsWithoutWriting(KvorumClient client) {
    assertThatNullPointerException().isThrownBy(() -> client.put(null, "v"));
    assertThatNullPointerException().isThrownBy(() -> client.put("k", null));
    assertThatNullPointerException().isThrownBy(() -> client.put("k", "v", (Lease) null));
    assertThatNullPointerException().isThrownBy(() -> client.deletePrefix(null));
    assertThatNullPointerException().isThrownBy(() -> client.async().put("k", null).join());
    assertThatNullPointerException().isThrownBy(() -> client.withNamespace(null));
    assertThatIllegalArgumentException().isThrownBy(() -> client.put("k", "v", Duration.ZERO));
    assertThatIllegalArgumentException().isThrownBy(() -> client.atRevision(0));
    assertThatIllegalArgumentException().isThrownBy(() -> client.withTimeout(Duration.ZERO));

    assertThat(client.withTimeout(Duration.ofSeconds(Long.MAX_VALUE)).countPrefix("")).isZero();
  }

  @ContractTest
  void codecThrows_anyCall_failsWithItsException(KvorumClient client) {
    KeyValueStore<String, Long> numbers =
        client.withCodec(Codec.text(Object::toString, Long::valueOf));
    numbers.put("number", 17L);
    client.put("word", "seventeen");

    assertThat(numbers.get("number").orElseThrow().value()).isEqualTo(17);
    assertThatThrownBy(numbers.get("word").orElseThrow()::value)
        .hasMessageContaining("word")
        .hasCauseInstanceOf(NumberFormatException.class);
    assertFails(
        Reason.CODEC_FAILED, NOT_APPLIED, numbers.async().get("word").join().orElseThrow()::value);
    assertFails(Reason.CODEC_FAILED, NOT_APPLIED, () -> client.put("k", "\uD800"));
  }

  @ContractTest
  void overwrittenKey_atRevision_readsThePast(KvorumClient client) {
    long revision = client.put("a", "old");
    client.put("a", "new");
    client.put("b", "new");

    KeyValueReader<String, String> past = client.atRevision(revision);

    assertThat(past.get("a").orElseThrow().value()).isEqualTo("old");
    assertThat(past.countPrefix("")).isEqualTo(1);
    assertThat(past.scanPrefix("").revision()).isEqualTo(revision);
    assertFails(
        Reason.FUTURE_REVISION, NOT_APPLIED, () -> client.atRevision(Long.MAX_VALUE).get("a"));
  }

  @ContractTest
  void oversizedValue_put_isTooLarge(KvorumClient client) {
    assertFails(Reason.TOO_LARGE, NOT_APPLIED, () -> client.put("k", "x".repeat(1_700_000)));
    assertFails(Reason.TOO_LARGE, NOT_APPLIED, () -> client.put("k", "x".repeat(3_000_000)));
  }

  @ContractTest
  void asyncView_eachCall_behavesLikeTheBlockingOne(KvorumClient client) {
    AsyncKeyValueStore<String, String> async = client.async();
    Lease lease = client.openLease(Duration.ofHours(1));

    long revision = async.put("a", "1").join();
    async.put("b", "2", lease).join();

    assertThat(async.get("a").join().orElseThrow().modRevision()).isEqualTo(revision);
    assertThat(async.get("b").join().orElseThrow().leaseId()).hasValue(lease.id());
    assertThat(async.putIfAbsent("a", "3").join()).isFalse();
    assertThat(async.countPrefix("").join()).isEqualTo(2);
    assertThat(async.delete("a").join()).isTrue();
    assertThat(async.deletePrefix("").join()).isEqualTo(1);
  }

  @ContractTest
  void stalledExecutor_calls_delayOnlyFutures(TestNamespace namespace) {
    List<Runnable> callbacks = new CopyOnWriteArrayList<>();
    KeyValueStore<String, String> client =
        namespace
            .connect(builder -> builder.executor(callbacks::add))
            .withNamespace(namespace.prefix());

    CompletableFuture<Long> put = client.async().put("k", "v");
    await().atMost(Duration.ofMinutes(1)).until(() -> !callbacks.isEmpty());

    assertThat(client.get("k")).isPresent();
    assertThat(put).isNotDone();
    callbacks.forEach(Runnable::run);
    assertThat(put).isCompleted();
  }

  @ContractTest
  void executorShutDown_asyncCall_stillCompletes(TestNamespace namespace) {
    ExecutorService executor = Executors.newSingleThreadExecutor();
    executor.shutdown();
    KvorumClient client = namespace.connect(builder -> builder.executor(executor));

    assertThat(client.async().countPrefix(namespace.prefix()).join()).isZero();
  }

  @ContractTest
  void ttl_manyPuts_shareFewLeases(TestNamespace namespace) {
    AtomicInteger grants = new AtomicInteger();
    KvorumClient client =
        namespace.connect(builder ->
            builder
                .namespace(namespace.prefix())
                .callListener((method, latency, failure) ->
                    grants.addAndGet(method.endsWith("LeaseGrant") ? 1 : 0)));

    for (int i = 0; i < 50; i++) {
      client.put("k", "v", Duration.ofHours(1).minusMillis(i));
      assertThat(client.putIfAbsent("k", "other", Duration.ofHours(1))).isFalse();
    }

    assertThat(grants).as("one per minute at most").hasValueBetween(1, 10);
  }

  @ContractTest
  void differentTtls_put_eachKeyExpiresAfterItsOwn(KvorumClient client) {
    client.put("long", "v", Duration.ofHours(1));
    assertThat(client.putIfAbsent("short", "v", Duration.ofMillis(1))).isTrue();
    client.put("also long", "v", Duration.ofHours(1));

    eventually().until(() -> client.get("short").isEmpty());

    assertThat(client.scanPrefix("").keys()).containsExactly("also long", "long");
  }

  @ContractTest
  void builderNamespace_keysAndLocks_haveThePrefix(KvorumClient client, TestNamespace namespace) {
    client.put("k", "v");
    Permit lock = client.tryLock("lock", Duration.ZERO).orElseThrow();

    assertThat(namespace.connect().get(namespace.prefix() + "k")).isPresent();
    assertThat(lock.key().toString()).startsWith(namespace.prefix() + "lock/");
  }

  /// etcd checks its quota again when it applies a write, stores the write anyway, and reports the
  /// error. Concurrent writes pass the first check together.
  @ContractTest
  void concurrentPuts_exceedTheQuota_noStoredKeyIsReportedAsNotApplied(TestNamespace namespace) {
    KvorumClient client = namespace.connect(namespace.startServer(2 << 20));
    String value = "x".repeat(50_000);
    Map<String, ClientException> failures = new ConcurrentHashMap<>();

    IntStream.range(0, 32)
        .mapToObj(writer ->
            Background.run(() -> {
              for (int i = 0; ; i++) {
                String key = writer + "/" + i;
                try {
                  client.put(key, value);
                } catch (ClientException e) {
                  failures.put(key, e);
                  return;
                }
              }
            }))
        .toList()
        .forEach(Background::join);

    assertThat(failures.values()).extracting(ClientException::reason).containsOnly(Reason.NO_SPACE);
    assertThat(client.scanPrefix("").keys().filter(failures::containsKey))
        .noneMatch(key -> requireNonNull(failures.get(key)).outcome() == NOT_APPLIED);
  }

  @ContractTest
  void lease_close_deletesItsKeys(KvorumClient client) {
    Lease lease = client.openLease(Duration.ofHours(1));
    client.put("attached", "v", lease);
    client.put("detached", "v", lease);
    client.put("detached", "v");
    assertThat(lease.isAlive()).isTrue();

    lease.close();

    assertThat(client.scanPrefix("")).extracting(KeyValue::key).containsExactly("detached");
    assertThat(lease.isAlive()).isFalse();
    assertThat(lease.lost().toCompletableFuture()).isNotDone();
    assertFails(Reason.LEASE_LOST, NOT_APPLIED, () -> client.put("k", "v", lease));
  }

  @ContractTest
  void openLease_clientClosed_isRevokedAndLost(KvorumClient observer, TestNamespace namespace) {
    KvorumClient client = namespace.connect();
    KeyValueStore<String, String> view = client.withNamespace(namespace.prefix());
    Lease lease = client.openLease(Duration.ofHours(1));
    view.put("k", "v", lease);

    client.close();

    await().atMost(Duration.ofMinutes(1)).until(() -> observer.get("k").isEmpty());
    assertThat(lease.lost().toCompletableFuture().join().reason()).isEqualTo(Reason.CLOSED);
    assertFails(Reason.CLOSED, NOT_APPLIED, () -> view.put("k", "v"));
    assertFails(Reason.CLOSED, NOT_APPLIED, view.async().put("k", "v")::join);
    assertFails(Reason.CLOSED, NOT_APPLIED, () -> client.openLease(Duration.ofHours(1)));
  }
}
