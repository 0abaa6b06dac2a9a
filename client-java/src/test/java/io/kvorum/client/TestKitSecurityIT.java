package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.ClientException.Outcome.NOT_APPLIED;
import static io.kvorum.client.RecordingListener.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.ClientException.Reason;
import io.kvorum.embedded.EmbeddedException;
import io.kvorum.embedded.TestCertificate;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestUser;
import io.kvorum.testkit.KvorumTest;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/// The test kit's users, certificates, and backups, as a client sees them.
@KvorumTest(clientCertificates = true, rootPassword = "secret")
class TestKitSecurityIT {
  private static ClientBuilder builder(TestCluster kvorum, String commonName) {
    TestCertificate identity = kvorum.clientCertificate(commonName);
    return KvorumClient.builder(kvorum.endpoints())
        .timeout(TIMEOUT)
        .trustedCertificates(kvorum.caCertificate())
        .certificate(identity.certificate(), identity.privateKey());
  }

  @Test
  void certificate_namesAUser_hasOnlyItsPermissions(TestCluster kvorum) {
    kvorum.addUser("orders, EU", "password").grant("orders/");

    try (KvorumClient client = builder(kvorum, "orders, EU").build()) {
      client.put("orders/1", "paid");

      assertFails(Reason.PERMISSION_DENIED, NOT_APPLIED, () -> client.put("billing/1", "paid"));
    }
  }

  @Test
  void noCertificate_put_isRejected(TestCluster kvorum) {
    try (KvorumClient client =
        KvorumClient.builder(kvorum.endpoints())
            .trustedCertificates(kvorum.caCertificate())
            .credentials("root", "secret")
            .build()) {
      assertThatThrownBy(() -> client.put("k", "v")).isInstanceOf(ClientException.class);
    }
  }

  @Test
  void passwordSupplier_passwordRotated_usesTheNewOne(TestCluster kvorum) {
    TestUser user = kvorum.addUser("orders", "first");
    user.grant("");
    AtomicReference<String> password = new AtomicReference<>("first");

    try (KvorumClient client =
        builder(kvorum, "any").credentials("orders", password::get).build()) {
      client.put("k", "1");
      user.changePassword("second");
      assertFails(Reason.UNAUTHENTICATED, NOT_APPLIED, () -> client.put("k", "2"));

      password.set("second");
      client.put("k", "3");
    }
  }

  @Test
  void passwordSupplier_throws_failsTheCallWithTheCause(TestCluster kvorum) {
    Supplier<String> missing =
        () -> {
          throw new IllegalStateException("no such secret");
        };

    try (KvorumClient client = builder(kvorum, "any").credentials("root", missing).build()) {
      assertThatThrownBy(() -> client.get("k")).hasMessageContaining("no such secret");
    }
  }

  @Test
  void restore_badFileThenBackup_changesNothingAndThenEverything(TestCluster kvorum) {
    try (KvorumClient client = builder(kvorum, "root").build()) {
      client.put("k", "saved");
      Path backup = kvorum.backup();
      long revision = client.put("k", "lost");

      assertThatThrownBy(() -> kvorum.restore(kvorum.caCertificate()))
          .isInstanceOf(EmbeddedException.class);
      assertThat(client.get("k").orElseThrow().value()).isEqualTo("lost");

      kvorum.restore(backup);
      assertThat(client.get("k").orElseThrow().value()).isEqualTo("saved");
      assertThat(client.put("k", "later")).isGreaterThan(revision);
    }
  }
}
