package io.kvorum.cli.ctl;

import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.grpc.util.AdvancedTlsX509TrustManager.Verification;
import io.kvorum.client.Endpoint;
import io.kvorum.client.tls.CertificateVerifier;
import io.kvorum.client.tls.HostnameTrustManager;
import io.kvorum.client.tls.Pem;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.OptionalDouble;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;

/// Reads metrics of a member from its page `/metrics`.
final class MetricsPage {
  private MetricsPage() {}

  /// Returns the value of a metric without labels, if the member has it.
  static OptionalDouble read(String endpoint, TlsFlags tls, String metric) throws IOException {
    Endpoint server = Endpoint.parse(endpoint, tls.isWanted());
    if (server.isDomainSocket()) {
      throw new IOException("cannot read metrics from a Unix domain socket");
    }
    URLConnection connection = URI.create(server + "/metrics").toURL().openConnection();
    if (connection instanceof HttpsURLConnection encrypted) {
      encrypt(encrypted, tls);
    }
    try (InputStream page = connection.getInputStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith(metric + " "))
          .mapToDouble(line -> Double.parseDouble(line.substring(metric.length() + 1)))
          .findFirst();
    }
  }

  private static void encrypt(HttpsURLConnection connection, TlsFlags tls) throws IOException {
    try {
      AdvancedTlsX509TrustManager servers =
          AdvancedTlsX509TrustManager.newBuilder()
              .setVerification(
                  tls.trustsAnyServer()
                      ? Verification.INSECURELY_SKIP_ALL_VERIFICATION
                      : Verification.CERTIFICATE_ONLY_VERIFICATION)
              .build();
      X509ExtendedTrustManager chains = servers;
      if (tls.authorities().isPresent()) {
        List<X509Certificate> roots = List.of(certificates(tls.authorities().get()));
        chains = new CertificateVerifier(() -> roots);
      } else {
        servers.useSystemDefaultTrustCerts();
      }
      AdvancedTlsX509KeyManager own = new AdvancedTlsX509KeyManager();
      if (tls.certificate().isPresent() && tls.key().isPresent()) {
        own.updateIdentityCredentials(
            certificates(tls.certificate().get()),
            Pem.privateKey(Files.readAllBytes(tls.key().get())));
      }
      SSLContext context = SSLContext.getInstance("TLS");
      TrustManager trust = tls.trustsAnyServer() ? servers : new HostnameTrustManager(chains);
      context.init(new KeyManager[] {own}, new TrustManager[] {trust}, null);
      connection.setSSLSocketFactory(context.getSocketFactory());
      connection.setHostnameVerifier((_, _) -> true); // `trust` checks the name
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
  }

  private static X509Certificate[] certificates(Path file)
      throws IOException, GeneralSecurityException {
    return Pem.certificates(Files.readAllBytes(file)).toArray(X509Certificate[]::new);
  }
}
