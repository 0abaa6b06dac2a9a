package io.kvorum.server.config;

import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLException;

/// The rules for `--cipher-suites`, which accepts the same names as in etcd (spec/operations.md
/// §5.12).
public final class CipherSuites {
  /// The suites that both TLS engines support. Go considers the same ones secure.
  private static final Set<String> SUPPORTED =
      Set.of(
          "TLS_AES_128_GCM_SHA256",
          "TLS_AES_256_GCM_SHA384",
          "TLS_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
          "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
          "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

  /// The other suites that etcd accepts. At least one of the engines lacks each of them.
  private static final Set<String> INSECURE =
      Set.of(
          "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
          "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA",
          "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256",
          "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
          "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
          "TLS_RSA_WITH_AES_128_CBC_SHA",
          "TLS_RSA_WITH_AES_128_CBC_SHA256",
          "TLS_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_RSA_WITH_AES_256_CBC_SHA",
          "TLS_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_RSA_WITH_RC4_128_SHA");

  /// Go's legacy names.
  private static final Map<String, String> ALIASES =
      Map.of(
          "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

  private CipherSuites() {}

  /// Returns the supported suites among `names`, and adds a warning about the others.
  ///
  /// @throws Refusal if a name is unknown, or if there are names and none is supported
  static List<String> parse(List<String> names, List<Notice> notices) throws Refusal {
    List<String> supported = new ArrayList<>();
    List<String> ignored = new ArrayList<>();
    for (String name : names) {
      String suite = ALIASES.getOrDefault(name, name);
      if (SUPPORTED.contains(suite)) {
        supported.add(suite);
      } else if (INSECURE.contains(suite)) {
        ignored.add(suite);
      } else {
        throw Refusal.invalid("unexpected TLS cipher suite \"%s\"".formatted(name));
      }
    }
    if (!ignored.isEmpty()) {
      if (supported.isEmpty()) {
        throw Refusal.invalid("none of the cipher suites is supported: " + ignored);
      }
      notices.add(
          Notice.warn(
              "ignoring insecure cipher suites",
              Notice.field("cipher-suites", String.join(",", ignored))));
    }
    return supported;
  }

  /// Checks that a server with this certificate can complete a handshake. In TLS 1.2, the suite
  /// determines the key type, and Ed25519 keys use the ECDSA suites.
  public static void checkUsable(TlsConfig.Protocols protocols, X509Certificate certificate)
      throws SSLException {
    if (protocols.versions().contains("TLSv1.3") || protocols.cipherSuites().isEmpty()) {
      return;
    }
    boolean isRsa = certificate.getPublicKey().getAlgorithm().startsWith("RSA");
    String prefix = isRsa ? "TLS_ECDHE_RSA_" : "TLS_ECDHE_ECDSA_";
    if (protocols.cipherSuites().stream().noneMatch(suite -> suite.startsWith(prefix))) {
      throw new SSLException(
          "none of the --cipher-suites works with the key of %s: add a %s* suite, or enable TLS 1.3"
              .formatted(certificate.getSubjectX500Principal(), prefix));
    }
  }
}
