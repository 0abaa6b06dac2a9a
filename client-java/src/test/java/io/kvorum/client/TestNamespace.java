package io.kvorum.client;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;

/// The keys of one [ContractTest] on a shared server. Its clients are closed after the test.
final class TestNamespace implements AutoCloseable {
  /// Long enough for a machine that stalls.
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final URI endpoint;
  private final String prefix = UUID.randomUUID() + "/";
  private final List<KvorumClient> clients = new CopyOnWriteArrayList<>();
  private final KvorumClient client;

  TestNamespace(URI endpoint) {
    this.endpoint = endpoint;
    this.client = connect().namespace(prefix);
  }

  URI endpoint() {
    return endpoint;
  }

  String prefix() {
    return prefix;
  }

  /// Returns the test's default client, as a view of this namespace.
  KvorumClient client() {
    return client;
  }

  /// Returns a new client that is not confined to this namespace, so that the test can close it.
  KvorumClient connect() {
    return connect(builder -> builder);
  }

  /// Like [#connect()], with additional settings.
  KvorumClient connect(UnaryOperator<ClientBuilder> settings) {
    KvorumClient connected =
        settings.apply(KvorumClient.builder(List.of(endpoint)).timeout(TIMEOUT)).build();
    clients.add(connected);
    return connected;
  }

  @Override
  public void close() {
    clients.forEach(KvorumClient::close);
  }
}
