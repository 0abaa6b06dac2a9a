package io.kvorum.server.bootstrap;

import io.kvorum.client.Client;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.Discovery.KnownUser;

/// Connects to a running cluster as a client.
final class ClusterClient {
  private ClusterClient() {}

  /// Returns a client of the cluster.
  ///
  /// @throws DiscoveryFailure if the certificates in the settings cannot be used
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

  /// Makes the calls as a user. As with `kvorum ctl`, the URLs say whether secrets are encrypted.
  private static void identify(Client.Builder client, KnownUser user) {
    client.sendSecretsUnencrypted();
    switch (user) {
      case KnownUser.WithPassword(var name, var password) -> client.credentials(name, password);
      case KnownUser.WithToken(var token) -> client.token(token);
    }
  }
}
