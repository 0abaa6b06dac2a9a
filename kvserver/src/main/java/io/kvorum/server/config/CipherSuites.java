package io.kvorum.server.config;

import static io.kvorum.server.config.ConfigException.check;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Validates `--cipher-suites`, which accepts the same names as etcd (spec/operations.md §5.12).
final class CipherSuites {
  private static final Logger log = LoggerFactory.getLogger(CipherSuites.class);

  /// The suites supported by both TLS engines. These are also the ones Go considers secure.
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

  /// The remaining suites that etcd accepts. Each is unsupported by at least one engine.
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

  /// Checks that all names are known and that a non-empty list contains at least one supported
  /// suite.
  static List<String> validate(List<String> names) {
    for (String name : names) {
      check(
          SUPPORTED.contains(ALIASES.getOrDefault(name, name)) || INSECURE.contains(name),
          "unexpected TLS cipher suite \"%s\"",
          name);
    }
    check(
        names.isEmpty() || !INSECURE.containsAll(names),
        "none of the cipher suites is supported: %s",
        names);
    return names;
  }

  /// Filters validated names down to the supported suites, and logs a warning about the insecure
  /// ones.
  static List<String> filterSupported(List<String> names) {
    List<String> insecure = names.stream().filter(INSECURE::contains).toList();
    if (!insecure.isEmpty()) {
      log.atWarn()
          .addKeyValue("cipher-suites", String.join(",", insecure))
          .log("ignoring insecure cipher suites");
    }
    return names.stream()
        .map(name -> ALIASES.getOrDefault(name, name))
        .filter(SUPPORTED::contains)
        .toList();
  }
}
