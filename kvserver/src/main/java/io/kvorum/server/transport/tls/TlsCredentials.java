package io.kvorum.server.transport.tls;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.tls.CertificateVerifier;
import io.kvorum.client.core.tls.HostnameTrustManager;
import io.kvorum.client.core.tls.KeyTypes;
import io.kvorum.client.core.tls.Pem;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.config.MemberConfig.TlsConfig.KeyPair;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.lang.ref.Cleaner;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/// An immutable snapshot of an endpoint's TLS files: certificates, keys, trusted CAs and CRL. A
/// reload creates a new instance.
final class TlsCredentials {
  /// The type of the in-memory key stores. The JDK's default, PKCS12, encrypts each key with 10,000
  /// hash iterations, which noticeably slows startup. Netty ignores the type when it builds a
  /// server context for the JDK's engine.
  private static final String KEY_STORE_TYPE = "JKS";

  /// The TLS 1.3 cipher suites. The configuration only covers TLS 1.2 suites.
  private static final List<String> TLS_1_3_SUITES =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  /// Releases the native contexts of unreachable credentials. Each connection holds its own
  /// reference. Netty's alternative, a finalizer per connection, lengthens GC pauses.
  private static final Cleaner CLEANER = Cleaner.create();

  private final Map<Path, ByteString> files;
  private final TlsConfig config;
  private final List<String> protocols;
  private final SslProvider provider;
  private final PolicyTrustManager trustManager;
  private final Optional<Identity> serverIdentity;
  private final Optional<Identity> clientIdentity;
  private final Optional<SslContext> serverContext;
  private final SslContext clientContext;
  private volatile @Nullable TlsCredentials jdkFallback;
  private volatile @Nullable TlsCredentials http1Variant;

  /// A certificate chain and its private key.
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Identity(PrivateKey key, X509Certificate[] chain) {}

  private TlsCredentials(
      Map<Path, ByteString> files,
      TlsConfig config,
      List<String> protocols,
      SslProvider preferredProvider)
      throws IOException, GeneralSecurityException {
    this.files = files;
    this.config = config;
    this.protocols = protocols;
    this.trustManager =
        new PolicyTrustManager(loadTrustedCas(), loadRevokedSerials(), config.trust());
    this.serverIdentity = loadIdentity(config.serverCertificate());
    this.clientIdentity = loadIdentity(config.clientCertificate());
    this.provider = needsJdkEngine() ? SslProvider.JDK : preferredProvider;
    this.serverContext =
        serverIdentity.isPresent()
            ? Optional.of(buildServerContext(serverIdentity.get(), protocols))
            : Optional.empty();
    this.clientContext = buildClientContext();
  }

  /// Reads all configured files.
  static Map<Path, ByteString> read(TlsConfig config) throws IOException {
    Map<Path, ByteString> files = new TreeMap<>();
    for (Path file :
        Stream.of(
                config.serverCertificate().map(KeyPair::certificate),
                config.serverCertificate().map(KeyPair::key),
                config.clientCertificate().map(KeyPair::certificate),
                config.clientCertificate().map(KeyPair::key),
                config.trust().caFile(),
                config.trust().crlFile())
            .flatMap(Optional::stream)
            .distinct()
            .toList()) {
      files.put(file, ByteString.copyFrom(Files.readAllBytes(file)));
    }
    return files;
  }

  /// Parses credentials from file contents.
  ///
  /// @param protocols the ALPN protocols offered on inbound connections
  /// @throws GeneralSecurityException if a file is malformed, or a key is unsupported or does not
  ///   match its certificate
  static TlsCredentials of(Map<Path, ByteString> files, TlsConfig config, List<String> protocols)
      throws IOException, GeneralSecurityException {
    return new TlsCredentials(files, config, protocols, preferredEngine());
  }

  static SslProvider preferredEngine() {
    return OpenSsl.isAvailable() ? SslProvider.OPENSSL_REFCNT : SslProvider.JDK;
  }

