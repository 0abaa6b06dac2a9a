package io.kvorum.server.transport.tls;

import java.nio.channels.ClosedChannelException;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Tracks the hosts whose certificates require the JDK's TLS engine (decision 14).
///
/// The engine must be chosen before the remote end presents its certificate. When a handshake fails
/// in a way that suggests a BoringSSL limitation, the host is switched to the JDK's engine for a
/// trial period. Several clients can share an address, so the trial lasts until it expires or a
/// handshake also fails on that engine. The switch becomes permanent if the host authenticates with
/// a certificate that requires it. Thread-safe.
final class EngineFallback {
  /// The maximum size of each collection. A full collection is cleared, which costs each of its
  /// hosts one more failed handshake.
  private static final int MAX_HOSTS = 4_096;

  /// Longer than gRPC's maximum reconnect backoff, which is two minutes.
  private static final Duration TRIAL_PERIOD = Duration.ofMinutes(3);

  /// BoringSSL's errors for such certificates. A client whose key matches none of the offered
  /// signature algorithms sends either an alert or no certificate.
  private static final List<String> BORINGSSL_ERRORS =
      List.of(
          "KEY_USAGE_BIT_INCORRECT",
          "WRONG_SIGNATURE_TYPE",
          "ALERT_HANDSHAKE_FAILURE",
          "ALERT_INTERNAL_ERROR",
          "PEER_DID_NOT_RETURN_A_CERTIFICATE");

  private static final int P_521_BITS = 521;
  private static final int DIGITAL_SIGNATURE = 0;

  private final Map<String, Long> trialStartNanos = new ConcurrentHashMap<>();
  private final Set<String> confirmedHosts = ConcurrentHashMap.newKeySet();

  /// Returns whether a handshake with this host starting at `nowNanos` should use the JDK's engine.
  boolean shouldUseJdk(String host, long nowNanos) {
    Long startNanos = trialStartNanos.get(host);
    return confirmedHosts.contains(host)
        || (startNanos != null && nowNanos - startNanos < TRIAL_PERIOD.toNanos());
  }

  void onFailure(String host, Throwable failure, long nowNanos) {
    if (isBoringSslLimitation(failure)) {
      clearIfFull(trialStartNanos.keySet());
      trialStartNanos.put(host, nowNanos);
    } else if (!(failure instanceof ClosedChannelException)) { // such as a TCP health check
      trialStartNanos.remove(host);
    }
  }

  void onSuccess(String host, X509Certificate[] chain) {
    if (chain.length > 0 && needsJdkEngine(chain[0])) {
      clearIfFull(confirmedHosts);
      confirmedHosts.add(host);
    }
  }

  /// Returns whether this leaf certificate requires the JDK's engine. Netty's BoringSSL rejects
  /// some key types, as well as key usages without `digitalSignature`.
  static boolean needsJdkEngine(X509Certificate leaf) {
    boolean[] keyUsage = leaf.getKeyUsage();
    return hasJdkOnlyKey(leaf) || (keyUsage != null && !keyUsage[DIGITAL_SIGNATURE]);
  }

  /// Returns whether a certificate has an Ed25519 or P-521 key. A CA with such a key probably
  /// issues certificates with the same key type.
  static boolean hasJdkOnlyKey(X509Certificate certificate) {
    PublicKey key = certificate.getPublicKey();
    return key instanceof EdECPublicKey
        || (key instanceof ECPublicKey ec && ec.getParams().getOrder().bitLength() == P_521_BITS);
  }

  private static boolean isBoringSslLimitation(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (BORINGSSL_ERRORS.stream().anyMatch(String.valueOf(cause.getMessage())::contains)) {
        return true;
      }
    }
    return false;
  }

  private static void clearIfFull(Set<String> hosts) {
    if (hosts.size() >= MAX_HOSTS) {
      hosts.clear();
    }
  }
}
