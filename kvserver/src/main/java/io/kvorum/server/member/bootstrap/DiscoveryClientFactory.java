package io.kvorum.server.member.bootstrap;

import io.kvorum.client.core.RpcClient;
import io.kvorum.common.Threads;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.Discovery.UserCredentials;
import java.util.function.Consumer;

/// Creates clients for connecting to a running cluster.
public final class DiscoveryClientFactory {
  private DiscoveryClientFactory() {}

  /// Returns a new client for the cluster.
  ///
  /// @throws DiscoveryException if the configured certificates are unusable
  public static RpcClient create(
      Discovery.ClientConfig cluster, Consumer<RpcClient.Builder> settings)
      throws DiscoveryException {
    RpcClient.Builder client =
        RpcClient.builder(cluster.endpoints().toArray(String[]::new))
            .callTimeout(cluster.requestTimeout())
            .threadFactory(Threads.poolFactory("discovery"));
    cluster.caFile().ifPresent(client::trustedCertificates);
    cluster
        .clientCertificate()
        .ifPresent(keyPair -> client.certificate(keyPair.certificate(), keyPair.key()));
    if (cluster.insecureSkipVerify()) {
      client.insecureSkipVerify();
    }
    cluster.credentials().ifPresent(user -> setCredentials(client, user));
    settings.accept(client);
    try {
      return client.build();
    } catch (IllegalArgumentException e) {
      throw new DiscoveryException(String.valueOf(e.getMessage()), e);
    }
  }

  /// Sets the credentials. As with `kvorum ctl`, the URL scheme determines whether they are sent
  /// encrypted.
  private static void setCredentials(RpcClient.Builder client, UserCredentials user) {
    client.allowPlaintextCredentials();
    switch (user) {
      case UserCredentials.WithPassword(var name, var password) ->
          client.credentials(name, password);
      case UserCredentials.WithToken(var token) -> client.token(token);
    }
  }
}
