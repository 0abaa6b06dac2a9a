package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.ClientAssertions.storedLease;
import static io.kvorum.client.ClientException.Outcome.NOT_APPLIED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.e2e.proxy.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

class TransactionContractIT {
  private static final Codec<Integer> NUMBERS = Codec.text(Object::toString, Integer::valueOf);

  private final AtomicInteger attempts = new AtomicInteger();

  @ContractTest
  void update_nullStandsForAnAbsentKey(KvorumClient client) {
    assertThat(client.update("k", value -> null)).isNull();
    assertThat(client.update("k", value -> value + "!")).isEqualTo("null!");
    assertThat(client.update("k", value -> value + "!")).isEqualTo("null!!");
    assertThat(client.update("k", value -> null)).isNull();

    assertThat(client.get("k")).isEmpty();
  }

  @ContractTest
  void leasedKey_update_keepsTheLease(KvorumClient client) {
    Lease lease = client.openLease(Duration.ofHours(1));
    client.put("k", "old", lease);

    client.update("k", value -> "new");

    assertThat(client.get("k").orElseThrow().leaseId()).hasValue(lease.id());
  }

  @ContractTest
  void leaseEndsDuringUpdate_commit_retriesWithAnAbsentKey(KvorumClient client) {
    Lease lease = client.openLease(Duration.ofHours(1));
    client.put("k", "old", lease);

    String updated =
        client.update(
            "k",
            value -> {
              lease.close();
              return "was " + value;
            });

    assertThat(updated).isEqualTo("was null");
  }

  @ContractTest
  void contendingThreads_update_losesNoIncrement(KvorumClient client) {
    KeyValueStore<String, Integer> counters = client.withCodec(NUMBERS);
    Runnable increments =
        () -> {
          for (int i = 0; i < 10; i++) {
            counters.update("n", n -> n == null ? 1 : n + 1);
          }
        };

    Stream.generate(() -> CompletableFuture.runAsync(increments, task -> new Thread(task).start()))
        .limit(4)
        .toList()
        .forEach(CompletableFuture::join);

    assertThat(counters.get("n").orElseThrow().value()).isEqualTo(40);
  }

  @ContractTest
  void keysChangeBetweenReads_transaction_seesOneRevisionAndRetries(KvorumClient client) {
    client.put("a", "1");
    List<String> seen = new ArrayList<>();

    client.transaction(txn -> {
      String a = txn.get("a").orElseThrow();
      if (attempts.incrementAndGet() == 1) {
        client.put("b", "2"); // only a key that was absent conflicts
      }
      seen.add(a + txn.get("b").orElse("-"));
      txn.put("c", String.join(",", seen));
      return a;
    });

    assertThat(client.get("c").orElseThrow().value()).isEqualTo("1-,12");
  }

  @ContractTest
  void keyWrittenTwice_transaction_readsAndCommitsTheLastWrite(KvorumClient client) {
    Lease lease = client.openLease(Duration.ofHours(1));
    client.put("b", "old");

    List<Optional<String>> seen =
        client.transaction(txn -> {
          txn.put("a", "first");
          txn.delete("a");
          txn.put("a", "last", lease);
          txn.put("b", "new");
          txn.delete("b");
          return List.of(txn.get("a"), txn.get("b"));
        });

    assertThat(seen).containsExactly(Optional.of("last"), Optional.empty());
    assertThat(client.scanPrefix("")).extracting(KeyValue::value).containsExactly("last");
    assertThat(client.get("a").orElseThrow().leaseId()).hasValue(lease.id());
  }

  @ContractTest
  void onlyReads_keyChangesMeanwhile_returnsWithoutRetrying(KvorumClient client) {
    client.put("k", "old");

    Optional<String> seen =
        client.transaction(txn -> {
          txn.get("k");
          client.put("k", "new");
          return txn.get("k");
        });

    assertThat(seen).contains("old");
  }

  @ContractTest
  void functionThrows_transaction_writesNothing(KvorumClient client) {
    RuntimeException failure =
        new ClientException(
            Reason.COMPACTED,
            ClientException.Outcome.NOT_APPLIED,
            "from another call in the function",
            null);

    assertThatThrownBy(() ->
            client.transaction(txn -> {
              txn.put("k", "v");
              throw failure;
            }))
        .isSameAs(failure);

    assertThat(client.get("k")).isEmpty();
  }

  @ContractTest
  void endedTransaction_put_throws(KvorumClient client) {
    Transaction<String, String> leaked = client.transaction(txn -> txn);

    assertThatIllegalStateException().isThrownBy(() -> leaked.put("k", "v"));
  }

  @ContractTest
  void tooManyWrites_transaction_isTooLarge(KvorumClient client) {
    assertFails(
        Reason.TOO_LARGE,
        NOT_APPLIED,
        () ->
            client.transaction(txn -> {
              IntStream.range(0, 129).forEach(i -> txn.put("k" + i, "v"));
              return "done";
            }));
  }

  @ContractTest
  void update_valueIsUnchanged_writesNothing(KvorumClient client) {
    long revision = client.put("k", "v");

    assertThat(client.update("k", value -> "v")).isEqualTo("v");

    assertThat(client.get("k").orElseThrow().modRevision()).isEqualTo(revision);
  }

