package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.RecordingListener.TIMEOUT;
import static io.kvorum.client.RecordingListener.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.embedded.Fault;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

@KvorumTest
class RegistrationFaultsIT {
  /// Long enough that no key in these tests disappears by expiring.
  private static final Duration TTL = Duration.ofHours(1);

  private final TestCluster kvorum;
  private final KvorumClient client;

  RegistrationFaultsIT(TestCluster kvorum) {
    this.kvorum = kvorum;
    Executor neverRuns = task -> {}; // a registration must not depend on callbacks
    this.client =
        KvorumClient.builder(kvorum.endpoints()).timeout(TIMEOUT).executor(neverRuns).build();
  }

  @AfterEach
  void close() {
    client.close();
  }

  @Test
  void lease_expires_keyComesBackUntilClosed() {
    Subscription registration = client.register("k", "v", TTL);

    for (int i = 0; i < 2; i++) {
      kvorum.expireLease(awaitKey().leaseId().orElseThrow());
    }
    awaitKey();
    registration.close();

    assertThat(client.get("k")).isEmpty();
  }

  @Test
  void predecessor_recoversItsLease_leavesTheSuccessorsKeyAlone() {
    client.register("k", "old", Duration.ofSeconds(1));
    long lease = awaitKey().leaseId().orElseThrow();
    client.register("k", "new", TTL);
    KeyValue<String, String> taken = awaitKey();

    for (int i = 0; i < 3; i++) { // each but the first waits for a recovery
      eventually().ignoreExceptions().untilAsserted(() -> kvorum.expireLease(lease));
    }

    assertThat(taken.value()).isEqualTo("new");
    assertThat(client.get("k")).contains(taken);
  }

  @Test
  void responses_areLost_registersAndCloses() {
    kvorum.loseNextResponse(); // the grant
    kvorum.loseNextResponse(); // the put

    Subscription registration = client.register("k", "v", TTL);
    assertThat(client.get("k")).isPresent();
    kvorum.loseNextResponse(); // the revocation
    registration.close();

    assertThat(client.get("k")).isEmpty();
  }

  @Test
  void close_racesWithRecovery_leavesNoKey() {
    for (int i = 0; i < 15; i++) {
      Subscription registration = client.register("k", "v", TTL);
      client.delete("k");
      LockSupport.parkNanos(Duration.ofMillis(20 + 3 * i).toNanos()); // spans the first backoff

      registration.close();

      assertThat(client.get("k")).isEmpty();
    }
  }

  @Test
  void store_isFull_keyComesBackAfterward() {
    client.register("k", "v", TTL);

    Fault full = kvorum.raiseNoSpace();
    client.delete("k");
    eventually()
        .untilAsserted(() ->
            assertFails(
                Reason.NO_SPACE,
                Outcome.UNKNOWN,
                () -> client.withTimeout(Duration.ofMillis(300)).register("l", "v", TTL)));
    full.close();

    awaitKey();
    assertThat(client.get("l")).isEmpty();
  }

  @Test
  void registration_isClosedWhileTheClusterIsDown_deletesTheKeyLater() {
    TestMember member = kvorum.leader();
    Subscription registration =
        eventually()
            .ignoreExceptions()
            .until(
                () -> client.withTimeout(Duration.ofMillis(500)).register("k", "v", TTL),
                Objects::nonNull);

    member.stop();
    registration.close();
    member.restart();

    eventually().until(() -> client.get("k"), Optional::isEmpty);
  }

  private KeyValue<String, String> awaitKey() {
    return eventually().until(() -> client.get("k"), Optional::isPresent).orElseThrow();
  }
}
