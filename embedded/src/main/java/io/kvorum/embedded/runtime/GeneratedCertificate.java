package io.kvorum.embedded.runtime;

import io.kvorum.embedded.EmbeddedException;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.tls.Tls;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/// The certificate that all members of a temporary cluster present to clients. It is self-signed,
/// so it also serves as their CA.
record GeneratedCertificate(Path certificate, Path key) {
  private static final int VALIDITY_YEARS = 1;

  /// Generates a certificate for the loopback addresses and the host of `clientUrl`.
  static GeneratedCertificate generate(Path directory, URI clientUrl) throws IOException {
    String host = clientUrl.getHost().replaceAll("[\\[\\]]", "");
    List<String> hosts = Stream.of("localhost", "127.0.0.1", "::1", host).distinct().toList();
    var files = new TlsConfig.KeyPair(directory.resolve("cert.pem"), directory.resolve("key.pem"));
    Tls.generateCertificate(files, new TlsConfig.SelfSigned(VALIDITY_YEARS, hosts));
    return new GeneratedCertificate(files.certificate(), files.key());
  }

  /// Returns a new context that trusts only this certificate.
  SSLContext newClientContext() {
    try (InputStream pem = Files.newInputStream(certificate)) {
      KeyStore trustStore = KeyStore.getInstance(KeyStore.getDefaultType());
      trustStore.load(null, null);
      trustStore.setCertificateEntry(
          "kvorum", CertificateFactory.getInstance("X.509").generateCertificate(pem));
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trustStore);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new EmbeddedException("cannot load " + certificate, e);
    }
  }
}