  /// Reads and parses only what an outbound connection needs. A server context can cost more than
  /// the connection itself.
  static TlsCredentials outboundOnly(TlsConfig config, SslProvider engine)
      throws IOException, GeneralSecurityException {
    TlsConfig outbound =
        new TlsConfig(
            Optional.empty(),
            config.clientCertificate(),
            config.selfSigned(),
            config.trust(),
            config.protocols());
    return new TlsCredentials(read(outbound), outbound, List.of(), engine);
  }

  private <T> T parse(Path file, Pem.Parser<T> parser) throws GeneralSecurityException {
    return Pem.parse(file, files.getOrDefault(file, ByteString.EMPTY).toByteArray(), parser);
  }

  private X509ExtendedTrustManager loadTrustedCas() throws GeneralSecurityException {
    if (config.selfSigned().isEmpty() && config.trust().caFile().isPresent()) {
      Path caFile = config.trust().caFile().get();
      boolean isCrlFileToo =
          config.trust().crlFile().map(files::get).equals(Optional.ofNullable(files.get(caFile)));
      List<X509Certificate> roots =
          parse(caFile, isCrlFileToo ? Pem::certificates : Pem::certificatesWithoutRevocations);
      return new CertificateVerifier(() -> roots);
    }
    TrustManagerFactory factory =
        config.selfSigned().isPresent()
            ? InsecureTrustManagerFactory.INSTANCE
            : TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init((KeyStore) null); // the JDK's default trust store
    for (TrustManager manager : factory.getTrustManagers()) {
      if (manager instanceof X509ExtendedTrustManager x509Manager) {
        return x509Manager;
      }
    }
    throw new GeneralSecurityException("no X509ExtendedTrustManager is available");
  }

  private Set<BigInteger> loadRevokedSerials() throws GeneralSecurityException {
    Set<BigInteger> revokedSerials = new TreeSet<>();
    if (config.trust().crlFile().isPresent()) {
      for (X509CRL crl : parse(config.trust().crlFile().get(), Pem::revocationLists)) {
        Set<? extends X509CRLEntry> entries = crl.getRevokedCertificates();
        if (entries != null) {
          entries.forEach(entry -> revokedSerials.add(entry.getSerialNumber()));
        }
      }
    }
    return revokedSerials;
  }

  private Optional<Identity> loadIdentity(Optional<KeyPair> keyPair)
      throws GeneralSecurityException {
    if (keyPair.isEmpty()) {
      return Optional.empty();
    }
    List<X509Certificate> chain = parse(keyPair.get().certificate(), Pem::certificates);
    KeyTypes.checkSupported(chain.getFirst());
    PrivateKey key = parse(keyPair.get().key(), Pem::privateKey);
    if (!Pem.keyMatches(key, chain.getFirst())) {
      throw new GeneralSecurityException(
          "the private key does not match the certificate in " + keyPair.get().certificate());
    }
    return Optional.of(new Identity(key, chain.toArray(X509Certificate[]::new)));
  }

  private SslContext buildServerContext(Identity identity, List<String> protocols)
      throws IOException {
    checkCipherSuites(config.protocols(), identity.chain()[0]);
    return build(
        SslContextBuilder.forServer(identity.key(), identity.chain())
            .trustManager(trustManager)
            .clientAuth(config.trust().requireClientCert() ? ClientAuth.REQUIRE : ClientAuth.NONE)
            .applicationProtocolConfig(
                new ApplicationProtocolConfig(
                    ApplicationProtocolConfig.Protocol.ALPN,
                    ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                    ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                    protocols)));
  }

  /// Checks that a server with this certificate can complete a handshake. In TLS 1.2, the suite
  /// determines the key type, and Ed25519 keys use the ECDSA suites.
  private static void checkCipherSuites(TlsConfig.Protocols protocols, X509Certificate certificate)
      throws SSLException {
    if (protocols.versions().contains("TLSv1.3") || protocols.cipherSuites().isEmpty()) {
      return;
    }
    boolean isRsa = certificate.getPublicKey().getAlgorithm().startsWith("RSA");
    String prefix = isRsa ? "TLS_ECDHE_RSA_" : "TLS_ECDHE_ECDSA_";
    if (protocols.cipherSuites().stream().noneMatch(suite -> suite.startsWith(prefix))) {
      throw new SSLException(
          "no suite in --cipher-suites is compatible with the key for %s: add a %s* suite, or enable TLS 1.3"
              .formatted(certificate.getSubjectX500Principal(), prefix));
    }
  }

