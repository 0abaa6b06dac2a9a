package io.kvorum.server.config;

import static io.kvorum.server.config.ConfigException.check;
import static io.kvorum.server.config.KvorumSettings.CLIENT_CERT_ALLOWED_CN;
import static io.kvorum.server.config.SecuritySettings.AUTO_TLS;
import static io.kvorum.server.config.SecuritySettings.CERT_FILE;
import static io.kvorum.server.config.SecuritySettings.CIPHER_SUITES;
import static io.kvorum.server.config.SecuritySettings.CLIENT_CERT_ALLOWED_HOSTNAME;
import static io.kvorum.server.config.SecuritySettings.CLIENT_CERT_AUTH;
import static io.kvorum.server.config.SecuritySettings.CLIENT_CERT_FILE;
import static io.kvorum.server.config.SecuritySettings.CLIENT_CRL_FILE;
import static io.kvorum.server.config.SecuritySettings.CLIENT_KEY_FILE;
import static io.kvorum.server.config.SecuritySettings.KEY_FILE;
import static io.kvorum.server.config.SecuritySettings.PEER_AUTO_TLS;
import static io.kvorum.server.config.SecuritySettings.PEER_CERT_ALLOWED_CN;
import static io.kvorum.server.config.SecuritySettings.PEER_CERT_ALLOWED_HOSTNAME;
import static io.kvorum.server.config.SecuritySettings.PEER_CERT_FILE;
import static io.kvorum.server.config.SecuritySettings.PEER_CLIENT_CERT_AUTH;
import static io.kvorum.server.config.SecuritySettings.PEER_CLIENT_CERT_FILE;
import static io.kvorum.server.config.SecuritySettings.PEER_CLIENT_KEY_FILE;
import static io.kvorum.server.config.SecuritySettings.PEER_CRL_FILE;
import static io.kvorum.server.config.SecuritySettings.PEER_KEY_FILE;
import static io.kvorum.server.config.SecuritySettings.PEER_SKIP_CLIENT_SAN_VERIFICATION;
import static io.kvorum.server.config.SecuritySettings.PEER_TRUSTED_CA_FILE;
import static io.kvorum.server.config.SecuritySettings.SELF_SIGNED_CERT_VALIDITY;
import static io.kvorum.server.config.SecuritySettings.TLS_MAX_VERSION;
import static io.kvorum.server.config.SecuritySettings.TLS_MIN_VERSION;
import static io.kvorum.server.config.SecuritySettings.TRUSTED_CA_FILE;

import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.MemberConfig.Listeners;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Combines the TLS settings for clients and for peers.
record TlsResolver(SettingValues settings) {
  private static final Logger log = LoggerFactory.getLogger(TlsResolver.class);

  MemberConfig.TlsSettings resolve(Listeners listeners, Path dataDir) {
    List<ListenUrl> clientUrls =
        Stream.concat(listeners.clientUrls().stream(), listeners.httpUrls().stream()).toList();
    TlsConfig.Protocols protocols = protocols();
    TlsConfig clients =
        withAutoTls(
            AUTO_TLS, dataDir.resolve("fixtures/client"), clientUrls, forClients(protocols));
    TlsConfig peers =
        withAutoTls(
            PEER_AUTO_TLS,
            dataDir.resolve("fixtures/peer"),
            listeners.peerUrls(),
            forPeers(protocols));
    checkEndpoint(clients, clientUrls, /* isPeer= */ false);
    check(
        clients.serverCertificate().isPresent() || !listeners.hasClientTls(),
        "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url");
    checkEndpoint(peers, listeners.peerUrls(), /* isPeer= */ true);
    checkEnforced(listeners);
    checkVerifiable(TlsFlags.CLIENTS, "", clients);
    checkVerifiable(TlsFlags.PEERS, "peer-", peers);
    return new MemberConfig.TlsSettings(clients, peers);
  }

