package io.kvorum.client;

import io.kvorum.e2e.proxy.TcpProxy;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;

/// The keys of one [ContractTest] on a shared server. Its clients are closed after the test.
final class TestNamespace implements AutoCloseable {
  /// Long enough for a machine that stalls.
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final URI endpoint;
  private final String prefix = UUID.randomUUID() + "/";
  private final List<KvorumClient> clients = new CopyOnWriteArrayList<>();
  private final List<Closeable> servers = new CopyOnWriteArrayList<>();
  private final LongFunction<TestServer> starter;
  private final KvorumClient client;

  /// @param starter starts another server of the same kind, with a quota in bytes
  TestNamespace(URI endpoint, LongFunction<TestServer> starter) {
    this.starter = starter;
    this.endpoint = endpoint;
    this.client = connect(builder -> builder.namespace(prefix));
  }

  URI endpoint() {
    return endpoint;
  }

  String prefix() {
    return prefix;
  }

  /// Returns the test's default client, which is confined to this namespace.
  KvorumClient client() {
    return client;
  }

  /// Returns a new client that is not confined to this namespace.
  KvorumClient connect() {
    return connect(builder -> builder);
  }

  /// Like [#connect()], with additional settings.
  KvorumClient connect(UnaryOperator<ClientBuilder> settings) {
    return connect(endpoint, settings);
  }

  /// Returns a new client of another endpoint, which is confined to this namespace.
  KvorumClient connect(URI other) {
    return connect(other, builder -> builder.namespace(prefix));
  }

  KvorumClient connect(URI other, UnaryOperator<ClientBuilder> settings) {
    KvorumClient connected =
        settings.apply(KvorumClient.builder(List.of(other)).timeout(TIMEOUT)).build();
    clients.add(connected);
    return connected;
  }

  /// Starts an empty server of the same kind, for this test only.
  ///
  /// @param quotaBytes 0 for the default
  URI startServer(long quotaBytes) {
    TestServer server = starter.apply(quotaBytes);
    servers.add(server);
    return server.endpoint();
  }

  /// Starts a proxy to `target`, for this test only.
  TcpProxy startProxy(URI target) throws IOException {
    TcpProxy proxy = TcpProxy.start(new InetSocketAddress(target.getHost(), target.getPort()));
    servers.add(proxy);
    return proxy;
  }

  @Override
  public void close() throws IOException {
    clients.forEach(KvorumClient::close);
    for (Closeable server : servers) {
      server.close();
    }
  }
}
