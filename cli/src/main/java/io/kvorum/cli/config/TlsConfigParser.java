package io.kvorum.cli.config;

import io.kvorum.server.KvorumServerBuilder;
import io.kvorum.server.TlsOptions;
import java.util.List;
import java.util.Optional;

/// Translates the TLS flags into [TlsOptions].
final class TlsConfigParser {
  private TlsConfigParser() {}

  static void apply(FlagValues flagValues, KvorumServerBuilder builder, List<Notice> notices)
      throws InvalidFlagException {
    builder
        .tlsVersions(
            parseVersion(flagValues.getString("tls-min-version"), TlsOptions.Version.TLS_1_2),
            parseVersion(flagValues.getString("tls-max-version"), TlsOptions.Version.TLS_1_3))
        .clientTls(parseOptions(flagValues, "", "client", notices))
        .peerTls(
            parseOptions(flagValues, "peer-", "peer", notices)
                .withSanVerification(!flagValues.getBoolean("peer-skip-client-san-verification")))
        .cipherSuites(flagValues.getList("cipher-suites"));
  }

  /// Reads the flags that exist for both clients and peers.
  ///
  /// @param prefix the prefix of most of this endpoint's flags: empty or `peer-`
  /// @param endpoint `client` or `peer`, which prefixes the remaining flags
  private static TlsOptions parseOptions(
      FlagValues flagValues, String prefix, String endpoint, List<Notice> notices)
      throws InvalidFlagException {
    Optional<FlagValues.KeyPair> server =
        flagValues.getKeyPair(prefix + "cert-file", prefix + "key-file");
    Optional<FlagValues.KeyPair> client =
        flagValues.getKeyPair(prefix + "client-cert-file", prefix + "client-key-file");
    boolean autoTls = flagValues.getBoolean(prefix + "auto-tls");
    TlsOptions tls = TlsOptions.defaults();
    if (server.isPresent()) {
      tls = TlsOptions.of(server.get().certificate(), server.get().key());
      if (autoTls) {
        notices.add(Notice.warn("ignoring %s auto TLS since certs given".formatted(endpoint)));
      }
    } else if (autoTls) {
      tls = TlsOptions.selfSigned(flagValues.getInt("self-signed-cert-validity"));
    }
    if (client.isPresent()) {
      tls = tls.withClientCertificate(client.get().certificate(), client.get().key());
    }
    tls = flagValues.getPath(prefix + "trusted-ca-file").map(tls::withTrustedCa).orElse(tls);
    tls = flagValues.getPath(endpoint + "-crl-file").map(tls::withCrl).orElse(tls);
    return tls.withClientCertAuth(flagValues.getBoolean(prefix + "client-cert-auth"))
        .withAllowedCommonNames(flagValues.getList(endpoint + "-cert-allowed-cn"))
        .withAllowedHostnames(flagValues.getList(endpoint + "-cert-allowed-hostname"));
  }

  private static TlsOptions.Version parseVersion(String name, TlsOptions.Version defaultVersion)
      throws InvalidFlagException {
    return switch (name) {
      case "" -> defaultVersion;
      case "TLS1.2" -> TlsOptions.Version.TLS_1_2;
      case "TLS1.3" -> TlsOptions.Version.TLS_1_3;
      default ->
          throw InvalidFlagException.invalid(
              "unexpected TLS version \"%s\" (must be one of: TLS1.2, TLS1.3)".formatted(name));
    };
  }
}
