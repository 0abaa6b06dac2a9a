package io.kvorum.server.tls;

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
final class CertificateRule extends X509ExtendedTrustManager
    implements ResumableX509ExtendedTrustManager {
  // BoringSSL's verification error codes, which determine the alert sent to the remote end. Without
  // one, it would send `internal_error`.
  private static final int EXPIRED = 10;
  private static final int UNKNOWN_AUTHORITY = 20;
  private static final int REVOKED = 23;
  private static final int REJECTED = 28;

  /// The maximum number of cached chains.
  private static final int MOST_REMEMBERED = 1_000;

  private final X509ExtendedTrustManager authorities;
  private final Set<BigInteger> revoked;
  private final TlsConfig.Trust trust;

  /// Caches verified chains. Clients reconnect with the same certificates, and parsing and
  /// verifying them dominates the handshake.
  private final Map<List<X509Certificate>, Accepted> accepted = new ConcurrentHashMap<>();

  /// The cache entry for a verified chain.
  ///
  /// @param expiry the earliest upcoming expiry among the chain and the trusted CAs
  /// @param names the names in the leaf certificate
  private record Accepted(Instant expiry, CertificateNames names) {}

  /// @param authorities verifies that a certificate chains to a trusted CA
  /// @param revoked the serial numbers of revoked certificates, regardless of issuer
  CertificateRule(
      X509ExtendedTrustManager authorities, Set<BigInteger> revoked, TlsConfig.Trust trust) {
    this.authorities = authorities;
    this.revoked = Set.copyOf(revoked);
    this.trust = trust;
  }

  /// The TLS role of the party that presented a certificate.
  enum Presenter {
    /// The party that initiated the connection.
    CLIENT,
    /// The party that accepted the connection.
    SERVER
  }

  /// A call to one of the six check methods of the JDK's trust manager.
  private interface Check {
    void run() throws CertificateException;
  }

  /// Returns whether an established connection's chain is still trusted. Expiry since the handshake
  /// is ignored.
  boolean stillAccepts(X509Certificate[] chain, Presenter presenter) {
    try {
      switch (presenter) {
        case CLIENT -> checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
        case SERVER -> checkServerTrusted(chain, "UNKNOWN"); // the JDK's auth type for TLS 1.3
      }
      return true;
    } catch (CertificateException refusal) {
      return hasExpired(refusal);
    }
  }

  /// Verifies a client's chain. The result is independent of the connection, so it can be cached.
  private void checkClient(X509Certificate[] chain, Check byAuthority) throws CertificateException {
    Instant now = Instant.now();
    Accepted earlier = accepted.get(List.of(chain));
    if (earlier != null && earlier.expiry().isAfter(now)) {
      return;
    }
    check(chain, byAuthority);
    if (accepted.size() >= MOST_REMEMBERED) {
      accepted.clear();
    }
    Instant expiry =
        Stream.concat(Stream.of(chain), Stream.of(getAcceptedIssuers()))
            .map(certificate -> certificate.getNotAfter().toInstant())
            .filter(end -> !end.isBefore(now))
            .min(Instant::compareTo)
            .orElse(Instant.MIN);
    accepted.put(List.of(chain), new Accepted(expiry, CertificateNames.of(chain[0])));
  }

  /// Returns the names in a chain's leaf certificate.
  CertificateNames namesOf(X509Certificate[] chain) {
    Accepted earlier = accepted.get(List.of(chain));
    return earlier != null ? earlier.names() : CertificateNames.of(chain[0]);
  }

  private void check(X509Certificate[] chain, Check byAuthority) throws CertificateException {
    for (X509Certificate certificate : chain) {
      if (revoked.contains(certificate.getSerialNumber())) {
        throw new OpenSslCertificateException(
            "transport: certificate serial %x revoked".formatted(certificate.getSerialNumber()),
            REVOKED);
      }
    }
    try {
      byAuthority.run();
    } catch (CertificateException refusal) {
      if (hasExpired(refusal)) {
        throw new OpenSslCertificateException(
            "the certificate of %s has expired".formatted(chain[0].getSubjectX500Principal()),
            refusal,
            EXPIRED);
      }
      Throwable reason = rootOf(refusal);
      throw new OpenSslCertificateException(
          "the certificate of %s is not accepted: %s"
              .formatted(chain[0].getSubjectX500Principal(), reason.getMessage()),
          refusal,
          // The JDK's root cause is a different exception type if the CA is unknown.
          reason instanceof CertificateException ? REJECTED : UNKNOWN_AUTHORITY);
    }
    if (!hasAllowedName(CertificateNames.of(chain[0]))) {
      throw new OpenSslCertificateException("client certificate authentication failed", REJECTED);
    }
  }

  private boolean hasAllowedName(CertificateNames names) {
    return (trust.commonNames().isEmpty()
            || names.commonName().filter(trust.commonNames()::contains).isPresent())
        && (trust.hostNames().isEmpty() || trust.hostNames().stream().anyMatch(names::isValidFor));
  }

  private static boolean hasExpired(Throwable refusal) {
    for (Throwable cause = refusal; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateExpiredException
          || (cause instanceof CertPathValidatorException invalid
              && invalid.getReason() == CertPathValidatorException.BasicReason.EXPIRED)) {
        return true;
      }
    }
    return false;
  }

  private static Throwable rootOf(Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return root;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String keyType)
      throws CertificateException {
    checkClient(chain, () -> authorities.checkClientTrusted(chain, keyType));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String keyType, Socket socket)
      throws CertificateException {
    checkClient(chain, () -> authorities.checkClientTrusted(chain, keyType, socket));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String keyType, SSLEngine engine)
      throws CertificateException {
    checkClient(chain, () -> authorities.checkClientTrusted(chain, keyType, engine));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange)
      throws CertificateException {
    check(chain, () -> authorities.checkServerTrusted(chain, exchange));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange, Socket socket)
      throws CertificateException {
    check(chain, () -> authorities.checkServerTrusted(chain, exchange, socket));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String exchange, SSLEngine engine)
      throws CertificateException {
    check(chain, () -> authorities.checkServerTrusted(chain, exchange, engine));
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
    return authorities.getAcceptedIssuers();
  }
}
