package io.kvorum.client.core.tls;

import com.google.protobuf.ByteString;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.grpc.util.AdvancedTlsX509TrustManager.Verification;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.net.ssl.TrustManager;

/// Provides the client's TLS context. [#reload] reloads the certificate files for new connections;
/// existing connections are unaffected.
///
/// After construction, only the client's timer calls [#reload].
public final class ReloadingTlsContext {
  private static final System.Logger log = System.getLogger(ReloadingTlsContext.class.getName());

  /// TLS session timeout. Resumed sessions skip the certificate exchange, so a longer timeout would
  /// keep old certificates in use.
  private static final long SESSION_TIMEOUT_SECONDS = 1;

  private final Options options;
  private final AdvancedTlsX509KeyManager keyManager = new AdvancedTlsX509KeyManager();
  private final SslContext context;
  private volatile List<X509Certificate> roots = List.of();
  private Map<Path, ByteString> installedContents;
  private Map<Path, ByteString> lastReadContents;
  private String lastError = "";

  /// TLS options. All files are in PEM format.
  ///
  /// @param caFile the CA certificates used to verify servers; defaults to the JDK's trust store
  /// @param certificate the client certificate; requires `key`
  /// @param serverName the name to verify server certificates against, instead of the host
  /// @param insecureSkipVerify whether to skip server verification
  public record Options(
      Optional<Path> caFile,
      Optional<Path> certificate,
      Optional<Path> key,
      Optional<String> serverName,
      boolean insecureSkipVerify) {
    /// Whether any option is set, in which case endpoints without a scheme also use TLS.
    public boolean isConfigured() {
      return caFile.isPresent()
          || certificate.isPresent()
          || serverName.isPresent()
          || insecureSkipVerify;
    }

    /// The configured files, in no particular order.
    public List<Path> files() {
      return Stream.of(caFile, certificate, key).flatMap(Optional::stream).toList();
    }
  }

  /// Loads the certificates.
  ///
  /// @throws IllegalArgumentException if they are invalid; the message names the file
  public ReloadingTlsContext(Options options) {
    this(options, KeyStores.NONE);
  }

  /// @param keyStores must not overlap with the files in `options`
  ReloadingTlsContext(Options options, KeyStores keyStores) {
    if (options.caFile().isPresent() && !keyStores.roots().isEmpty()) {
      throw new IllegalArgumentException("the trusted CAs are set as both a file and a key store");
    }
    if (options.certificate().isPresent() && keyStores.keyManager().isPresent()) {
      throw new IllegalArgumentException("the certificate is set as both a file and a key store");
    }
    this.options = options;
    try {
      installedContents = read();
      lastReadContents = installedContents;
      install(installedContents);
      // BoringSSL rejects some certificates that etcd's clients accept (decision 14).
      context =
          GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
              .trustManager(trustManager(keyStores))
              .keyManager(keyStores.keyManager().orElse(keyManager))
              .sessionTimeout(SESSION_TIMEOUT_SECONDS)
              .build();
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  private TrustManager trustManager(KeyStores keyStores)
      throws IOException, GeneralSecurityException {
    if (options.insecureSkipVerify()) {
      return AdvancedTlsX509TrustManager.newBuilder()
          .setVerification(Verification.INSECURELY_SKIP_ALL_VERIFICATION)
          .build();
    }
    if (options.caFile().isPresent()) {
      return new HostnameTrustManager(new CertificateVerifier(() -> roots));
    }
    if (!keyStores.roots().isEmpty()) {
      return new HostnameTrustManager(new CertificateVerifier(keyStores::roots));
    }
    AdvancedTlsX509TrustManager system =
        AdvancedTlsX509TrustManager.newBuilder()
            .setVerification(Verification.CERTIFICATE_ONLY_VERIFICATION)
            .build();
    system.useSystemDefaultTrustCerts();
    return new HostnameTrustManager(system);
  }

  /// The context shared by all connections. New connections use the most recently loaded
  /// certificates.
  public SslContext context() {
    return context;
  }

  /// Reloads the files. If they are invalid, keeps the previous certificates and logs a warning
  /// once.
  public void reload() {
    try {
      Map<Path, ByteString> contents = read();
      boolean isStable =
          contents.equals(lastReadContents); // the files are not replaced atomically as a group
      lastReadContents = contents;
      if (isStable && !contents.equals(installedContents)) {
        install(contents);
        installedContents = contents;
        log.log(Level.INFO, "reloaded TLS certificates");
      }
      lastError = "";
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      String error = String.valueOf(e.getMessage());
      if (!error.equals(lastError)) {
        lastError = error;
        log.log(
            Level.WARNING,
            "failed to reload TLS certificates; keeping the previous ones: " + error);
      }
    }
  }

  private Map<Path, ByteString> read() throws IOException {
    Map<Path, ByteString> contents = new TreeMap<>();
    for (Path file : options.files()) {
      try {
        contents.put(file, ByteString.copyFrom(Files.readAllBytes(file)));
      } catch (IOException e) {
        throw new IOException("cannot read " + file + ": " + e.getClass().getSimpleName(), e);
      }
    }
    return contents;
  }

  /// Parses all files before installing any of them.
  private void install(Map<Path, ByteString> contents)
      throws IOException, GeneralSecurityException {
    List<X509Certificate> trusted =
        options.caFile().isPresent()
            ? parseFile(options.caFile().get(), contents, Pem::certificates)
            : List.of();
    if (options.certificate().isPresent() && options.key().isPresent()) {
      List<X509Certificate> chain =
          parseFile(options.certificate().get(), contents, Pem::certificates);
      PrivateKey key = parseFile(options.key().get(), contents, Pem::privateKey);
      if (!Pem.keyMatches(key, chain.get(0))) {
        throw new GeneralSecurityException(
            options.key().get() + ": the private key does not match the certificate");
      }
      KeyTypes.checkSupported(chain.get(0));
      keyManager.updateIdentityCredentials(chain.toArray(X509Certificate[]::new), key);
    }
    roots = List.copyOf(trusted);
  }

  private static <T> T parseFile(Path file, Map<Path, ByteString> contents, Pem.Parser<T> parser)
      throws GeneralSecurityException {
    return Pem.parse(file, contents.getOrDefault(file, ByteString.EMPTY).toByteArray(), parser);
  }
}