  @ContractTest
  void staleRevision_conditionalWrites_haveNoEffect(KvorumClient client) {
    long first = client.updateIfUnchanged("k", "1", 0).orElseThrow();
    long second = client.updateIfUnchanged("k", "2", first).orElseThrow();

    assertThat(client.updateIfUnchanged("k", "3", first)).isEmpty();
    assertThat(client.deleteIfUnchanged("k", first)).isFalse();

    assertThat(client.get("k").orElseThrow().value()).isEqualTo("2");
    assertThat(client.deleteIfUnchanged("k", second)).isTrue();
    assertThat(client.get("k")).isEmpty();
  }

  @ContractTest
  void txn_committedTwice_runsEachBranchOnce(KvorumClient client) {
    client.put("state", "new");
    client.put("old/1", "v");
    Lease lease = client.openLease(Duration.ofHours(1));
    Batch<String, String> txn =
        client
            .newBatch()
            .ifValue("state", "new")
            .ifAbsent("owner")
            .then(branch -> branch.put("owner", "alice", lease).deletePrefix("old/").get("owner"))
            .otherwise(branch -> branch.delete("state").get("missing"));

    Batch.Result<String, String> first = txn.commit();
    Batch.Result<String, String> second = txn.commit();

    assertThat(first.succeeded()).isTrue();
    assertThat(first.get("owner").orElseThrow().modRevision()).isEqualTo(first.revision());
    assertThat(first.get("owner").orElseThrow().leaseId()).hasValue(lease.id());
    assertThat(second.succeeded()).isFalse();
    assertThat(second.get("missing")).isEmpty();
    assertThatIllegalArgumentException().isThrownBy(() -> second.get("owner"));
    assertThat(client.scanPrefix("").keys()).containsExactly("owner");
    assertThat(client.newBatch().ifPresent("owner").commit().succeeded()).isTrue();
    assertThat(client.newBatch().ifPresent("state").commit().succeeded()).isFalse();
    assertThat(client.newBatch().ifValue("owner", "bob").commit().succeeded()).isFalse();
  }

  @ContractTest
  void fencedTxn_permitLost_runsNeitherBranch(KvorumClient client) {
    Permit permit = client.tryLock("lock", Duration.ZERO).orElseThrow();
    KeyValueStore<String, String> fenced = client.fencedBy(permit);
    long revision = fenced.updateIfUnchanged("k", "v", 0).orElseThrow();

    permit.close();

    assertFails(
        Reason.PERMIT_LOST,
        Outcome.NOT_APPLIED,
        fenced.newBatch().ifAbsent("k").otherwise(branch -> branch.delete("k"))::commit);
    assertThat(client.get("k").orElseThrow().modRevision()).isEqualTo(revision);
  }

  @ContractTest
  void keyWithTtl_updateIfUnchanged_keepsIt(KvorumClient client, TestNamespace namespace) {
    long revision = client.put("k", "1", Duration.ofHours(1));

    assertThat(client.updateIfUnchanged("k", "2", revision)).isPresent();

    assertThat(storedLease(namespace, "k")).isNotZero();
  }

  @ContractTest
  void keysWithTtl_updatedThroughEachApi_keepItUntilAPut(
      KvorumClient client, TestNamespace namespace) {
    Duration hour = Duration.ofHours(1);
    long revision = client.async().put("async", "1", hour).join();
    assertThat(client.async().putIfAbsent("batch", "1", hour).join()).isTrue();
    client.put("stored", "1", hour);

    assertThat(client.async().updateIfUnchanged("async", "2", revision).join()).isPresent();
    assertThat(client.async().deleteIfUnchanged("async", revision).join()).isFalse();
    client.newBatch().then(branch -> branch.update("batch", "2")).commitAsync().join();
    client.transaction(txn -> {
      txn.put("buffered", "1", hour);
      txn.update("buffered", value -> "2");
      txn.update("stored", value -> "2");
      return true;
    });

    assertThat(client.scanPrefix(""))
        .hasSize(4)
        .allMatch(key -> key.value().equals("2") && storedLease(namespace, key.key()) != 0);
    client.put("stored", "3");
    assertThat(storedLease(namespace, "stored")).isZero();
  }

  @ContractTest
  void asyncPutsShareAGrant_oneIsCanceled_onlyTheOthersAreSent(TestNamespace namespace)
      throws Exception {
    TcpProxy proxy = namespace.startProxy(namespace.endpoint());
    proxy.freeze();
    KvorumClient client = namespace.connect(proxy.url());
    var puts =
        Stream.of("a", "b", "c")
            .map(key -> client.async().put(key, "v", Duration.ofHours(1)))
            .toList();

    puts.get(0).cancel(false);
    proxy.heal();

    puts.subList(1, 3).forEach(CompletableFuture::join);
    assertThat(client.scanPrefix("").keys()).containsExactly("b", "c");
    assertThat(storedLease(namespace, "b")).isNotZero().isEqualTo(storedLease(namespace, "c"));
  }
}
