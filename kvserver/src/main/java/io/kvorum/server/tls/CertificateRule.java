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

/// Decides whose certificates one side accepts. A certificate must lead to a trusted authority,
/// must not be revoked, and must have an allowed name if the settings list any. The rule is the
/// same for connections in both directions, as in etcd, and for resumed sessions.
final class CertificateRule extends X509ExtendedTrustManager
    implements ResumableX509ExtendedTrustManager {
  // BoringSSL's codes for why a certificate is refused. The other end gets the alert that belongs
  // to it. Without a code, it would learn of an internal error.
  private static final int EXPIRED = 10;
  private static final int UNKNOWN_AUTHORITY = 20;
  private static final int REVOKED = 23;
  private static final int REJECTED = 28;

  /// How many chains are remembered at most.
  private static final int MOST_REMEMBERED = 1_000;

  private final X509ExtendedTrustManager authorities;
  private final Set<BigInteger> revoked;
  private final TlsConfig.Trust trust;

  /// Clients connect again and again with the same certificates, which take longer to parse and to
  /// check than the rest of a handshake.
  private final Map<List<X509Certificate>, Accepted> accepted = new ConcurrentHashMap<>();

  /// What is remembered of an accepted chain.
  ///
  /// @param expiry when the first of its certificates, or the next trusted CA, expires
  /// @param names those of its first certificate
  private record Accepted(Instant expiry, CertificateNames names) {}

  /// @param authorities checks that a certificate leads to a trusted authority
  /// @param revoked the serial numbers of revoked certificates, of whatever authority
  CertificateRule(
      X509ExtendedTrustManager authorities, Set<BigInteger> revoked, TlsConfig.Trust trust) {
    this.authorities = authorities;
    this.revoked = Set.copyOf(revoked);
    this.trust = trust;
  }

  /// Who presented a certificate.
  enum Presenter {
    /// The one that opened the connection.
    CLIENT,
    /// The one that accepted it.
    SERVER
  }

  /// A check of the JDK's trust manager, which has six of them.
  private interface Check {
    void run() throws CertificateException;
  }

  /// Whether a connection may stay open whose certificate was accepted earlier. That it has expired
  /// since then does not matter.
  boolean stillAccepts(X509Certificate[] chain, Presenter presenter) {
    try {
      switch (presenter) {
        case CLIENT -> checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
        case SERVER -> checkServerTrusted(chain, "UNKNOWN"); // what the JDK says for TLS 1.3
      }
      return true;
    } catch (CertificateException refusal) {
      return hasExpired(refusal);
    }
  }

  /// Checks the chain of a client, of which nothing depends on the connection.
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

  /// Returns the names in the first certificate of a chain.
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
          // If the chain does not lead to an authority, the JDK's reason is another exception.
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

  /// A session is resumed only with the same host, so its name needs no second check.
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