  /// Rejects a protection that some connections need, but that none would have (decision 33).
  private void checkEnforced(Listeners listeners) {
    for (TlsFlags flags : TlsFlags.ALL) {
      if (!flags.isUsed(settings) && flags.hasTraffic(settings)) {
        refuse(flags, List.of(flags.clientCertAuth(), flags.trustedCas()));
        refuse(flags, flags.restrictions());
        if (flags.equals(TlsFlags.PEERS) || !listeners.hasClientTls()) { // no use for metrics
          refuse(flags, List.of(flags.certificate(), flags.autoTls()));
        }
      }
      // Unlike the others, this flag does nothing for the connections that the member dials.
      if (!flags.hasListener(settings) && flags.isReachable(settings)) {
        refuse(flags, List.of(flags.clientCertAuth()));
      }
    }
  }

  private void refuse(TlsFlags flags, List<Setting<?>> unenforced) {
    check(
        given(unenforced).isEmpty(),
        "%s would protect nothing, because no URL in --%s uses TLS; use https there, or remove"
            + " the TLS settings",
        given(unenforced),
        flags.listenUrls().getFirst().name());
  }

  /// Rejects a check of certificates that the TLS connections would not make.
  private void checkVerifiable(TlsFlags flags, String prefix, TlsConfig tls) {
    if (!flags.isUsed(settings)) {
      return;
    }
    String verification = given(List.of(flags.clientCertAuth(), flags.trustedCas()));
    String restrictions = given(flags.restrictions());
    check(
        verification.isEmpty() || tls.selfSigned().isEmpty(),
        "%s would protect nothing, because --%sauto-tls accepts any certificate; use"
            + " --%2$scert-file and --%2$skey-file instead",
        verification,
        prefix);
    check(
        restrictions.isEmpty() || tls.trust().requireClientCert(),
        "%s would protect nothing, because no certificate is required; set --%strusted-ca-file",
        restrictions,
        prefix);
  }

  /// Lists those of `flags` that differ from their defaults.
  private String given(List<Setting<?>> flags) {
    return flags.stream()
        .filter(flag -> !settings.hasDefault(flag))
        .map(flag -> "--" + flag.name())
        .collect(Collectors.joining(" and "));
  }

  private TlsConfig forClients(TlsConfig.Protocols protocols) {
    return new TlsConfig(
        new ConnectionResolver(settings).keyPair(CERT_FILE, KEY_FILE),
        new ConnectionResolver(settings).keyPair(CLIENT_CERT_FILE, CLIENT_KEY_FILE),
        Optional.empty(),
        new TlsConfig.Trust(
            settings.get(TRUSTED_CA_FILE),
            TlsFlags.CLIENTS.requiresCertificate(settings),
            settings.get(CLIENT_CRL_FILE),
            settings.get(CLIENT_CERT_ALLOWED_CN),
            settings.get(CLIENT_CERT_ALLOWED_HOSTNAME),
            /* verifyClientSan= */ false),
        protocols);
  }

  private TlsConfig forPeers(TlsConfig.Protocols protocols) {
    return new TlsConfig(
        new ConnectionResolver(settings).keyPair(PEER_CERT_FILE, PEER_KEY_FILE),
        new ConnectionResolver(settings).keyPair(PEER_CLIENT_CERT_FILE, PEER_CLIENT_KEY_FILE),
        Optional.empty(),
        new TlsConfig.Trust(
            settings.get(PEER_TRUSTED_CA_FILE),
            TlsFlags.PEERS.requiresCertificate(settings),
            settings.get(PEER_CRL_FILE),
            settings.get(PEER_CERT_ALLOWED_CN),
            settings.get(PEER_CERT_ALLOWED_HOSTNAME),
            !settings.get(PEER_SKIP_CLIENT_SAN_VERIFICATION)),
        protocols);
  }

