package io.kvorum.e2e.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcClient;
import io.kvorum.embedded.Fault;
import io.kvorum.embedded.Kvorum;
import io.kvorum.embedded.Member;
import io.kvorum.testkit.KvorumTest;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

@KvorumTest
@SuppressWarnings("try") // A fault works without being referenced.
class TestingGuideIT {
  private final Kvorum kvorum;
  @AutoClose private final RpcClient client;

  TestingGuideIT(Kvorum kvorum) {
    this.kvorum = kvorum;
    client = RpcClient.builder(kvorum.endpoints()).callTimeout(Duration.ofMinutes(1)).build();
  }

  @Test
  void lostResponse() {
    kvorum.loseNextResponse();

    assertThrows(CompletionException.class, () -> client.kv().put("order/17", "paid").join());
    assertEquals(1, client.kv().get("order/17").join().getCount()); // applied nonetheless
  }

  @Test
  void expiredLease() {
    long lease = client.lease().grant(Duration.ofHours(1)).join().getID();
    client.kv().put(Put.of("services/api/1", "10.0.0.7:8080").lease(lease)).join();

    kvorum.expireLease(lease);

    assertEquals(0, client.kv().get("services/api/1").join().getCount());
  }

  @Test
  void withoutExtension() {
    try (Kvorum kvorum = Kvorum.builder().members(3).start()) {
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
    void electsANewLeader(Kvorum kvorum) {
      Member oldLeader = kvorum.leader();
      try (Fault partition = oldLeader.isolate()) {
        assertNotEquals(oldLeader, kvorum.awaitLeader());
      }
    }
  }

  @Nested
  @KvorumTest(tls = true, rootPassword = "secret")
  class Security {
    @Test
    void authenticates(Kvorum kvorum) {
      try (RpcClient client =
          RpcClient.builder(kvorum.endpoints())
              .trustedCertificates(kvorum.caCertificate())
              .credentials("root", "secret")
              .build()) {
        client.kv().put("greeting", "hello").join();
      }
    }
  }

  @Nested
  @KvorumTest(endpointsProperty = "etcd.endpoints")
  class Configuration {
    @Test
    void findsTheCluster() {
      try (RpcClient client = RpcClient.of(System.getProperty("etcd.endpoints").split(","))) {
        client.kv().put("greeting", "hello").join();
      }
    }
  }
}
