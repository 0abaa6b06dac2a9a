package io.kvorum.server.transport.tls;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.X509ExtendedTrustManager;
import org.junit.jupiter.api.Test;

class PolicyTrustManagerTest {
  @Test
  void previouslyAcceptedClientChain_expired_isRejected() throws Exception {
    X509Bundle authority =
        new CertificateBuilder()
            .subject("CN=authority")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    PolicyTrustManager rule =
        new PolicyTrustManager(
            (X509ExtendedTrustManager) authority.toTrustManagerFactory().getTrustManagers()[0],
            Set.of(),
            new TlsConfig.Trust(
                Optional.empty(), true, Optional.empty(), List.of(), List.of(), false));
    Instant expiry = Instant.now().plus(Duration.ofSeconds(2));
    X509Certificate[] chain =
        new CertificateBuilder()
            .subject("CN=client")
            .addExtendedKeyUsageClientAuth()
            .notAfter(expiry)
            .buildIssuedBy(authority)
            .getCertificatePath();
    rule.checkClientTrusted(chain, "EC");

    while (!Instant.now().isAfter(expiry)) {
      TimeUnit.MILLISECONDS.sleep(20);
    }

    assertThatThrownBy(() -> rule.checkClientTrusted(chain, "EC"))
        .isInstanceOf(CertificateException.class)
        .hasMessageContaining("has expired");
  }
}
