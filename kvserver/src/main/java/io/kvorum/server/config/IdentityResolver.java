package io.kvorum.server.config;

import static io.kvorum.server.config.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_CACERT;
import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_CERT;
import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_ENDPOINTS;
import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_FALLBACK;
import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_INSECURE_SKIP_TLS_VERIFY;
import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_INSECURE_TRANSPORT;
import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_KEY;
import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_PASSWORD;
import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_REQUEST_TIMEOUT;
import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_SRV;
import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_SRV_NAME;
import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_TOKEN;
import static io.kvorum.server.config.ClusteringSettings.DISCOVERY_USER;
import static io.kvorum.server.config.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.kvorum.server.config.ClusteringSettings.INITIAL_CLUSTER;
import static io.kvorum.server.config.ClusteringSettings.INITIAL_CLUSTER_STATE;
import static io.kvorum.server.config.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.kvorum.server.config.ConfigException.check;
import static io.kvorum.server.config.GeneralSettings.NAME;
import static io.kvorum.server.config.GeneralSettings.WAL_DIR;
import static io.kvorum.server.config.KvorumSettings.AUTO_REPLACE;
import static io.kvorum.server.config.KvorumSettings.JOIN;
import static io.kvorum.server.config.KvorumSettings.JOIN_AUTH_JWT_TOKEN;
import static io.kvorum.server.config.KvorumSettings.JOIN_PASSWORD;
import static io.kvorum.server.config.KvorumSettings.JOIN_USER;

import io.kvorum.client.core.Endpoint;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.Discovery.ClientConfig;
import io.kvorum.server.config.MemberConfig.Discovery.UserCredentials;
import io.kvorum.server.config.MemberConfig.Identity;
import io.kvorum.server.config.MemberConfig.Listeners;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Combines the settings that tell a new member who it is and how to find its cluster:
/// `--initial-*`, `--discovery-*`, and `--join*`.
record IdentityResolver(SettingValues settings) {
  /// Exceeds the 7 seconds that a member needs to report a failed membership change.
  private static final Duration JOIN_REQUEST_TIMEOUT = Duration.ofSeconds(10);

  Identity resolve(Path dataDir, Listeners listeners, TlsConfig clientTls) {
    List<ListenUrl> peerUrls = advertised(INITIAL_ADVERTISE_PEER_URLS, listeners.peerUrls());
    Discovery discovery = discovery(clientTls);
    return new Identity(
        settings.get(NAME),
        dataDir,
        settings.get(WAL_DIR).orElse(dataDir.resolve("member").resolve("wal")),
        new MemberConfig.AdvertisedUrls(
            peerUrls, advertised(ADVERTISE_CLIENT_URLS, listeners.clientUrls())),
        initialCluster(discovery, peerUrls),
        discovery,
        settings.get(AUTO_REPLACE) ? Optional.of(joinConnection(clientTls)) : Optional.empty());
  }

  /// An embedded member advertises its listen URLs by default. The program always sets both.
  private List<ListenUrl> advertised(Setting<List<ListenUrl>> setting, List<ListenUrl> bound) {
    return (settings.isSet(setting) ? settings.get(setting) : bound).stream().sorted().toList();
  }

  private Discovery discovery(TlsConfig clientTls) {
    String domain = settings.get(DISCOVERY_SRV);
    String token = settings.get(DISCOVERY_TOKEN);
    boolean usesService = !settings.get(DISCOVERY_ENDPOINTS).isEmpty();
    check(
        !settings.get(DISCOVERY_FALLBACK).equals("proxy"),
        "v2 proxy is not supported: --discovery-fallback=proxy");
    check(
        Stream.of(!settings.get(INITIAL_CLUSTER).isEmpty(), !domain.isEmpty(), usesService)
                .filter(isSet -> isSet)
                .count()
            <= 1,
        "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\","
            + " \"discovery-endpoints\" or \"discovery-srv\"");
    check(
        token.isEmpty() != usesService,
        "both --discovery-token and --discovery-endpoints must be set");
    if (!settings.get(JOIN).isEmpty()) {
      check(
          !settings.isSet(INITIAL_CLUSTER) && domain.isEmpty() && !usesService,
          "--join cannot be combined with --initial-cluster or --discovery-*");
      return new Discovery.Join(joinConnection(clientTls));
    }
    if (!domain.isEmpty()) {
      return new Discovery.Dns(domainName(DISCOVERY_SRV), domainName(DISCOVERY_SRV_NAME));
    }
    return usesService
        ? new Discovery.Registry(token, discoveryConnection())
        : new Discovery.None();
  }

