package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.ClientAssertions.storedLease;
import static io.kvorum.client.ClientException.Outcome.NOT_APPLIED;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.ClientException.Reason;
import java.time.Duration;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

class FenceContractIT {
  private static final Duration HOUR = Duration.ofHours(1);

  @ContractTest
  void heldPermit_everyWrite_behavesAsWithoutAFence(KvorumClient client, TestNamespace namespace) {
    Permit permit = FakePermit.acquire(client, namespace.prefix(), "permit");
    KeyValueStore<String, String> fenced = client.withNamespace("data/").fencedBy(permit);

    long revision = fenced.put("a", "1");
    fenced.put("b", "2", HOUR);

    assertThat(fenced.get("a").orElseThrow().modRevision()).isEqualTo(revision);
    assertThat(fenced.putIfAbsent("a", "3")).isFalse();
    assertThat(fenced.putIfAbsent("c", "3")).isTrue();
    assertThat(fenced.update("b", value -> value + "!")).isEqualTo("2!");
    assertThat(storedLease(namespace, "data/b")).isNotZero();
    assertThat(fenced.delete("a")).isTrue();
    assertThat(fenced.async().delete("a").join()).isFalse();
    assertThat(fenced.deletePrefix("")).isEqualTo(2);
  }

  @ContractTest
  void heldPermit_updateConflicts_retries(KvorumClient client, TestNamespace namespace) {
    Permit permit = FakePermit.acquire(client, namespace.prefix(), "permit");

    String updated =
        client
            .fencedBy(permit)
            .update(
                "k",
                value -> {
                  client.putIfAbsent("k", "rival");
                  return "after " + value;
                });

    assertThat(updated).isEqualTo("after rival");
  }

  @ContractTest
  void permitReacquiredByAnother_everyWrite_failsWithPermitLost(
      KvorumClient client, TestNamespace namespace) {
    Permit lost = FakePermit.acquire(client, namespace.prefix(), "permit");
    Permit held = FakePermit.acquire(client, namespace.prefix(), "other");
    Lease lease = client.openLease(HOUR);
    KeyValueStore<String, String> fenced =
        client
            .withNamespace("data/")
            .fencedBy(lost)
            .fencedBy(held)
            .withTimeout(Duration.ofMinutes(1));
    fenced.put("k", "old");
    lost.close();
    FakePermit.acquire(client, namespace.prefix(), "permit");

    List<ThrowingCallable> writes =
        List.of(
            () -> fenced.put("k", "new"),
            () -> fenced.put("k", "new", lease),
            () -> fenced.put("k", "new", HOUR),
            () -> fenced.putIfAbsent("k", "new"),
            () -> fenced.putIfAbsent("absent", "new"),
            () -> fenced.delete("k"),
            () -> fenced.deletePrefix(""),
            () -> fenced.update("k", value -> "new"),
            () ->
                fenced.transaction(txn -> {
                  txn.delete("k");
                  return "done";
                }),
            () -> fenced.async().put("k", "new").join(),
            () -> fenced.async().put("k", "new", lease).join(),
            () -> fenced.async().putIfAbsent("absent", "new").join(),
            () -> fenced.async().delete("k").join(),
            () -> fenced.async().deletePrefix("").join());

    writes.forEach(write -> assertFails(Reason.PERMIT_LOST, NOT_APPLIED, write));
    assertThat(fenced.scanPrefix("")).extracting(KeyValue::value).containsExactly("old");
  }
}
