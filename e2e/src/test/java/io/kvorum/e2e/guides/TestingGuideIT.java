package io.kvorum.e2e.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.kvorum.client.ClientException;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.Lease;
import io.kvorum.client.Permit;
import io.kvorum.embedded.Fault;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import io.kvorum.testkit.KvorumTest;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
@KvorumTest
@SuppressWarnings("try") // A fault works without being referenced.
class TestingGuideIT {
  private final TestCluster kvorum;
  @AutoClose private final KvorumClient client;

  TestingGuideIT(TestCluster kvorum) {
    this.kvorum = kvorum;
    client = KvorumClient.builder(kvorum.endpoints()).timeout(Duration.ofMinutes(1)).build();
  }

  @Test
  void lostResponse() {
    kvorum.loseNextResponse();

    var error = assertThrows(ClientException.class, () -> client.put("order/17", "paid"));
    assertEquals(ClientException.Outcome.UNKNOWN, error.outcome());
    assertTrue(client.get("order/17").isPresent()); // applied nonetheless
  }

  @Test
  void expiredLease() {
    Lease lease = client.openLease(Duration.ofHours(1));
    client.put("services/api/1", "10.0.0.7:8080", lease);

    kvorum.expireLease(lease.id());

    assertTrue(client.get("services/api/1").isEmpty());
  }

  @Test
  void expiredSession() {
    Permit lock = client.tryLock("locks/orders", Duration.ZERO).orElseThrow();

    kvorum.expireLease(lock.leaseId().orElseThrow());

    assertThrows(ClientException.class, () -> client.fencedBy(lock).put("order/17", "paid"));
  }

  @Test
  void withoutExtension() {
    try (TestCluster kvorum = TestCluster.builder().members(3).start()) {
      use(kvorum.endpoints());
    }
  }

  private static void use(List<URI> endpoints) {
    assertThat(endpoints).hasSize(3);
  }

  @Nested
  @KvorumTest(members = 3)
  class Partition {
    @Test
    void electsANewLeader(TestCluster kvorum) {
      TestMember oldLeader = kvorum.leader();
      try (Fault partition = oldLeader.isolate()) {
        assertNotEquals(oldLeader, kvorum.awaitLeader());
      }
    }
  }

  @Nested
  @KvorumTest(tls = true, rootPassword = "secret")
  class Security {
    @Test
    void authenticates(TestCluster kvorum) {
      try (KvorumClient client =
          KvorumClient.builder(kvorum.endpoints())
              .trustedCertificates(kvorum.caCertificate())
              .credentials("root", "secret")
              .build()) {
        client.put("greeting", "hello");
      }
    }
  }

  @Nested
  @KvorumTest(endpointsProperty = "etcd.endpoints")
  class Configuration {
    @Test
    void findsTheCluster() {
      try (KvorumClient client = KvorumClient.connect(System.getProperty("etcd.endpoints"))) {
        client.put("greeting", "hello");
      }
    }
  }
}
