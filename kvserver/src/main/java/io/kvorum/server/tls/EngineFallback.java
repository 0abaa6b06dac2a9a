package io.kvorum.server.tls;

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

/// Remembers the hosts whose certificates need the JDK's TLS engine (decision 44).
///
/// The engine is chosen before the other end shows its certificate. After a handshake has failed in
/// a way that points to a limitation of BoringSSL, the host's handshakes use the JDK's engine on
/// trial. Several clients may share the host's address, so the trial lasts until one of them fails
/// there as well or the time is up. The host stays on the JDK's engine if it authenticates with a
/// certificate that needs it. Thread-safe.
final class EngineFallback {
  /// Bounds each collection. A full one is cleared, which costs its hosts one more failed
  /// handshake.
  private static final int MAX_HOSTS = 4_096;

  /// Longer than gRPC's maximum reconnect backoff, which is two minutes.
  private static final Duration TRIAL = Duration.ofMinutes(3);

  /// BoringSSL's errors for such certificates. If a client's key fits none of the signature
  /// algorithms on offer, it sends either an alert or no certificate.
  private static final List<String> SYMPTOMS =
      List.of(
          "KEY_USAGE_BIT_INCORRECT",
          "WRONG_SIGNATURE_TYPE",
          "ALERT_HANDSHAKE_FAILURE",
          "PEER_DID_NOT_RETURN_A_CERTIFICATE");

  private static final int P_521_BITS = 521;
  private static final int DIGITAL_SIGNATURE = 0;

  private final Map<String, Long> trialStartNanos = new ConcurrentHashMap<>();
  private final Set<String> confirmed = ConcurrentHashMap.newKeySet();

  /// Whether a handshake with this host that begins at `nowNanos` should use the JDK's engine.
  boolean selectsJdk(String host, long nowNanos) {
    Long startNanos = trialStartNanos.get(host);
    return confirmed.contains(host)
        || (startNanos != null && nowNanos - startNanos < TRIAL.toNanos());
  }

  void onFailure(String host, Throwable failure, long nowNanos) {
    if (pointsToBoringSsl(failure)) {
      makeRoom(trialStartNanos.keySet());
      trialStartNanos.put(host, nowNanos);
    } else if (!(failure instanceof ClosedChannelException)) { // such as a TCP health check
      trialStartNanos.remove(host);
    }
  }

  void onSuccess(String host, X509Certificate[] chain) {
    if (chain.length > 0 && needsJdkEngine(chain[0])) {
      makeRoom(confirmed);
      confirmed.add(host);
    }
  }

  /// Whether a handshake with this leaf certificate needs the JDK's engine. Netty's BoringSSL
  /// rejects some key types, and key usages without `digitalSignature`.
  static boolean needsJdkEngine(X509Certificate leaf) {
    boolean[] keyUsage = leaf.getKeyUsage();
    return hasJdkOnlyKey(leaf) || (keyUsage != null && !keyUsage[DIGITAL_SIGNATURE]);
  }

  /// Whether the key of a certificate is Ed25519 or on P-521. If that of a CA is, the certificates
  /// that it issues probably have such keys, too.
  static boolean hasJdkOnlyKey(X509Certificate certificate) {
    PublicKey key = certificate.getPublicKey();
    return key instanceof EdECPublicKey
        || (key instanceof ECPublicKey ec && ec.getParams().getOrder().bitLength() == P_521_BITS);
  }

  private static boolean pointsToBoringSsl(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (SYMPTOMS.stream().anyMatch(String.valueOf(cause.getMessage())::contains)) {
        return true;
      }
    }
    return false;
  }

  private static void makeRoom(Set<String> hosts) {
    if (hosts.size() >= MAX_HOSTS) {
      hosts.clear();
    }
  }
}
