package io.kvorum.server;

import static io.kvorum.server.ConfigException.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The rules for `--cipher-suites`, which accepts the same names as in etcd (spec/operations.md
/// §5.12).
final class CipherSuites {
  private static final Logger log = LoggerFactory.getLogger(CipherSuites.class);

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

  /// Returns the supported suites among `names`, and logs a warning about the insecure ones.
  ///
  /// @throws ConfigException if a name is unknown, or if all suites are insecure
  static List<String> parse(List<String> names) {
    List<String> supported = new ArrayList<>();
    List<String> ignored = new ArrayList<>();
    for (String name : names) {
      String suite = ALIASES.getOrDefault(name, name);
      if (SUPPORTED.contains(suite)) {
        supported.add(suite);
      } else {
        check(INSECURE.contains(suite), "unexpected TLS cipher suite \"%s\"", name);
        ignored.add(suite);
      }
    }
    if (!ignored.isEmpty()) {
      check(!supported.isEmpty(), "none of the cipher suites is supported: %s", ignored);
      log.atWarn()
          .addKeyValue("cipher-suites", String.join(",", ignored))
          .log("ignoring insecure cipher suites");
    }
    return supported;
  }
}
