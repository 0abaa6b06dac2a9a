package io.kvorum.server.transport.tls;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.tls.TestCa.Engine;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.ReferenceCountedOpenSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TlsCredentialsTest {
  @TempDir Path directory;

  @Test
  void p256Key_loaded_usesBoringSsl() throws Exception {
    assertThat(serverContext(Engine.BORING_SSL)).isInstanceOf(ReferenceCountedOpenSslContext.class);
  }

  @Test
  void p521Key_loaded_usesJdkProvider() throws Exception {
    assertThat(serverContext(Engine.JDK)).isInstanceOf(JdkSslContext.class);
  }

  @ParameterizedTest
  @CsvSource({
    "ecp256, TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
    "ed25519, TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
    "rsa2048, TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
    "ecp256, TLS_AES_128_GCM_SHA256"
  })
  void noCipherSuiteMatchesKey_start_failsUnlessTls13IsEnabled(Algorithm key, String suite)
      throws Exception {
    start(key, suite, "TLSv1.2", "TLSv1.3");

    assertThatThrownBy(() -> start(key, suite, "TLSv1.2"))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(
            "no suite in --cipher-suites is compatible with the key for CN=server");
  }

  @ParameterizedTest
  @CsvSource({
    "ecp256, TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
    "ed25519, TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
    "rsa2048, TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"
  })
  void cipherSuiteMatchesKey_startWithoutTls13_succeeds(Algorithm key, String suite) {
    assertThatCode(() -> start(key, suite, "TLSv1.2")).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\uFEFF", "  "})
  void twoRevocationListsInOneFile_loaded_bothApply(String prefix) throws Exception {
    TestCa ca = new TestCa(directory);
    List<X509Bundle> revoked = List.of(ca.issueInMemory("a"), ca.issueInMemory("b"));
    Path file = directory.resolve("revoked.crl");
    StringBuilder text = new StringBuilder();
    for (X509Bundle client : revoked) {
      ca.revoke(file, client);
      text.append(prefix)
          .append("-----BEGIN X509 CRL-----\n")
          .append(Base64.getMimeEncoder().encodeToString(Files.readAllBytes(file)))
          .append("\n-----END X509 CRL-----\n");
    }
    Files.writeString(file, text);
    TlsConfig usual = ca.tlsConfig(ca.issue("server"), false);
    var trust =
        new TlsConfig.Trust(
            usual.trust().caFile(), true, Optional.of(file), List.of(), List.of(), false);
    var config =
        new TlsConfig(
            usual.serverCertificate(),
            Optional.empty(),
            Optional.empty(),
            trust,
            usual.protocols());

    TlsCredentials credentials =
        TlsCredentials.of(TlsCredentials.read(config), config, List.of("h2"));

    for (X509Bundle client : revoked) {
      assertThatThrownBy(() ->
              credentials.trustManager().checkClientTrusted(client.getCertificatePath(), "EC"))
          .hasMessageContaining("revoked");
    }
  }

  @Test
  void caFileInUtf16_start_failsAndNamesTheFile() throws Exception {
    TestCa ca = new TestCa(directory);
    TlsConfig config = ca.tlsConfig(ca.issue("server"), false);
    Files.writeString(ca.certificate(), Files.readString(ca.certificate()), UTF_16);

    assertThatThrownBy(() -> Tls.start(Tls.EndpointType.CLIENT, config).close())
        .cause()
        .hasMessageStartingWith(ca.certificate() + ": line 1: the text is not valid UTF-8");
  }

  @Test
  void revocationListInTheCaFile_loaded_isRefusedUnlessThatIsTheCrlFileToo() throws Exception {
    TestCa ca = new TestCa(directory);
    X509Bundle client = ca.issueInMemory("a");
    TlsConfig usual = ca.tlsConfig(ca.issue("server"), false);
    Path list = directory.resolve("revoked.crl");
    ca.revoke(list, client);
    Path file = ca.certificate();
    String base64 = Base64.getMimeEncoder().encodeToString(Files.readAllBytes(list));
    Files.writeString(
        file,
        "-----BEGIN X509 CRL-----\n%s\n-----END X509 CRL-----\n%s"
            .formatted(base64, Files.readString(file)));
    var both =
        new TlsConfig(
            usual.serverCertificate(),
            Optional.empty(),
            Optional.empty(),
            new TlsConfig.Trust(
                Optional.of(file), true, Optional.of(file), List.of(), List.of(), false),
            usual.protocols());

    assertThatThrownBy(() -> TlsCredentials.of(TlsCredentials.read(usual), usual, List.of("h2")))
        .hasMessageStartingWith(file + ": line 1: a revocation list has no effect");
    TlsCredentials credentials = TlsCredentials.of(TlsCredentials.read(both), both, List.of("h2"));
    assertThatThrownBy(
            () -> credentials.trustManager().checkClientTrusted(client.getCertificatePath(), "EC"))
        .hasMessageContaining("revoked");
  }

  private void start(Algorithm key, String suite, String... versions) throws Exception {
    TestCa ca = new TestCa(directory);
    TlsConfig usual =
        ca.tlsConfig(ca.issue("server", new CertificateBuilder().algorithm(key)), false);
    TlsConfig config =
        new TlsConfig(
            usual.serverCertificate(),
            usual.clientCertificate(),
            usual.selfSigned(),
            usual.trust(),
            new TlsConfig.Protocols(List.of(versions), List.of(suite)));
    Tls.start(Tls.EndpointType.CLIENT, config).close();
  }

  private SslContext serverContext(Engine engine) throws Exception {
    TestCa ca = new TestCa(directory, engine);
    TlsConfig config = ca.tlsConfig(ca.issue("server"), false);
    return TlsCredentials.of(
            TlsCredentials.read(config), config, Tls.EndpointType.CLIENT.protocols())
        .serverContext();
  }
}
