package io.kvorum.server.tls;

import io.kvorum.client.tls.KeyTypes;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Remembers the hosts whose certificates need the JDK's TLS engine (decision 44).
///
/// The engine is chosen before the other end shows its certificate. After a handshake has failed in
/// a way that points to a limitation of BoringSSL, the host's next handshake probes the JDK's
/// engine. The host stays there only if it then authenticates with a certificate that needs it.
/// Thread-safe.
final class EngineFallback {
  /// Bounds each set. A full set is cleared, which costs its hosts one more failed handshake.
  private static final int MAX_HOSTS = 4_096;

  /// BoringSSL's errors for such certificates. If a client's key fits none of the signature
  /// algorithms on offer, it sends either an alert or no certificate.
  private static final List<String> SYMPTOMS =
      List.of(
          "KEY_USAGE_BIT_INCORRECT",
          "WRONG_SIGNATURE_TYPE",
          "ALERT_HANDSHAKE_FAILURE",
          "PEER_DID_NOT_RETURN_A_CERTIFICATE");

  private final Set<String> suspected = ConcurrentHashMap.newKeySet();
  private final Set<String> confirmed = ConcurrentHashMap.newKeySet();

  /// Whether the handshake that begins now with this host should use the JDK's engine.
  boolean selectsJdk(String host) {
    return suspected.remove(host) || confirmed.contains(host);
  }

  void onFailure(String host, Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (SYMPTOMS.stream().anyMatch(String.valueOf(cause.getMessage())::contains)) {
        add(suspected, host);
      }
    }
  }

  void onSuccess(String host, X509Certificate[] chain) {
    if (chain.length > 0 && KeyTypes.needsJdkEngine(chain[0])) {
      add(confirmed, host);
    }
  }

  private static void add(Set<String> hosts, String host) {
    if (hosts.size() >= MAX_HOSTS) {
      hosts.clear();
    }
    hosts.add(host);
  }
}
