package io.kvorum.server;

import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.MemberConfig;
import java.net.URI;
import java.time.Duration;
import java.util.List;

/// A running Kvorum member, embedded in the current JVM.
///
/// ```java
/// try (KvorumServer server = KvorumServer.builder().dataDir(directory).ephemeralPorts().start();
///     KvorumClient client = KvorumClient.connect(server.endpoint().toString())) {
///   client.put("greeting", "hello");
/// }
/// ```
///
/// The server runs on daemon threads, so it does not keep the JVM alive. It never exits the
/// process, installs shutdown hooks, or changes system properties. It logs through SLF4J. Several
/// servers can run in one JVM, as members of the same cluster or of different ones.
///
/// Instances are thread-safe.
public final class KvorumServer implements AutoCloseable {
  private final MemberConfig config;
  private final Supervisor supervisor;

  KvorumServer(MemberConfig config, Supervisor supervisor) {
    this.config = config;
    this.supervisor = supervisor;
  }

  /// Returns a builder with the same defaults as `kvorum server`: a single-member cluster that
  /// serves clients on `http://localhost:2379` and stores its data in `default.etcd`.
  public static KvorumServerBuilder builder() {
    return new KvorumServerBuilder();
  }

  /// Returns the client listen URLs, in [configuration][KvorumServerBuilder#listenClientUrls]
  /// order. Port 0 is replaced by the bound port.
  public List<URI> endpoints() {
    return uris(config.listeners().clientUrls());
  }

  /// Returns the first of the [#endpoints()].
  public URI endpoint() {
    return endpoints().getFirst();
  }

  /// Returns the peer listen URLs, in [configuration][KvorumServerBuilder#listenPeerUrls] order.
  /// Port 0 is replaced by the bound port.
  public List<URI> peerEndpoints() {
    return uris(config.listeners().peerUrls());
  }

  /// Returns the server-side request timeout: 5 seconds plus twice the election timeout. This is
  /// also how long [#close] waits for in-flight requests.
  public Duration requestTimeout() {
    return config.consensus().requestTimeout();
  }

  /// Returns direct access to the member. Intended for `kvorum-embedded`.
  public ServerAdmin admin() {
    return new ServerAdmin(supervisor);
  }

  /// Shuts the server down gracefully. It transfers leadership if it is the leader, stops accepting
  /// connections, and drains in-flight requests. The member remains in its cluster, and a new
  /// server can resume from the same data directory.
  ///
  /// Blocks until all threads have stopped and all files are closed. Subsequent calls return
  /// immediately. Must not be called from the [failure][KvorumServerBuilder#onFailure] or
  /// [removal][KvorumServerBuilder#onRemoval] listener, because it joins the thread that they run
  /// on.
  ///
  /// @throws IllegalStateException if a resource could not be released; all others are still
  ///   released
  @Override
  public void close() {
    supervisor.stop(Member::close);
  }

  private static List<URI> uris(List<ListenUrl> urls) {
    return urls.stream().map(url -> URI.create(url.value())).toList();
  }
}
