package io.kvorum.server.transport.peer;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerAddress;
import io.kvorum.raft.peer.PeerAddress.Security;
import io.kvorum.raft.peer.PeerIdentity;
import io.kvorum.raft.peer.PeerLimits;
import io.kvorum.raft.peer.PeerListener;
import io.kvorum.raft.peer.PeerPort;
import io.kvorum.raft.peer.PeerTransport;
import io.kvorum.raft.peer.StartupPeerServer;
import io.kvorum.raft.peer.TcpChannels;
import io.kvorum.replica.data.AdoptionRecord;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.proto.peer.ServerStatus;
import io.kvorum.server.config.GeneralSettings;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.transport.tls.PeerTls;
import io.kvorum.server.transport.tls.Tls;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A server's peer port and its TLS. They are opened once, and serve a waiting, running or
/// repairing member in turn.
///
/// The port is bound when it is first needed. By then the data directory is locked. If binding
/// could take the port from another process, the server has also checked that none responds at its
/// peer URLs. Not thread-safe.
public final class PeerEndpoint implements AutoCloseable {
  private final MemberConfig config;
  private final PeerTransport.ChannelHook hook;
  private final PeerTls tls;
  private final Supplier<ServerState> state;
  private volatile @Nullable PeerPort port;

  /// @param tlsObserver called once, when the certificates have been loaded
  /// @throws IOException if the certificates are invalid
  public PeerEndpoint(
      MemberConfig config,
      PeerTransport.ChannelHook hook,
      Consumer<Tls> tlsObserver,
      Supplier<ServerState> state)
      throws IOException {
    this.config = config;
    this.hook = hook;
    this.state = state;
    this.tls = PeerTls.start(config.tls().peers(), tlsObserver);
  }

  /// Starts a transport, which neither accepts nor dials yet.
  public PeerTransport startTransport(
      PeerIdentity self, PeerListener listener, LongSupplier nanoClock) {
    return PeerTransport.start(
        self,
        PeerLimits.defaults(RequestSizes.maxPeerMessageBytes(Runtime.getRuntime().maxMemory())),
        tls,
        hook,
        listener,
        new Random(nanoClock.getAsLong())); // reconnect jitter
  }

  /// Serves only `httpEndpoints` and the [StatusEndpoint] until the result is closed.
  public StartupPeerServer serveOnly(Function<String, Optional<String>> httpEndpoints)
      throws IOException {
    return new StartupPeerServer(port(), tls, withStatus(httpEndpoints, Map.of()));
  }

  /// Tells the peers what this member is doing while it opens its data and replays its log, until
  /// the result is closed. Peers that are still switching from etcd get its adoption record,
  /// because they would otherwise take it for etcd.
  ///
  /// Returns empty unless the port is certain to be free: the server has yet to check whether its
  /// data directory is a copy of a running member's.
  ///
  /// @param httpEndpoints further endpoints to serve
  public Optional<StartupPeerServer> tryServeStatus(
      Function<String, Optional<String>> httpEndpoints) {
    boolean couldTakeOver =
        config.get(GeneralSettings.SOCKET_REUSE_PORT)
            || config.listeners().peerUrls().stream().anyMatch(url -> url.scheme().isUnixSocket());
    if (couldTakeOver) {
      return Optional.empty();
    }
    try {
      Optional<String> adoption = AdoptionRecord.stored(config.identity().dataDirectory());
      return Optional.of(
          serveOnly(
              path -> path.equals(AdoptionRecord.PATH) ? adoption : httpEndpoints.apply(path)));
    } catch (IOException e) {
      return Optional.empty(); // it recurs, and is reported, when the member connects to its peers
    }
  }

  /// Adds the [StatusEndpoint] to `httpEndpoints`. The result is thread-safe if the arguments are.
  ///
  /// @param rejections a live view of the reasons for which peers reject this member
  public Function<String, Optional<String>> withStatus(
      Function<String, Optional<String>> httpEndpoints, Map<MemberId, String> rejections) {
    return path -> {
      if (!path.equals(StatusEndpoint.PATH)) {
        return httpEndpoints.apply(path);
      }
      ServerState current = state.get();
      return Optional.of(
          StatusEndpoint.encode(
              ServerStatus.newBuilder()
                  .setState(current.name())
                  .setDescription(current.diagnosis())
                  .addAllRejections(StatusEndpoint.toProto(rejections))
                  .build()));
    };
  }

  /// Returns the port, binding it on the first call.
  public PeerPort port() throws IOException {
    PeerPort bound = port;
    if (bound == null) {
      bound =
          config.get(GeneralSettings.SOCKET_REUSE_PORT)
              ? PeerPort.bindShared(prepareAddresses())
              : PeerPort.bind(prepareAddresses());
      port = bound;
    }
    return bound;
  }

  /// Returns the addresses of the peer port, ready to be bound.
  private List<PeerAddress> prepareAddresses() throws IOException {
    List<PeerAddress> addresses = new ArrayList<>();
    for (ListenUrl url : config.listeners().peerUrls()) {
      if (url.scheme().isUnixSocket()) {
        Files.deleteIfExists(Path.of(url.host())); // stale socket file from a killed process
      }
      addresses.add(
          new PeerAddress(
              url.scheme().isUnixSocket()
                  ? UnixDomainSocketAddress.of(url.host())
                  : TcpChannels.listenAddress(url.host(), url.port()),
              url.scheme().usesTls() ? Security.TLS : Security.PLAINTEXT));
    }
    return addresses;
  }

  /// Makes the port refuse connections, which tells the peers that the server is down.
  public void stopListening() {
    PeerPort bound = port;
    if (bound != null) {
      bound.close();
    }
  }

  @Override
  public void close() {
    try (tls) {
      stopListening();
    }
  }
}