  private String domainName(Setting<String> setting) {
    String name = settings.get(setting);
    check(
        name.matches("[0-9A-Za-z._-]{0,200}"),
        "--%s is not a valid domain name: %s",
        setting.name(),
        name);
    return name;
  }

  /// Returns the members that are known before discovery has run.
  private InitialCluster initialCluster(Discovery discovery, List<ListenUrl> peerUrls) {
    NavigableMap<String, List<ListenUrl>> members = new TreeMap<>();
    try {
      if (!settings.get(INITIAL_CLUSTER).isEmpty()) {
        InitialCluster.parse(settings.get(INITIAL_CLUSTER))
            .forEach((name, urls) -> members.put(name, urls.stream().distinct().sorted().toList()));
      }
    } catch (ListenUrl.InvalidUrlException e) {
      throw new ConfigException("error setting up initial cluster: " + e.getMessage());
    }
    if (members.isEmpty()
        && (discovery instanceof Discovery.None || discovery instanceof Discovery.Registry)) {
      members.put(settings.get(NAME), peerUrls);
    }
    return new InitialCluster(
        members,
        settings.get(INITIAL_CLUSTER_STATE).equals("existing")
            ? InitialCluster.State.EXISTING
            : InitialCluster.State.NEW,
        discovery instanceof Discovery.Registry registry
            ? registry.token()
            : settings.get(INITIAL_CLUSTER_TOKEN));
  }

  /// Uses the member's client TLS settings. A self-signed certificate does not exist yet, and the
  /// cluster could not verify it anyway.
  private ClientConfig joinConnection(TlsConfig tls) {
    String token = settings.get(JOIN_AUTH_JWT_TOKEN);
    check(
        token.isEmpty() || settings.get(JOIN_USER).isEmpty(),
        "--join-user and --join-auth-jwt-token cannot both be set");
    boolean isSelfSigned = tls.selfSigned().isPresent();
    return new ClientConfig(
        connections().endpoints(JOIN),
        JOIN_REQUEST_TIMEOUT,
        tls.trust().caFile(),
        isSelfSigned ? Optional.empty() : tls.clientCertificate(),
        isSelfSigned,
        token.isEmpty()
            ? connections().user(JOIN_USER, JOIN_PASSWORD)
            : Optional.of(new UserCredentials.WithToken(token)));
  }

  private ClientConfig discoveryConnection() {
    Duration timeout = settings.get(DISCOVERY_REQUEST_TIMEOUT);
    check(
        timeout.isPositive(),
        "--discovery-request-timeout must be >0 (set to %s)",
        GoDuration.format(timeout));
    boolean prefersTls = !settings.get(DISCOVERY_INSECURE_TRANSPORT);
    return new ClientConfig(
        connections().endpoints(DISCOVERY_ENDPOINTS).stream()
            .map(url -> prefersTls ? Endpoint.withTlsScheme(url) : url)
            .toList(),
        timeout,
        settings.get(DISCOVERY_CACERT),
        connections().keyPair(DISCOVERY_CERT, DISCOVERY_KEY),
        settings.get(DISCOVERY_INSECURE_SKIP_TLS_VERIFY),
        connections().user(DISCOVERY_USER, DISCOVERY_PASSWORD));
  }

  private ConnectionResolver connections() {
    return new ConnectionResolver(settings);
  }
}
