package io.kvorum.embedded;

import static io.kvorum.embedded.JetcdClient.TIMEOUT;
import static io.kvorum.embedded.JetcdClient.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.Lease;
import io.etcd.jetcd.options.PutOption;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/// Shows what a client sees when its lease or its auth token expires.
class ExpiryIT {
  private static TestCluster kvorum;

  @BeforeAll
  static void start() {
    kvorum = TestCluster.builder().rootPassword("secret").start();
  }

  @AfterAll
  static void close() {
    kvorum.close();
  }

  private static ClientBuilder root() {
    return JetcdClient.builder(kvorum.members().getFirst())
        .user(bytes("root"))
        .password(bytes("secret"))
        .retryDelay(10);
  }

  @Test
  void leaseWithKey_expired_keyIsDeletedAndKeepAliveFails() {
    try (JetcdClient client = new JetcdClient(root().build())) {
      Lease leases = client.jetcd().getLeaseClient();
      long lease = leases.grant(600).join().getID();
      PutOption leased = PutOption.builder().withLeaseId(lease).build();
      var put = client.jetcd().getKVClient().put(bytes("session"), bytes("alive"), leased).join();
      List<String> events = client.watch("session", put.getHeader().getRevision());

      kvorum.expireLease(lease);

      assertThat(client.get("session")).isEmpty();
      assertThatThrownBy(leases.keepAliveOnce(lease)::join).hasMessageContaining("lease not found");
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> assertThat(events).containsExactly("PUT alive", "DELETE"));
    }
  }

  @Test
  void unknownLease_expired_isRejected() {
    assertThatIllegalArgumentException().isThrownBy(() -> kvorum.expireLease(17));
  }

  @Test
  void clientWithoutRetries_tokensInvalidated_getsInvalidTokenError() {
    try (JetcdClient client = new JetcdClient(root().retryMaxAttempts(0).build())) {
      client.put("key", "value").join();

      kvorum.invalidateTokens();

      assertThatThrownBy(client.put("key", "value")::join)
          .hasMessageContaining("UNAUTHENTICATED: etcdserver: invalid auth token");
    }
  }

  @Test
  void clientWithRetries_tokensInvalidated_authenticatesAgain() {
    try (JetcdClient client = new JetcdClient(root().build())) {
      client.put("key", "value").join();

      kvorum.invalidateTokens();

      assertThat(client.put("key", "value")).succeedsWithin(TIMEOUT);
    }
  }

  @Test
  void authDisabled_tokensInvalidated_isRejected() {
    try (TestCluster open = TestCluster.start()) {
      assertThatIllegalStateException().isThrownBy(open::invalidateTokens);
    }
  }
}