  /// Fills in the certificates that `given` lacks: a generated one for `urls` if `autoTls` is set,
  /// and the server certificate for outbound connections.
  private TlsConfig withAutoTls(
      Setting<Boolean> autoTls, Path directory, List<ListenUrl> urls, TlsConfig given) {
    Optional<TlsConfig.KeyPair> server = given.serverCertificate();
    Optional<TlsConfig.SelfSigned> selfSigned = Optional.empty();
    if (settings.get(autoTls) && server.isPresent()) {
      log.warn("ignoring {} auto TLS since certs given", directory.getFileName());
    } else if (settings.get(autoTls)) {
      int years = settings.get(SELF_SIGNED_CERT_VALIDITY);
      check(years > 0, "selfSignedCertValidity is invalid,it should be greater than 0");
      List<String> hosts =
          urls.stream()
              .filter(url -> !url.scheme().isUnixSocket())
              .map(ListenUrl::host)
              .distinct()
              .toList();
      server =
          Optional.of(
              new TlsConfig.KeyPair(directory.resolve("cert.pem"), directory.resolve("key.pem")));
      selfSigned = Optional.of(new TlsConfig.SelfSigned(years, hosts));
    }
    Optional<TlsConfig.KeyPair> client =
        given.clientCertificate().isPresent() ? given.clientCertificate() : server;
    return new TlsConfig(server, client, selfSigned, given.trust(), given.protocols());
  }

  private TlsConfig.Protocols protocols() {
    String min = version(settings.get(TLS_MIN_VERSION), "TLSv1.2");
    String max = version(settings.get(TLS_MAX_VERSION), "TLSv1.3");
    check(min.compareTo(max) <= 0, "min version (TLS1.3) is greater than max version (TLS1.2)");
    List<String> suites = settings.get(CIPHER_SUITES);
    check(
        min.equals("TLSv1.2") || suites.isEmpty(),
        "cipher suites cannot be configured when only TLS1.3 is enabled");
    return new TlsConfig.Protocols(
        Stream.of(min, max).distinct().toList(), CipherSuites.filterSupported(suites));
  }

  /// Returns the JDK's name for a version.
  private static String version(String name, String defaultVersion) {
    check(
        name.matches("|TLS1\\.[23]"),
        "unexpected TLS version \"%s\" (must be one of: TLS1.2, TLS1.3)",
        name);
    return name.isEmpty() ? defaultVersion : name.replace("TLS", "TLSv");
  }

  /// Rejects TLS listeners without a certificate, and warns about plaintext listeners that ignore
  /// the TLS options.
  private void checkEndpoint(TlsConfig tls, List<ListenUrl> urls, boolean isPeer) {
    TlsConfig.Trust trust = tls.trust();
    check(
        trust.allowedCommonNames().isEmpty() || trust.allowedHostnames().isEmpty(),
        "AllowedCNs and AllowedHostnames are mutually exclusive (cns=%s, hostnames=%s)",
        trust.allowedCommonNames(),
        trust.allowedHostnames());
    String listenerKind = isPeer ? "peer" : "client";
    String flagPrefix = isPeer ? "--peer-" : "--";
    String scheme = isPeer ? "HTTP" : "http or unix";
    for (ListenUrl url : urls) {
      if (url.scheme().usesTls()) {
        check(
            tls.serverCertificate().isPresent(),
            "TLS key/cert (%1$scert-file, %1$skey-file) must be provided for %2$s url %3$s with"
                + " HTTPS scheme",
            flagPrefix,
            listenerKind,
            url);
        continue;
      }
      if (tls.serverCertificate().isPresent()) {
        log.atWarn()
            .addKeyValue(listenerKind + "-url", url)
            .log(
                "scheme is {} while key and cert files are present; ignoring key and cert files",
                scheme);
      }
      if (settings.get(isPeer ? PEER_CLIENT_CERT_AUTH : CLIENT_CERT_AUTH)) {
        log.atWarn()
            .addKeyValue(listenerKind + "-url", url)
            .log(
                "scheme is {} while {}client-cert-auth is enabled; ignoring client cert auth for"
                    + " this URL",
                scheme,
                flagPrefix);
      }
    }
  }
}
