package io.kvorum.cli.config;

import io.kvorum.client.core.Endpoint;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.ConnectionOptions;
import io.kvorum.server.KvorumServerBuilder;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Translates the flags that tell a new member how to find its cluster: `--initial-cluster`,
/// `--discovery-*`, and `--join*`.
final class DiscoveryConfigParser {
  private DiscoveryConfigParser() {}

  static void apply(FlagValues flagValues, KvorumServerBuilder builder)
      throws InvalidFlagException {
    String members = flagValues.getString("initial-cluster");
    String domain = flagValues.getString("discovery-srv");
    String token = flagValues.getString("discovery-token");
    List<String> discoveryEndpoints = flagValues.getList("discovery-endpoints");
    List<String> joinEndpoints = flagValues.getList("join");
    if (flagValues.getString("discovery-fallback").equals("proxy")) {
      throw InvalidFlagException.invalid("v2 proxy is not supported: --discovery-fallback=proxy");
    }
    if (Stream.of(members, domain, String.join(",", discoveryEndpoints))
            .filter(s -> !s.isEmpty())
            .count()
        > 1) {
      throw InvalidFlagException.invalid(
          "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\","
              + " \"discovery-endpoints\" or \"discovery-srv\"");
    }
    if (token.isEmpty() != discoveryEndpoints.isEmpty()) {
      throw InvalidFlagException.invalid(
          "both --discovery-token and --discovery-endpoints must be set");
    }
    if (flagValues.getBoolean("auto-replace")) {
      builder.autoReplaceConnection(joinConnection(flagValues, joinEndpoints));
    }
    if (!joinEndpoints.isEmpty()) {
      if (flagValues.isSet("initial-cluster")
          || !domain.isEmpty()
          || !discoveryEndpoints.isEmpty()) {
        throw InvalidFlagException.invalid(
            "--join cannot be combined with --initial-cluster or --discovery-*");
      }
      builder.join(joinConnection(flagValues, joinEndpoints));
    } else if (!domain.isEmpty()) {
      builder.discoverySrv(domain, flagValues.getString("discovery-srv-name"));
    } else if (!discoveryEndpoints.isEmpty()) {
      builder.discoveryService(token, discoveryConnection(flagValues, discoveryEndpoints));
    } else if (!members.isEmpty()) {
      builder.initialCluster(parseMembers(members));
    }
  }

  private static Map<String, List<URI>> parseMembers(String list) throws InvalidFlagException {
    Map<String, List<URI>> members = new TreeMap<>();
    try {
      InitialCluster.parse(list)
          .forEach((name, urls) -> members.put(name, FlagValues.toUris(urls)));
    } catch (ListenUrl.InvalidUrlException e) {
      throw InvalidFlagException.invalid("error setting up initial cluster: " + e.getMessage());
    }
    return members;
  }

  private static ConnectionOptions joinConnection(FlagValues flagValues, List<String> endpoints)
      throws InvalidFlagException {
    ConnectionOptions connection = ConnectionOptions.to(endpoints.toArray(String[]::new));
    String token = flagValues.getString("join-auth-jwt-token");
    if (token.isEmpty()) {
      return withUser(connection, flagValues, "join");
    }
    if (!flagValues.getString("join-user").isEmpty()) {
      throw InvalidFlagException.invalid(
          "--join-user and --join-auth-jwt-token cannot both be set");
    }
    return connection.withToken(token);
  }

  private static ConnectionOptions discoveryConnection(
      FlagValues flagValues, List<String> endpoints) throws InvalidFlagException {
    boolean preferTls = !flagValues.getBoolean("discovery-insecure-transport");
    ConnectionOptions connection =
        ConnectionOptions.to(
                endpoints.stream()
                    .map(
                        url ->
                            preferTls && Endpoint.isValid(url) ? Endpoint.withTlsScheme(url) : url)
                    .toArray(String[]::new))
            .withRequestTimeout(flagValues.getDuration("discovery-request-timeout"))
            .withInsecureSkipVerify(flagValues.getBoolean("discovery-insecure-skip-tls-verify"));
    connection =
        flagValues.getPath("discovery-cacert").map(connection::withTrustedCa).orElse(connection);
    Optional<FlagValues.KeyPair> keyPair = flagValues.getKeyPair("discovery-cert", "discovery-key");
    if (keyPair.isPresent()) {
      connection = connection.withCertificate(keyPair.get().certificate(), keyPair.get().key());
    }
    return withUser(connection, flagValues, "discovery");
  }

  /// Applies `--PREFIX-user` and `--PREFIX-password`. As in etcdctl, the former may be
  /// `name:password`.
  private static ConnectionOptions withUser(
      ConnectionOptions connection, FlagValues flagValues, String prefix)
      throws InvalidFlagException {
    String user = flagValues.getString(prefix + "-user");
    String password = flagValues.getString(prefix + "-password");
    if (user.isEmpty() && password.isEmpty()) {
      return connection;
    }
    String[] parts = password.isEmpty() ? user.split(":", 2) : new String[] {user, password};
    if (parts.length < 2 || parts[0].isEmpty()) {
      throw InvalidFlagException.invalid(
          "--%1$s-user and --%1$s-password must both be set".formatted(prefix));
    }
    return connection.withUser(parts[0], parts[1]);
  }
}
