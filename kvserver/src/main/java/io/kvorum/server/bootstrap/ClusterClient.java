package io.kvorum.server.bootstrap;

import io.kvorum.client.Client;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.Discovery.KnownUser;

/// Creates clients for connecting to a running cluster.
final class ClusterClient {
  private ClusterClient() {}

  /// Returns a new client for the cluster.
  ///
  /// @throws DiscoveryFailure if the configured certificates are unusable
  static Client of(Discovery.AskedCluster cluster) throws DiscoveryFailure {
    Client.Builder client =
        Client.builder(cluster.endpoints().toArray(String[]::new))
            .callTimeout(cluster.requestTimeout());
    cluster.authorities().ifPresent(client::trustedAuthorities);
    cluster.presented().ifPresent(own -> client.certificate(own.certificate(), own.key()));
    if (cluster.trustsAnyServer()) {
      client.trustAnyServer();
    }
    cluster.user().ifPresent(user -> identify(client, user));
    try {
      return client.build();
    } catch (IllegalArgumentException e) {
      throw new DiscoveryFailure(String.valueOf(e.getMessage()), e);
    }
  }

  /// Sets the credentials. As with `kvorum ctl`, the URL scheme determines whether they are sent
  /// encrypted.
  private static void identify(Client.Builder client, KnownUser user) {
    client.sendSecretsUnencrypted();
    switch (user) {
      case KnownUser.WithPassword(var name, var password) -> client.credentials(name, password);
      case KnownUser.WithToken(var token) -> client.token(token);
    }
  }
}
