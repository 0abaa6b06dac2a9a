package io.kvorum.cli.config;

import io.kvorum.server.KvorumServerBuilder;
import io.kvorum.server.TlsOptions;
import java.util.List;
import java.util.Optional;

/// Translates the TLS flags into [TlsOptions].
final class TlsRules {
  private TlsRules() {}

  static void apply(Settings settings, KvorumServerBuilder builder, List<Notice> notices)
      throws Refusal {
    builder
        .tlsVersions(
            version(settings.text("tls-min-version"), TlsOptions.Version.TLS_1_2),
            version(settings.text("tls-max-version"), TlsOptions.Version.TLS_1_3))
        .clientTls(options(settings, "", "client", notices))
        .peerTls(
            options(settings, "peer-", "peer", notices)
                .withAllowedCommonNames(settings.list("peer-cert-allowed-cn"))
                .withSanVerification(!settings.isOn("peer-skip-client-san-verification")))
        .cipherSuites(settings.list("cipher-suites"));
  }

  /// Reads the flags that exist for both clients and peers.
  ///
  /// @param prefix what most of this side's flags start with
  /// @param side what its other flags start with
  private static TlsOptions options(
      Settings settings, String prefix, String side, List<Notice> notices) throws Refusal {
    Optional<Settings.KeyPair> server = settings.keyPair(prefix + "cert-file", prefix + "key-file");
    Optional<Settings.KeyPair> client =
        settings.keyPair(prefix + "client-cert-file", prefix + "client-key-file");
    boolean autoTls = settings.isOn(prefix + "auto-tls");
    TlsOptions tls = TlsOptions.defaults();
    if (server.isPresent()) {
      tls = TlsOptions.of(server.get().certificate(), server.get().key());
      if (autoTls) {
        notices.add(Notice.warn("ignoring %s auto TLS since certs given".formatted(side)));
      }
    } else if (autoTls) {
      tls = TlsOptions.selfSigned(settings.smallNumber("self-signed-cert-validity"));
    }
    if (client.isPresent()) {
      tls = tls.withClientCertificate(client.get().certificate(), client.get().key());
    }
    tls = settings.file(prefix + "trusted-ca-file").map(tls::withTrustedCa).orElse(tls);
    tls = settings.file(side + "-crl-file").map(tls::withCrl).orElse(tls);
    return tls.withClientCertAuth(settings.isOn(prefix + "client-cert-auth"))
        .withAllowedHostnames(settings.list(side + "-cert-allowed-hostname"));
  }

  private static TlsOptions.Version version(String name, TlsOptions.Version ifEmpty)
      throws Refusal {
    return switch (name) {
      case "" -> ifEmpty;
      case "TLS1.2" -> TlsOptions.Version.TLS_1_2;
      case "TLS1.3" -> TlsOptions.Version.TLS_1_3;
      default ->
          throw Refusal.invalid(
              "unexpected TLS version \"%s\" (must be one of: TLS1.2, TLS1.3)".formatted(name));
    };
  }
}
