package io.kvorum.client.core.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.pkitesting.CertificateBuilder;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostnameTrustManagerTest {
  @ParameterizedTest
  @CsvSource({
    "app_etcd_1, app_etcd_1, true",
    "Etcd.Example., etcd.EXAMPLE, true",
    "etcd_1.example, *.example, true",
    "a.b.example, *.example, false",
    "example, *.example, false",
    "etcd1.example, etcd*.example, false",
    "etcd, *, false"
  })
  void dnsName_comparedWithAHost_matchesAsInGo(String host, String pattern, boolean matches) {
    assertThat(HostnameTrustManager.matchesName(host, pattern)).isEqualTo(matches);
  }

  @Test
  void certificate_verified_isValidOnlyForSubjectAltNames() throws Exception {
    X509Certificate certificate =
        new CertificateBuilder()
            .subject("CN=common")
            .setIsCertificateAuthority(true)
            .addSanDnsName("etcd")
            .addSanDnsName("10.0.0.2")
            .addSanIpAddress("10.0.0.1")
            .addSanIpAddress("::1")
            .buildSelfSigned()
            .getCertificate();

    for (String host : List.of("etcd", "etcd:2379", "10.0.0.1", "::1", "[::1]", "::1%lo")) {
      HostnameTrustManager.verify(host, certificate);
    }
    for (String host : List.of("common", "other:2379", "10.0.0.2", "::2", "::1:2379")) {
      assertThatThrownBy(() -> HostnameTrustManager.verify(host, certificate))
          .isInstanceOf(CertificateException.class);
    }
  }
}
