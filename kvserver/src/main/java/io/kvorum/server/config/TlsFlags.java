package io.kvorum.server.config;

import static io.kvorum.server.config.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;

import io.kvorum.replica.membership.ListenUrl;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The flags that protect the connections of either clients or peers, and the URLs on which they
/// act (decision 33).
///
/// @param users `clients` or `peers`
/// @param listenUrls the listeners that serve data, which excludes those for metrics
/// @param restrictions the flags that reject some trusted certificates
public record TlsFlags(
    String users,
    List<Setting<List<ListenUrl>>> listenUrls,
    Setting<Optional<Path>> certificate,
    Setting<Optional<Path>> key,
    Setting<Boolean> autoTls,
    Setting<Boolean> clientCertAuth,
    Setting<Optional<Path>> trustedCas,
    List<Setting<?>> restrictions) {
  public static final TlsFlags CLIENTS =
      new TlsFlags(
          "clients",
          List.of(GeneralSettings.LISTEN_CLIENT_URLS, GeneralSettings.LISTEN_CLIENT_HTTP_URLS),
          SecuritySettings.CERT_FILE,
          SecuritySettings.KEY_FILE,
          SecuritySettings.AUTO_TLS,
          SecuritySettings.CLIENT_CERT_AUTH,
          SecuritySettings.TRUSTED_CA_FILE,
          List.of(
              SecuritySettings.CLIENT_CRL_FILE,
              KvorumSettings.CLIENT_CERT_ALLOWED_CN,
              SecuritySettings.CLIENT_CERT_ALLOWED_HOSTNAME));
  public static final TlsFlags PEERS =
      new TlsFlags(
          "peers",
          List.of(GeneralSettings.LISTEN_PEER_URLS),
          SecuritySettings.PEER_CERT_FILE,
          SecuritySettings.PEER_KEY_FILE,
          SecuritySettings.PEER_AUTO_TLS,
          SecuritySettings.PEER_CLIENT_CERT_AUTH,
          SecuritySettings.PEER_TRUSTED_CA_FILE,
          List.of(
              SecuritySettings.PEER_CRL_FILE,
              SecuritySettings.PEER_CERT_ALLOWED_CN,
              SecuritySettings.PEER_CERT_ALLOWED_HOSTNAME));
  public static final List<TlsFlags> ALL = List.of(CLIENTS, PEERS);

  /// Returns whether a listener uses TLS.
  public boolean hasListener(SettingValues settings) {
    return listeners(settings).anyMatch(url -> url.scheme().usesTls());
  }

  /// Returns whether any connection uses these flags. A member that advertises an `https` peer URL
  /// dials such URLs too, even if a proxy ends TLS in front of its own listener.
  public boolean isUsed(SettingValues settings) {
    return urls(settings).anyMatch(url -> url.scheme().usesTls());
  }

  /// Returns whether there are connections to protect. Clients can be on this machine, but a member
  /// whose peer URLs are all local has no peer anywhere else.
  public boolean hasTraffic(SettingValues settings) {
    return equals(CLIENTS) || !urls(settings).allMatch(ListenUrl::isLocal);
  }

  /// Returns whether a TLS listener demands a certificate. As in etcd, a CA file is enough.
  public boolean requiresCertificate(SettingValues settings) {
    return settings.get(clientCertAuth) || settings.get(trustedCas).isPresent();
  }

  /// Returns whether another machine can connect to a listener, without a proxy on this one.
  boolean isReachable(SettingValues settings) {
    return !listeners(settings).allMatch(ListenUrl::isLocal);
  }

  private Stream<ListenUrl> listeners(SettingValues settings) {
    return listenUrls.stream().flatMap(setting -> settings.get(setting).stream());
  }

  private Stream<ListenUrl> urls(SettingValues settings) {
    return equals(CLIENTS)
        ? listeners(settings)
        : Stream.concat(listeners(settings), settings.get(INITIAL_ADVERTISE_PEER_URLS).stream());
  }
}
