package io.kvorum.server.config;

import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Reads the TLS settings, with etcd's error texts (spec/operations.md §1.4, §5.12).
final class TlsRules {
  /// The versions that may be set, and the JDK's names of them.
  private static final List<String> VERSIONS = List.of("TLS1.2", "TLS1.3");

  private static final List<String> JDK_VERSIONS = List.of("TLSv1.2", "TLSv1.3");

  private final Settings settings;
  private final Path dataDirectory;
  private final List<Notice> notices;

  TlsRules(Settings settings, Path dataDirectory, List<Notice> notices) {
    this.settings = settings;
    this.dataDirectory = dataDirectory;
    this.notices = notices;
  }

  MemberConfig.Encryption read() throws Refusal {
    TlsConfig.Protocols protocols = protocols();
    TlsConfig clients =
        read(
            "",
            "client",
            Stream.of("listen-client-urls", "listen-client-http-urls"),
            List.of(),
            settings.list("client-cert-allowed-hostname"),
            protocols);
    TlsConfig members =
        read(
            "peer-",
            "peer",
            Stream.of("listen-peer-urls"),
            settings.list("peer-cert-allowed-cn"),
            settings.list("peer-cert-allowed-hostname"),
            protocols);
    refuseWithoutCertificate(clients, "listen-client-urls", "client url");
    refuseWithoutCertificate(clients, "listen-client-http-urls", "client url");
    if (clients.presented().isEmpty()
        && settings.urls("listen-metrics-urls").stream()
            .anyMatch(url -> url.scheme().isEncrypted())) {
      throw Refusal.invalid(
          "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url");
    }
    refuseWithoutCertificate(members, "listen-peer-urls", "peer url");
    warnOfPlainUrls("listen-peer-urls", "peer-", "HTTP", "peer-url");
    warnOfPlainUrls("listen-client-urls", "", "http or unix", "client-url");
    warnOfPlainUrls("listen-client-http-urls", "", "http or unix", "client-url");
    return new MemberConfig.Encryption(clients, members);
  }

  /// @param flags the prefix of this side's flags
  /// @param side the name of this side in other flags and in the data directory
  private TlsConfig read(
      String flags,
      String side,
      Stream<String> listeners,
      List<String> commonNames,
      List<String> hostNames,
      TlsConfig.Protocols protocols)
      throws Refusal {
    Optional<TlsConfig.KeyPair> given = settings.keyPair(flags + "cert-file", flags + "key-file");
    Optional<TlsConfig.KeyPair> own =
        settings.keyPair(flags + "client-cert-file", flags + "client-key-file");
    if (!commonNames.isEmpty() && !hostNames.isEmpty()) {
      throw Refusal.invalid(
          "AllowedCNs and AllowedHostnames are mutually exclusive (cns=%s, hostnames=%s)"
              .formatted(commonNames, hostNames));
    }
    Optional<Path> authorities = settings.file(flags + "trusted-ca-file");
    boolean isSelfSigned = settings.isOn(flags + "auto-tls") && given.isEmpty();
    if (settings.isOn(flags + "auto-tls") && given.isPresent()) {
      notices.add(Notice.warn("ignoring %s auto TLS since certs given".formatted(side)));
    }
    Optional<TlsConfig.KeyPair> presented =
        isSelfSigned ? Optional.of(selfSignedFiles(side)) : given;
    return new TlsConfig(
        presented,
        own.isPresent() ? own : presented,
        isSelfSigned ? Optional.of(selfSigned(listeners)) : Optional.empty(),
        new TlsConfig.Trust(
            authorities,
            authorities.isPresent() || settings.isOn(flags + "client-cert-auth"),
            settings.file(side + "-crl-file"),
            commonNames,
            hostNames,
            side.equals("peer") && !settings.isOn("peer-skip-client-san-verification")),
        protocols);
  }

  private TlsConfig.KeyPair selfSignedFiles(String side) {
    Path directory = dataDirectory.resolve("fixtures").resolve(side);
    return new TlsConfig.KeyPair(directory.resolve("cert.pem"), directory.resolve("key.pem"));
  }

  private TlsConfig.SelfSigned selfSigned(Stream<String> listeners) throws Refusal {
    int years = settings.smallNumber("self-signed-cert-validity");
    if (years == 0) {
      throw Refusal.invalid("selfSignedCertValidity is invalid,it should be greater than 0");
    }
    return new TlsConfig.SelfSigned(
        years,
        listeners
            .flatMap(flag -> settings.urls(flag).stream())
            .filter(url -> !url.scheme().isSocketFile())
            .map(ListenUrl::host)
            .distinct()
            .toList());
  }

  private TlsConfig.Protocols protocols() throws Refusal {
    int lowest = version("tls-min-version", 0);
    int highest = version("tls-max-version", VERSIONS.size() - 1);
    if (lowest > highest) {
      throw Refusal.invalid(
          "min version (%s) is greater than max version (%s)"
              .formatted(settings.text("tls-min-version"), settings.text("tls-max-version")));
    }
    List<String> suites = settings.list("cipher-suites");
    if (lowest == VERSIONS.size() - 1 && !suites.isEmpty()) {
      throw Refusal.invalid("cipher suites cannot be configured when only TLS1.3 is enabled");
    }
    return new TlsConfig.Protocols(
        JDK_VERSIONS.subList(lowest, highest + 1), CipherSuites.parse(suites, notices));
  }

  private int version(String flag, int initial) throws Refusal {
    String text = settings.text(flag);
    int version = text.isEmpty() ? initial : VERSIONS.indexOf(text);
    if (version < 0) {
      throw Refusal.invalid(
          "unexpected TLS version \"%s\" (must be one of: TLS1.2, TLS1.3)".formatted(text));
    }
    return version;
  }

  /// Gives etcd's warnings for each URL that is served without TLS although certificates are
  /// configured.
  ///
  /// @param side the prefix of this side's flags
  private void warnOfPlainUrls(String listeners, String side, String scheme, String field) {
    boolean hasCertificates =
        settings.isOn(side + "auto-tls")
            || !settings.text(side + "cert-file").isEmpty()
            || !settings.text(side + "key-file").isEmpty();
    for (ListenUrl url : settings.urls(listeners)) {
      if (!url.scheme().isEncrypted() && hasCertificates) {
        notices.add(
            Notice.warn(
                "scheme is "
                    + scheme
                    + " while key and cert files are present; ignoring key and cert files",
                Notice.field(field, url.text())));
      }
      if (!url.scheme().isEncrypted() && settings.isOn(side + "client-cert-auth")) {
        notices.add(
            Notice.warn(
                "scheme is %s while --%sclient-cert-auth is enabled; ignoring client cert auth for this URL"
                    .formatted(scheme, side),
                Notice.field(field, url.text())));
      }
    }
  }

  private void refuseWithoutCertificate(TlsConfig side, String flag, String what) throws Refusal {
    if (side.presented().isPresent()) {
      return;
    }
    for (ListenUrl url : settings.urls(flag)) {
      if (url.scheme().isEncrypted()) {
        String prefix = flag.equals("listen-peer-urls") ? "peer-" : "";
        throw Refusal.invalid(
            "TLS key/cert (--%scert-file, --%skey-file) must be provided for %s %s with HTTPS scheme"
                .formatted(prefix, prefix, what, url));
      }
    }
  }
}
