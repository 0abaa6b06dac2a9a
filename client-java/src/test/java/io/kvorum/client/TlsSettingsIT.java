package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.RecordingListener.TIMEOUT;
import static io.kvorum.client.RecordingListener.awaitDone;
import static io.kvorum.client.RecordingListener.awaitFailure;
import static io.kvorum.client.RecordingListener.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import io.kvorum.testkit.KvorumTest;
import java.io.InputStream;
import java.nio.file.Files;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests the TLS settings other than PEM files.
@Tag("slow")
@KvorumTest(tls = true)
class TlsSettingsIT {
  /// The endpoint has no scheme, so the client uses TLS only because of its settings.
  private static ClientBuilder builder(TestCluster kvorum) {
    return KvorumClient.builder(kvorum.endpoints().get(0).getAuthority()).timeout(TIMEOUT);
  }

  private static KeyStore emptyStore() throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    return store;
  }

  private static KeyStore trustStore(TestCluster kvorum) throws Exception {
    KeyStore store = emptyStore();
    try (InputStream pem = Files.newInputStream(kvorum.caCertificate())) {
      store.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(pem));
    }
    return store;
  }

  private static void assertConnects(ClientBuilder builder) {
    try (KvorumClient client = builder.build()) {
      assertThat(client.get("k")).isEmpty();
    }
  }

  private static void assertRejectsServer(ClientBuilder builder) {
    try (KvorumClient client = builder.build()) {
      assertFails(Reason.TLS_FAILED, Outcome.NOT_APPLIED, () -> client.put("k", "v"));
      awaitFailure(client.campaign("e", ""), Reason.TLS_FAILED);
    }
  }

  @Test
  void trustStore_hasTheServersCa_connects(TestCluster kvorum) throws Exception {
    assertConnects(builder(kvorum).trustedCertificates(trustStore(kvorum)));
  }

  @Test
  void trustStore_wrongServerName_fails(TestCluster kvorum) throws Exception {
    assertRejectsServer(
        builder(kvorum).trustedCertificates(trustStore(kvorum)).serverName("other.test"));
  }

  @Test
  void sslContext_trustsTheServersCa_connects(TestCluster kvorum) {
    assertConnects(builder(kvorum).sslContext(kvorum.sslContext()));
  }

  @Test
  void sslContext_wrongServerName_fails(TestCluster kvorum) {
    assertRejectsServer(builder(kvorum).sslContext(kvorum.sslContext()).serverName("other.test"));
  }

  @Test
  void sslContext_trustsOtherCas_fails(TestCluster kvorum) throws Exception {
    assertRejectsServer(builder(kvorum).sslContext(SSLContext.getDefault()));
  }

  @Test
  @SuppressWarnings("try") // the impostor only occupies the port
  void connectedCandidate_certificateIsUntrustedForAWhile_leadsAfterward(TestCluster kvorum) {
    TestMember member = kvorum.leader();
    AtomicInteger tlsFailures = new AtomicInteger();
    CallListener listener =
        (method, latency, failure) ->
            failure
                .filter(Reason.TLS_FAILED::equals)
                .ifPresent(reason -> tlsFailures.incrementAndGet());
    try (KvorumClient client =
        builder(kvorum)
            .sslContext(kvorum.sslContext())
            .callListener(listener)
            .timeout(Duration.ofMillis(500))
            .build()) {
      client.withTimeout(Duration.ofMinutes(1)).put("k", "v");
      member.stop();
      Leadership leader;

      try (TestCluster impostor =
          TestCluster.builder().tls().clientUrl(member.endpoint()).start()) {
        leader = client.lead("e", "", leadership -> {});
        eventually()
            .until(() -> tlsFailures.get() >= 2 || leader.done().toCompletableFuture().isDone());
      }
      member.restart();

      awaitDone(leader);
    }
  }

  @Test
  void conflictingOrUselessSettings_areRejected(TestCluster kvorum) throws Exception {
    KeyStore trustStore = trustStore(kvorum);
    KeyStore empty = emptyStore();

    assertThatIllegalArgumentException()
        .isThrownBy(
            builder(kvorum).sslContext(kvorum.sslContext()).trustedCertificates(trustStore)::build);
    assertThatIllegalArgumentException()
        .isThrownBy(
            builder(kvorum)
                    .trustedCertificates(kvorum.caCertificate())
                    .trustedCertificates(trustStore)
                ::build);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> builder(kvorum).trustedCertificates(empty));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> builder(kvorum).certificate(trustStore, new char[0]))
        .withMessage("the key store contains no private key");
  }
}