  private SslContext buildClientContext() throws IOException {
    SslContextBuilder builder =
        SslContextBuilder.forClient()
            .endpointIdentificationAlgorithm(null)
            .trustManager(serverTrustManager());
    clientIdentity.ifPresent(identity -> builder.keyManager(identity.key(), identity.chain()));
    return build(builder);
  }

  /// Verifies the servers that this member connects to, including their hostnames.
  private TrustManager serverTrustManager() {
    return config.selfSigned().isPresent() ? trustManager : new HostnameTrustManager(trustManager);
  }

  private SslContext build(SslContextBuilder builder) throws IOException {
    TlsConfig.Protocols protocols = config.protocols();
    builder.sslProvider(provider).keyStoreType(KEY_STORE_TYPE).protocols(protocols.versions());
    if (!protocols.cipherSuites().isEmpty()) {
      List<String> suites = new ArrayList<>(TLS_1_3_SUITES);
      suites.addAll(protocols.cipherSuites());
      builder.ciphers(suites);
    }
    SslContext context = builder.build();
    CLEANER.register(this, () -> ReferenceCountUtil.release(context));
    return context;
  }

  /// Returns whether this member's certificates, or its CAs' keys, rule out BoringSSL.
  private boolean needsJdkEngine() {
    return Stream.of(serverIdentity, clientIdentity)
            .flatMap(Optional::stream)
            .anyMatch(identity -> EngineFallback.needsJdkEngine(identity.chain()[0]))
        || (config.trust().caFile().isPresent()
            && Stream.of(trustManager.getAcceptedIssuers())
                .anyMatch(EngineFallback::hasJdkOnlyKey));
  }

  /// Returns the equivalent credentials with the order of the ALPN protocols reversed, built
  /// lazily.
  TlsCredentials preferringHttp1() {
    TlsCredentials reversed = http1Variant;
    if (reversed == null) {
      reversed = variant(protocols.reversed(), provider);
      http1Variant = reversed;
    }
    return reversed;
  }

  private TlsCredentials variant(List<String> alpnProtocols, SslProvider engine) {
    try {
      return new TlsCredentials(files, config, alpnProtocols, engine);
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException("failed to load the certificates for " + engine, e);
    }
  }

  /// Returns the equivalent credentials for the JDK's engine, built lazily.
  TlsCredentials withJdkEngine() {
    if (provider == SslProvider.JDK) {
      return this;
    }
    TlsCredentials fallback = jdkFallback;
    if (fallback == null) {
      fallback = variant(protocols, SslProvider.JDK);
      jdkFallback = fallback; // benign race: at worst, built twice
    }
    return fallback;
  }

  /// Returns whether these credentials were parsed from the given file contents.
  boolean hasContents(Map<Path, ByteString> contents) {
    return files.equals(contents);
  }

  /// Returns the context for inbound connections.
  ///
  /// @throws IllegalStateException if no server certificate is configured
  SslContext serverContext() {
    return serverContext.orElseThrow(
        () -> new IllegalStateException("no server certificate is configured"));
  }

  /// Returns the context for outbound connections.
  SslContext clientContext() {
    return clientContext;
  }

  PolicyTrustManager trustManager() {
    return trustManager;
  }

  /// Returns the earliest expiry among this member's certificates, or empty if it has none.
  Optional<Instant> expiry() {
    return Stream.of(serverIdentity, clientIdentity)
        .flatMap(Optional::stream)
        .flatMap(identity -> Stream.of(identity.chain()))
        .map(certificate -> certificate.getNotAfter().toInstant())
        .min(Instant::compareTo);
  }
}
