package io.kvorum.archive.provider;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.client.core.tls.Pem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.urlconnection.UrlConnectionFactory;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;

/// Opens the SDK's HTTP connections with the proxy and the CAs that the environment names. The SDK
/// itself knows neither `AWS_CA_BUNDLE`, nor how to choose a proxy for each URL. Thread-safe.
final class AwsConnections implements UrlConnectionFactory {
  /// Where Debian, Red Hat, SUSE, and Alpine or macOS keep the system's CAs.
  private static final List<String> SYSTEM_BUNDLES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem",
          "/etc/ssl/cert.pem");

  private static final String AMAZON_STS = "sts.amazonaws.com";

  private final ProxyVariables proxies;
  private final boolean hasOtherSts;
  private final Duration timeout;
  private final List<Path> bundles;

  // These two are shared, because they are part of the connection pool's key.
  private final Authenticator proxyLogin = new ProxyAuthenticator();
  private @Nullable SSLSocketFactory sockets;

  private AwsConnections(Map<String, String> environment, Duration timeout) {
    this.proxies = new ProxyVariables(environment);
    this.hasOtherSts =
        Stream.of("AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL")
            .map(name -> environment.getOrDefault(name, ""))
            .filter(url -> !url.isEmpty())
            .limit(1)
            .anyMatch(url -> !url.contains("//" + AMAZON_STS));
    this.timeout = timeout;
    this.bundles = bundles(environment, SYSTEM_BUNDLES);
  }

  /// @param timeout for connecting, and for each read
  static SdkHttpClient newHttpClient(Map<String, String> environment, Duration timeout) {
    return UrlConnectionHttpClient.create(new AwsConnections(environment, timeout));
  }

  /// Loads the CAs for the first connection that needs them. A host can name a bundle for all of
  /// its programs, and a bucket without TLS must not depend on that file.
  private synchronized SSLSocketFactory sockets() {
    try {
      if (sockets == null) {
        sockets = trusting(bundles);
      }
      return sockets;
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalArgumentException("cannot load the trusted CAs", e);
    }
  }

  /// Returns the files that the environment names, and the first of the system's that has content.
  static List<Path> bundles(Map<String, String> environment, List<String> systemBundles) {
    Stream<Path> named =
        Stream.of("AWS_CA_BUNDLE", "SSL_CERT_FILE")
            .map(name -> environment.getOrDefault(name, ""))
            .filter(file -> !file.isEmpty())
            .map(Path::of);
    Stream<Path> system =
        systemBundles.stream()
            .map(Path::of)
            .filter(file -> Files.isReadable(file) && file.toFile().length() > 0)
            .limit(1);
    return Stream.concat(named, system).toList();
  }

  /// Trusts the bundles in addition to the JVM's CAs.
  private static SSLSocketFactory trusting(List<Path> bundles)
      throws IOException, GeneralSecurityException {
    List<X509Certificate> cas = new ArrayList<>(List.of(trustManager(null).getAcceptedIssuers()));
    for (Path bundle : bundles) {
      cas.addAll(Pem.parse(bundle, Files.readAllBytes(bundle), Pem::certificates));
    }
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    for (int i = 0; i < cas.size(); i++) {
      store.setCertificateEntry(Integer.toString(i), cas.get(i));
    }
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, new X509TrustManager[] {trustManager(store)}, null);
    return context.getSocketFactory();
  }

  private static X509TrustManager trustManager(@Nullable KeyStore cas)
      throws GeneralSecurityException {
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(cas);
    return (X509TrustManager) factory.getTrustManagers()[0];
  }

  @Override
  public HttpURLConnection createConnection(URI uri) {
    // Without a region, the SDK ignores STS's endpoint, and would send the token to Amazon.
    if (hasOtherSts && AMAZON_STS.equals(uri.getHost())) {
      throw new IllegalArgumentException(
          "to get credentials from another STS than Amazon's, set AWS_REGION");
    }
    HttpURLConnection connection = open(uri);
    connection.setConnectTimeout((int) timeout.toMillis());
    connection.setReadTimeout((int) (endsUpload(uri) ? S3Store.CALL_TIMEOUT : timeout).toMillis());
    if (connection instanceof HttpsURLConnection https) {
      https.setSSLSocketFactory(sockets());
      https.setAuthenticator(proxyLogin); // a header would go through the tunnel, to the server
    } else {
      // The JDK cannot send a streamed body again after the proxy has asked for a password.
      proxies
          .proxyFor(uri)
          .flatMap(ProxyVariables::userInfo)
          .ifPresent(user ->
              connection.setRequestProperty(
                  "Proxy-Authorization",
                  "Basic " + Base64.getEncoder().encodeToString(user.getBytes(UTF_8))));
    }
    return connection;
  }

  /// Without a variable, the JVM's own proxy properties apply.
  private HttpURLConnection open(URI uri) {
    Optional<Proxy> route = proxies.route(uri);
    try {
      return (HttpURLConnection)
          (route.isPresent()
              ? uri.toURL().openConnection(route.get())
              : uri.toURL().openConnection());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// A server can be silent for minutes while it assembles the parts of an upload.
  private static boolean endsUpload(URI uri) {
    String query = String.valueOf(uri.getRawQuery());
    return query.contains("uploadId=") && !query.contains("partNumber=");
  }

  private final class ProxyAuthenticator extends Authenticator {
    @Override
    protected @Nullable PasswordAuthentication getPasswordAuthentication() {
      return proxies
          .proxyFor(URI.create(getRequestingURL().toString()))
          .filter(proxy -> getRequestorType() == RequestorType.PROXY)
          .flatMap(ProxyVariables::userInfo)
          .map(user -> user.split(":", 2))
          .map(user -> new PasswordAuthentication(user[0], user[1].toCharArray()))
          .orElse(null);
    }
  }
}
