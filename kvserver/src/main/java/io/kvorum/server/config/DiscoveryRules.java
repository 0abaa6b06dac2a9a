package io.kvorum.server.config;

import io.kvorum.client.Endpoint;
import io.kvorum.server.config.MemberConfig.Discovery.KnownUser;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Reads how a new member finds its cluster if `--initial-cluster` does not list the members:
/// `--discovery-...` and `--join`.
final class DiscoveryRules {
  /// The time limit of a request with `--join`. A member needs up to 7 s to report that a change of
  /// the membership failed.
  private static final Duration JOIN_REQUEST = Duration.ofSeconds(10);

  private DiscoveryRules() {}

  /// @param clients the settings for connections of clients; `--join` uses them, because the new
  ///   member is a client of its cluster at first
  static MemberConfig.Discovery read(Settings settings, TlsConfig clients) throws Refusal {
    String domain = settings.text("discovery-srv");
    String token = settings.text("discovery-token");
    List<String> endpoints = settings.list("discovery-endpoints");
    List<String> running = settings.list("join");
    if (settings.text("discovery-fallback").equals("proxy")) {
      throw Refusal.invalid("v2 proxy is not supported: --discovery-fallback=proxy");
    }
    refuseSeveralWays(settings.text("initial-cluster"), domain, String.join(",", endpoints));
    if (token.isEmpty() != endpoints.isEmpty()) {
      throw Refusal.invalid("both --discovery-token and --discovery-endpoints must be set");
    }
    if (!running.isEmpty()) {
      if (settings.isGiven("initial-cluster") || !domain.isEmpty() || !endpoints.isEmpty()) {
        throw Refusal.invalid(
            "--join finds the cluster by itself: leave out --initial-cluster and --discovery-...");
      }
      checkEndpoints("join", running);
      // A certificate that the member makes itself does not exist yet, and nobody could check it.
      boolean isSelfSigned = clients.selfSigned().isPresent();
      return new MemberConfig.Discovery.Join(
          new MemberConfig.Discovery.AskedCluster(
              running,
              JOIN_REQUEST,
              clients.trust().authorities(),
              isSelfSigned ? Optional.empty() : clients.presentedWhenDialling(),
              isSelfSigned,
              joiningUser(settings)));
    }
    if (!domain.isEmpty()) {
      return new MemberConfig.Discovery.Dns(
          label(settings, "discovery-srv"), label(settings, "discovery-srv-name"));
    }
    return endpoints.isEmpty()
        ? new MemberConfig.Discovery.None()
        : registry(settings, token, endpoints);
  }

  private static Optional<KnownUser> joiningUser(Settings settings) throws Refusal {
    String token = settings.text("join-auth-jwt-token");
    if (token.isEmpty()) {
      return user(settings, "join");
    }
    if (!settings.text("join-user").isEmpty()) {
      throw Refusal.invalid("--join-user and --join-auth-jwt-token cannot both be set");
    }
    return Optional.of(new KnownUser.WithToken(token));
  }

  /// Reads `--…-user` and `--…-password`. As in etcdctl, the first may contain the password.
  private static Optional<KnownUser> user(Settings settings, String prefix) throws Refusal {
    String user = settings.text(prefix + "-user");
    String password = settings.text(prefix + "-password");
    if (user.isEmpty() && password.isEmpty()) {
      return Optional.empty();
    }
    String[] parts = password.isEmpty() ? user.split(":", 2) : new String[] {user, password};
    if (parts.length < 2 || parts[0].isEmpty()) {
      throw Refusal.invalid("--%1$s-user and --%1$s-password must both be set".formatted(prefix));
    }
    return Optional.of(new KnownUser.WithPassword(parts[0], parts[1]));
  }

  private static void refuseSeveralWays(String... ways) throws Refusal {
    if (Stream.of(ways).filter(way -> !way.isEmpty()).count() > 1) {
      throw Refusal.invalid(
          "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\","
              + " \"discovery-endpoints\" or \"discovery-srv\"");
    }
  }

  /// Returns a part of a domain name. Other characters are refused, so that they cannot change the
  /// DNS query.
  private static String label(Settings settings, String flag) throws Refusal {
    String text = settings.text(flag);
    if (!text.matches("[0-9A-Za-z._-]{0,200}")) {
      throw Refusal.invalid("--" + flag + " is no domain name: " + text);
    }
    return text;
  }

  private static MemberConfig.Discovery registry(
      Settings settings, String token, List<String> endpoints) throws Refusal {
    checkEndpoints("discovery-endpoints", endpoints);
    Duration timeout = settings.duration("discovery-request-timeout");
    if (!timeout.isPositive()) {
      throw Refusal.invalid(
          "--discovery-request-timeout must be >0 (set to %s)"
              .formatted(GoDuration.format(timeout)));
    }
    boolean isEncrypted = !settings.isOn("discovery-insecure-transport");
    return new MemberConfig.Discovery.Registry(
        token,
        new MemberConfig.Discovery.AskedCluster(
            endpoints.stream().map(url -> isEncrypted ? Endpoint.preferringTls(url) : url).toList(),
            timeout,
            settings.file("discovery-cacert"),
            settings.keyPair("discovery-cert", "discovery-key"),
            settings.isOn("discovery-insecure-skip-tls-verify"),
            user(settings, "discovery")));
  }

  private static void checkEndpoints(String flag, List<String> endpoints) throws Refusal {
    for (String endpoint : endpoints) {
      if (!Endpoint.isValid(endpoint)) {
        throw Refusal.invalid("--" + flag + ": not host:port: " + endpoint);
      }
    }
  }
}
