package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.RecordingListener.TIMEOUT;
import static io.kvorum.client.RecordingListener.awaitDone;
import static io.kvorum.client.RecordingListener.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.micrometer.MicrometerCallListener;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import io.kvorum.testkit.KvorumTest;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/// Tests endpoints, the connection state, and the call listener.
@KvorumTest
class ConnectionIT {
  /// Nothing listens on this reserved port.
  private static final String DEAD_ENDPOINT = "127.0.0.1:1";

  private static ClientBuilder builder(TestCluster kvorum) {
    return KvorumClient.builder(kvorum.endpoints()).timeout(TIMEOUT);
  }

  /// The endpoints are separate clusters, so each one's keys show which calls it got.
  @Test
  void commaSeparatedEndpoints_puts_areSpreadOverTheReachableOnes(TestCluster kvorum) {
    try (TestCluster other = TestCluster.start();
        KvorumClient first = builder(kvorum).build();
        KvorumClient second = builder(other).build();
        KvorumClient client =
            KvorumClient.builder(
                    "%s, %s, %s"
                        .formatted(
                            DEAD_ENDPOINT, kvorum.endpoints().get(0), other.endpoints().get(0)))
                .timeout(TIMEOUT)
                .build()) {
      eventually()
          .until(() -> {
            client.put("k", "v");
            return first.get("k").isPresent() && second.get("k").isPresent();
          });
    }
  }

  @Test
  void nothingListens_watchStarts_failureNamesEndpointAndCause() {
    try (KvorumClient client = KvorumClient.connect(DEAD_ENDPOINT)) {
      KeyValueStore<String, String> impatient = client.withTimeout(Duration.ofMillis(200));

      eventually()
          .untilAsserted(() ->
              assertThatThrownBy(() -> impatient.watchKey("k", new RecordingListener<>()))
                  .hasMessageContaining("http://127.0.0.1:1: Connection refused"));
    }
  }

  @Test
  void emptyEntryInEndpoints_isRejected() {
    assertThatIllegalArgumentException().isThrownBy(() -> KvorumClient.connect("a,,b"));
  }

  @Test
  void discoverMembers_onlyConfiguredMemberStops_usesTheOthers() {
    List<String> calls = new CopyOnWriteArrayList<>();
    try (TestCluster cluster = TestCluster.builder().members(3).start()) {
      TestMember seed = cluster.follower();
      try (KvorumClient client =
          KvorumClient.builder(List.of(seed.endpoint()))
              .timeout(TIMEOUT)
              .discoverMembers()
              .callListener((method, latency, failure) -> calls.add(method + " " + failure))
              .build()) {
        eventually().until(() -> calls.contains("etcdserverpb.Cluster/MemberList Optional.empty"));

        seed.stop();

        assertThat(client.get("k")).isEmpty();
      }
    }
  }

  @Test
  void idleClient_serverRestartsAndClientCloses_reportsEachState(TestCluster kvorum) {
    List<ConnectionState> states = new CopyOnWriteArrayList<>();
    TestMember member = kvorum.leader();
    Subscription subscription;
    KvorumClient client = builder(kvorum).build();
    try (client) {
      eventually().until(() -> client.connectionState() == ConnectionState.CONNECTED);
      subscription = client.onConnectionState(states::add);
      eventually().until(() -> states.contains(ConnectionState.CONNECTED));

      member.stop();
      eventually().until(() -> states.contains(ConnectionState.DISCONNECTED));
      member.restart();
      eventually().until(() -> states.get(states.size() - 1) == ConnectionState.CONNECTED);
    }

    assertFails(Reason.CLOSED, Outcome.NOT_APPLIED, () -> awaitDone(subscription));
    assertThat(client.connectionState()).isEqualTo(ConnectionState.CLOSED);
    assertThat(states)
        .containsSubsequence(
            ConnectionState.CONNECTED,
            ConnectionState.DISCONNECTED,
            ConnectionState.CONNECTED,
            ConnectionState.CLOSED);
  }

  @Test
  void connectionStateListener_throws_receivesLaterStates(TestCluster kvorum) {
    List<ConnectionState> states = new CopyOnWriteArrayList<>();
    try (KvorumClient client = builder(kvorum).build()) {
      client.onConnectionState(state -> {
        states.add(state);
        throw new AssertionError("no");
      });
    }

    eventually().until(() -> states.contains(ConnectionState.CLOSED));
  }

  @Test
  void directExecutor_listenerMakesBlockingCall_doesNotStallTheClient(TestCluster kvorum) {
    CompletableFuture<Boolean> found = new CompletableFuture<>();
    try (KvorumClient client = builder(kvorum).executor(Runnable::run).build()) {
      client.watchKey(
          "k",
          new RecordingListener<>() {
            @Override
            public void onEvents(List<WatchEvent<String, String>> events) {
              found.complete(client.get("k").isPresent());
            }
          });

      var unused = client.async().put("k", "v");

      assertThat(found).succeedsWithin(TIMEOUT).isEqualTo(true);
    }
  }

  @Test
  void micrometer_callsSucceedAndFail_areTimedByMethodAndResult(TestCluster kvorum) {
    MeterRegistry registry = new SimpleMeterRegistry();
    try (KvorumClient client =
        builder(kvorum).callListener(new MicrometerCallListener(registry)).build()) {
      client.put("a", "1");
      client.put("b", "2");
      assertThatThrownBy(() -> client.atRevision(1_000_000).get("a"));
    }

    assertThat(registry.get("kvorum.client.calls").timers())
        .map(timer ->
            "%s %s %d"
                .formatted(
                    timer.getId().getTag("method"), timer.getId().getTag("result"), timer.count()))
        .containsExactlyInAnyOrder(
            "etcdserverpb.KV/Put OK 2", "etcdserverpb.KV/Range FUTURE_REVISION 1");
  }

  @Test
  void callListener_throws_callStillSucceeds(TestCluster kvorum) {
    CallListener broken =
        (method, latency, failure) -> {
          throw new AssertionError("no");
        };
    try (KvorumClient client = builder(kvorum).callListener(broken).build()) {
      assertThat(client.get("k")).isEmpty();
    }
  }
}
