package io.kvorum.server.transport.tls;

import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.netty.handler.ssl.OpenSslCertificateException;
import io.netty.handler.ssl.ResumableX509ExtendedTrustManager;
import java.math.BigInteger;
import java.net.Socket;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/// The trust manager for client or peer TLS. A certificate must chain to a trusted CA, must not be
/// revoked, and must match the allowed names, if any are configured. As in etcd, the same policy
/// applies to inbound and outbound connections. It also applies to resumed sessions.
final class PolicyTrustManager extends X509ExtendedTrustManager
    implements ResumableX509ExtendedTrustManager {
  // BoringSSL's verification error codes, which determine the alert sent to the remote end. Without
  // one, it would send `internal_error`.
  private static final int EXPIRED = 10;
  private static final int UNKNOWN_CA = 20;
  private static final int REVOKED = 23;
  private static final int REJECTED = 28;

  /// The maximum number of cached chains.
  private static final int MAX_CACHED_CHAINS = 1_000;

  private final X509ExtendedTrustManager delegate;
  private final Set<BigInteger> revokedSerials;
  private final TlsConfig.Trust trust;

  /// Caches verified chains. Clients reconnect with the same certificates, and parsing and
  /// verifying them dominates the handshake.
  @SuppressWarnings("HashCollisions") // bounded by MAX_CACHED_CHAINS, and only for verified chains
  private final Map<List<X509Certificate>, VerifiedChain> cache = new ConcurrentHashMap<>();

  /// The cache entry for a verified chain.
  ///
  /// @param expiry the earliest upcoming expiry among the chain and the trusted CAs
  /// @param names the names in the leaf certificate
  private record VerifiedChain(Instant expiry, CertificateNames names) {}

  /// @param delegate verifies that a certificate chains to a trusted CA
  /// @param revokedSerials the serial numbers of revoked certificates, regardless of issuer
  PolicyTrustManager(
      X509ExtendedTrustManager delegate, Set<BigInteger> revokedSerials, TlsConfig.Trust trust) {
    this.delegate = delegate;
    this.revokedSerials = new HashSet<>(revokedSerials);
    this.trust = trust;
  }

  /// The TLS role of the party that presented a certificate.
  enum TlsRole {
    /// The party that initiated the connection.
    CLIENT,
    /// The party that accepted the connection.
    SERVER
  }

  /// A call to one of the six check methods of the JDK's trust manager.
  private interface ChainCheck {
    void run() throws CertificateException;
  }

  /// Returns whether an established connection's chain is still trusted. Expiry since the handshake
  /// is ignored.
  boolean isStillTrusted(X509Certificate[] chain, TlsRole tlsRole) {
    try {
      switch (tlsRole) {
        case CLIENT -> checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
        case SERVER -> checkServerTrusted(chain, "UNKNOWN"); // the JDK's auth type for TLS 1.3
      }
      return true;
    } catch (CertificateException error) {
      return hasExpired(error);
    }
  }

  /// Verifies a client's chain. The result is independent of the connection, so it can be cached.
  private void checkClient(X509Certificate[] chain, ChainCheck caCheck)
      throws CertificateException {
    Instant now = Instant.now();
    VerifiedChain cached = cache.get(List.of(chain));
    if (cached != null && cached.expiry().isAfter(now)) {
      return;
    }
    check(chain, caCheck);
    if (cache.size() >= MAX_CACHED_CHAINS) {
      cache.clear();
    }
    Instant expiry =
        Stream.concat(Stream.of(chain), Stream.of(getAcceptedIssuers()))
            .map(certificate -> certificate.getNotAfter().toInstant())
            .filter(notAfter -> !notAfter.isBefore(now))
            .min(Instant::compareTo)
            .orElse(Instant.MIN);
    cache.put(List.of(chain), new VerifiedChain(expiry, CertificateNames.of(chain[0])));
  }

  /// Returns the names in a chain's leaf certificate.
  CertificateNames getNames(X509Certificate[] chain) {
    VerifiedChain cached = cache.get(List.of(chain));
    return cached != null ? cached.names() : CertificateNames.of(chain[0]);
  }

  private void check(X509Certificate[] chain, ChainCheck caCheck) throws CertificateException {
    for (X509Certificate certificate : chain) {
      if (revokedSerials.contains(certificate.getSerialNumber())) {
        throw new OpenSslCertificateException(
            "transport: certificate serial %x revoked".formatted(certificate.getSerialNumber()),
            REVOKED);
      }
    }
    try {
      caCheck.run();
    } catch (CertificateException error) {
      if (hasExpired(error)) {
        throw new OpenSslCertificateException(
            "the certificate for %s has expired".formatted(chain[0].getSubjectX500Principal()),
            error,
            EXPIRED);
      }
      Throwable reason = rootCause(error);
      throw new OpenSslCertificateException(
          "the certificate for %s was rejected: %s"
              .formatted(chain[0].getSubjectX500Principal(), reason.getMessage()),
          error,
          // The JDK's root cause is a different exception type if the CA is unknown.
          reason instanceof CertificateException ? REJECTED : UNKNOWN_CA);
    }
    if (!hasAllowedName(CertificateNames.of(chain[0]))) {
      throw new OpenSslCertificateException("client certificate authentication failed", REJECTED);
    }
  }

  private boolean hasAllowedName(CertificateNames names) {
    return (trust.allowedCommonNames().isEmpty()
            || names.commonName().filter(trust.allowedCommonNames()::contains).isPresent())
        && (trust.allowedHostnames().isEmpty()
            || trust.allowedHostnames().stream().anyMatch(names::isValidFor));
  }

  private static boolean hasExpired(Throwable error) {
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateExpiredException
          || (cause instanceof CertPathValidatorException validatorException
              && validatorException.getReason()
                  == CertPathValidatorException.BasicReason.EXPIRED)) {
        return true;
      }
    }
    return false;
  }

  private static Throwable rootCause(Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return root;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String keyType)
      throws CertificateException {
    checkClient(chain, () -> delegate.checkClientTrusted(chain, keyType));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String keyType, Socket socket)
      throws CertificateException {
    checkClient(chain, () -> delegate.checkClientTrusted(chain, keyType, socket));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String keyType, SSLEngine engine)
      throws CertificateException {
    checkClient(chain, () -> delegate.checkClientTrusted(chain, keyType, engine));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(chain, () -> delegate.checkServerTrusted(chain, authType));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(chain, () -> delegate.checkServerTrusted(chain, authType, socket));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain, () -> delegate.checkServerTrusted(chain, authType, engine));
  }

  @Override
  public void resumeClientTrusted(X509Certificate[] chain, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
  }

  /// A session is only resumed with the same host, so the hostname does not need to be verified
  /// again.
  @Override
  public void resumeServerTrusted(X509Certificate[] chain, SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(chain, "UNKNOWN");
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return delegate.getAcceptedIssuers();
  }
}
