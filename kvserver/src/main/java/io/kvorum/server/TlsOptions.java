package io.kvorum.server;

import static io.kvorum.server.ConfigException.check;

import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Certificates and trust settings, for either [clients][KvorumServerBuilder#clientTls] or
/// [peers][KvorumServerBuilder#peerTls]. They apply to `https` and `unixs` URLs only.
///
/// ```java
/// TlsOptions mutualTls = TlsOptions.of(certificate, key).withTrustedCa(ca);
/// ```
///
/// All files are in PEM format. The server reloads them when they change, so certificates can be
/// rotated without a restart. Instances are immutable: each `with` method returns a copy.
public final class TlsOptions {
  /// A version of the TLS protocol.
  public enum Version {
    TLS_1_2("TLSv1.2"),
    TLS_1_3("TLSv1.3");

    final String protocol;

    Version(String protocol) {
      this.protocol = protocol;
    }
  }

  private Optional<TlsConfig.KeyPair> certificate = Optional.empty();
  private Optional<TlsConfig.KeyPair> clientCertificate = Optional.empty();
  private Optional<Integer> selfSignedYears = Optional.empty();
  private Optional<Path> trustedCa = Optional.empty();
  private Optional<Path> crl = Optional.empty();
  private List<String> allowedCommonNames = List.of();
  private List<String> allowedHostnames = List.of();
  private boolean clientCertAuth;
  private boolean sanVerification = true;

  private TlsOptions() {}

  /// Presents no certificate and trusts the JDK's CAs. The server cannot listen on TLS URLs, but it
  /// can still make outbound TLS connections.
  public static TlsOptions defaults() {
    return new TlsOptions();
  }

  /// Presents the given certificate chain (`--cert-file`, `--key-file`).
  public static TlsOptions of(Path certificate, Path key) {
    return defaults().with(copy -> copy.certificate = keyPair(certificate, key));
  }

  /// Presents a self-signed certificate that is valid for one year (`--auto-tls`). See
  /// [#selfSigned(int)].
  public static TlsOptions selfSigned() {
    return selfSigned(1);
  }

  /// Presents a self-signed certificate, which is generated in the data directory if it does not
  /// already exist. This encrypts connections but does not authenticate them: peers accept any
  /// certificate.
  ///
  /// @throws ConfigException if `validityYears` is not positive
  public static TlsOptions selfSigned(int validityYears) {
    check(validityYears > 0, "selfSignedCertValidity is invalid,it should be greater than 0");
    return defaults().with(copy -> copy.selfSignedYears = Optional.of(validityYears));
  }

  /// Presents a different certificate on outgoing connections (`--client-cert-file`). By default,
  /// both directions use the same one.
  public TlsOptions withClientCertificate(Path certificate, Path key) {
    return with(copy -> copy.clientCertificate = keyPair(certificate, key));
  }

  /// Trusts only the CAs in `file`, and requires a client certificate on inbound connections
  /// (`--trusted-ca-file`).
  public TlsOptions withTrustedCa(Path file) {
    return with(copy -> copy.trustedCa = Optional.of(file));
  }

  /// Requires a client certificate on inbound connections (`--client-cert-auth`). The certificate's
  /// common name is then also used as the client's user name. Default: `false`.
  public TlsOptions withClientCertAuth(boolean enabled) {
    return with(copy -> copy.clientCertAuth = enabled);
  }

  /// Rejects the certificates in the given revocation list (`--client-crl-file`).
  public TlsOptions withCrl(Path file) {
    return with(copy -> copy.crl = Optional.of(file));
  }

  /// Accepts only certificates with one of these common names (`--peer-cert-allowed-cn`).
  ///
  /// @throws ConfigException if allowed hostnames are also set
  public TlsOptions withAllowedCommonNames(List<String> names) {
    return with(copy -> copy.allowedCommonNames = List.copyOf(names));
  }

  /// Accepts only certificates that are valid for one of these hostnames
  /// (`--client-cert-allowed-hostname`).
  ///
  /// @throws ConfigException if allowed common names are also set
  public TlsOptions withAllowedHostnames(List<String> names) {
    return with(copy -> copy.allowedHostnames = List.copyOf(names));
  }

  /// Sets whether a peer must connect from an address in its certificate's subject alternative
  /// names (the inverse of `--peer-skip-client-san-verification`). Has no effect on clients.
  /// Default: `true`.
  public TlsOptions withSanVerification(boolean enabled) {
    return with(copy -> copy.sanVerification = enabled);
  }

  private TlsOptions with(Consumer<TlsOptions> change) {
    TlsOptions copy = new TlsOptions();
    copy.certificate = certificate;
    copy.clientCertificate = clientCertificate;
    copy.selfSignedYears = selfSignedYears;
    copy.trustedCa = trustedCa;
    copy.crl = crl;
    copy.allowedCommonNames = allowedCommonNames;
    copy.allowedHostnames = allowedHostnames;
    copy.clientCertAuth = clientCertAuth;
    copy.sanVerification = sanVerification;
    change.accept(copy);
    check(
        copy.allowedCommonNames.isEmpty() || copy.allowedHostnames.isEmpty(),
        "AllowedCNs and AllowedHostnames are mutually exclusive (cns=%s, hostnames=%s)",
        copy.allowedCommonNames,
        copy.allowedHostnames);
    return copy;
  }

  private static Optional<TlsConfig.KeyPair> keyPair(Path certificate, Path key) {
    return Optional.of(new TlsConfig.KeyPair(certificate, key));
  }

  boolean hasCertificate() {
    return certificate.isPresent() || selfSignedYears.isPresent();
  }

  boolean clientCertAuth() {
    return clientCertAuth;
  }

  /// Converts these options to the internal configuration.
  ///
  /// @param directory where a self-signed certificate is stored
  /// @param urls the listeners for which a self-signed certificate is valid
  TlsConfig resolve(Path directory, List<ListenUrl> urls, TlsConfig.Protocols protocols) {
    Optional<TlsConfig.KeyPair> serverCertificate =
        selfSignedYears.isPresent()
            ? keyPair(directory.resolve("cert.pem"), directory.resolve("key.pem"))
            : certificate;
    List<String> hosts =
        urls.stream()
            .filter(url -> !url.scheme().isUnixSocket())
            .map(ListenUrl::host)
            .distinct()
            .toList();
    return new TlsConfig(
        serverCertificate,
        clientCertificate.or(() -> serverCertificate),
        selfSignedYears.map(years -> new TlsConfig.SelfSigned(years, hosts)),
        new TlsConfig.Trust(
            trustedCa,
            trustedCa.isPresent() || clientCertAuth,
            crl,
            allowedCommonNames,
            allowedHostnames,
            sanVerification),
        protocols);
  }
}
