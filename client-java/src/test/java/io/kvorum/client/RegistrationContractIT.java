package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.RecordingListener.awaitDone;
import static io.kvorum.client.RecordingListener.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import java.time.Duration;
import java.util.Optional;

class RegistrationContractIT {
  /// Long enough that no key in these tests disappears by expiring.
  private static final Duration TTL = Duration.ofHours(1);

  @ContractTest
  void registration_isClosed_deletesTheKey(KvorumClient client) {
    Subscription registration = client.register("k", "v", TTL);
    assertThat(client.get("k").orElseThrow().leaseId()).isPresent();

    registration.close();

    assertThat(client.get("k")).isEmpty();
    awaitDone(registration);
  }

  @ContractTest
  void client_isClosed_deletesTheKey(TestNamespace namespace) {
    KvorumClient client = namespace.connect();
    Subscription registration = client.register(namespace.prefix() + "k", "v", TTL);

    client.close();

    eventually().until(() -> namespace.client().get("k"), Optional::isEmpty);
    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> awaitDone(registration));
  }

  @ContractTest
  void interruptedThread_closesTheClient_waitsForTheReleases(TestNamespace namespace) {
    DefaultKvorumClient client = (DefaultKvorumClient) namespace.connect();
    client.register(namespace.prefix() + "k", "v", TTL);

    Thread.currentThread().interrupt();
    client.close();
    boolean isDisconnected = client.runtime.rpc().isClosed();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(isDisconnected).isTrue();
  }

  @ContractTest
  void key_isDeleted_comesBack(KvorumClient client) {
    client.register("k", "v", TTL);

    for (int i = 0; i < 2; i++) {
      assertThat(client.delete("k")).isTrue();

      eventually().until(() -> client.get("k"), Optional::isPresent);
    }
  }

  @ContractTest
  void successor_takesOverTheKey_survivesThePredecessorsClose(KvorumClient client) {
    Subscription predecessor = client.register("k", "old", TTL);
    client.register("k", "new", TTL);
    KeyValue<String, String> taken = client.get("k").orElseThrow();

    predecessor.close();

    assertThat(taken.value()).isEqualTo("new");
    assertThat(client.get("k")).contains(taken);
  }

  @ContractTest
  void permit_isLost_fencedRegistrationDoesNotRecreateTheKey(KvorumClient client) {
    Permit permit = client.tryLock("lock", Duration.ZERO).orElseThrow();
    Subscription registration = client.fencedBy(permit).register("k", "v", TTL);

    permit.close();
    client.delete("k");

    assertFails(Reason.PERMIT_LOST, Outcome.NOT_APPLIED, () -> awaitDone(registration));
    assertThat(client.get("k")).isEmpty();
  }

  @ContractTest
  void value_isTooLarge_registerThrows(KvorumClient client) {
    assertFails(
        Reason.TOO_LARGE,
        Outcome.NOT_APPLIED,
        () -> client.register("k", "v".repeat(1_600_000), TTL));
  }

  @ContractTest
  void updatedValue_leaseLost_comesBack(KvorumClient client) {
    Registration<String> registration = client.register("k", "old", TTL);
    registration.update("new");
    assertThat(client.get("k").map(KeyValue::value)).contains("new");

    revoke(client);

    assertThat(awaitKey(client).value()).isEqualTo("new");
  }

  @ContractTest
  void valueChangedThroughTheStore_keyDeleted_comesBackWithIt(KvorumClient client) {
    client.register("k", "old", TTL);
    client.update("k", value -> "new");

    client.delete("k");

    assertThat(awaitKey(client).value()).isEqualTo("new");
  }

  @ContractTest
  void plainPut_detachesTheKey_isAttachedAgainWithItsValue(KvorumClient client) {
    client.register("k", "old", TTL);

    client.put("k", "new");

    eventually().until(() -> awaitKey(client).leaseId().isPresent());
    revoke(client);
    assertThat(awaitKey(client).value()).isEqualTo("new");
  }

  @ContractTest
  void plainPut_registrationClosedAtOnce_deletesTheKey(KvorumClient client) {
    Registration<String> registration = client.register("k", "old", TTL);
    client.put("k", "new");

    registration.close();

    assertThat(client.get("k")).isEmpty();
    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> registration.update("late"));
  }

  @ContractTest
  void update_isRejected_keepsThePreviousValue(KvorumClient client) {
    Registration<String> registration = client.register("k", "old", TTL);

    assertFails(
        Reason.TOO_LARGE, Outcome.NOT_APPLIED, () -> registration.update("v".repeat(1_600_000)));

    client.delete("k");
    assertThat(awaitKey(client).value()).isEqualTo("old");
  }

  private static void revoke(KvorumClient client) {
    ((DefaultKvorumClient) client)
        .runtime
        .rpc()
        .lease()
        .revoke(awaitKey(client).leaseId().orElseThrow())
        .join();
  }

  private static KeyValue<String, String> awaitKey(KvorumClient client) {
    return eventually().until(() -> client.get("k"), Optional::isPresent).orElseThrow();
  }
}
