package io.kvorum.raft.peer;

import com.google.protobuf.ByteString;
import io.kvorum.common.Threads;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.HandshakeCodec.Purpose;
import io.kvorum.raft.peer.HandshakeValidator.HandshakeResult;
import io.kvorum.raft.peer.KnownPeers.KnownPeer;
import io.kvorum.raft.peer.PeerListener.Direction;
import io.kvorum.raft.snapshot.SnapshotConnection;
import io.kvorum.raft.snapshot.SnapshotConnectionHandler;
import io.kvorum.raft.snapshot.SnapshotConnector;
import io.netty.channel.Channel;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.http.HttpServerCodec;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves the peer port: validates connecting peers, serves HTTP requests, and receives snapshots.
/// Message connections are passed to [PeerLinks] once their handshake is accepted.
///
/// Confined to the event loop, except for the known-peers file: identities are validated
/// sequentially on the `peer-files` thread.
public final class PeerServer implements AutoCloseable {
  /// The `Host` header of a member's HTTP requests to its peers.
  public static final String HTTP_HOST = "peer";

  private static final Logger LOG = LoggerFactory.getLogger(PeerServer.class);

  private final Context context;
  private final PeerLinks links;
  private final SnapshotDialer snapshots;
  private final ExecutorService fileExecutor;
  private final PendingConnection.Limiter pendingLimiter;
  private final ChannelGroup channels;
  private final PeerPort port;

  /// What the members that cannot be dialed have said about themselves. Never persisted.
  private final Map<MemberId, KnownPeer> claims = new ConcurrentHashMap<>();

  private volatile boolean ownsPort;
  private int snapshotConnections;

  /// The state and callbacks that the member supplies to the server.
  ///
  /// @param knownPeers the server takes ownership of it
  /// @param isRemoved called on the `peer-files` thread and the event loop, and must not block
  /// @param consumer receives Raft messages, in order per peer; called on the event loop and must
  ///   not block
  /// @param serverMessages receives server messages and their senders, ordered with the Raft
  ///   messages; called on the event loop and must not block
  /// @param httpEndpoints returns the JSON body for an HTTP GET path, or empty if the path is
  ///   unknown; called on the event loop and must not block
  /// @param snapshots serves snapshot connections, each on a dedicated thread
  /// @param voters returns the cluster's voters; called on the event loop and must not block
  public record Context(
      KnownPeers knownPeers,
      Predicate<MemberId> isRemoved,
      Consumer<Envelope> consumer,
      BiConsumer<MemberId, ByteString> serverMessages,
      Function<String, Optional<String>> httpEndpoints,
      Optional<SnapshotConnectionHandler> snapshots,
      Supplier<Set<MemberId>> voters) {
    /// Creates a context that accepts no snapshots and reports no voters.
    public Context(
        KnownPeers knownPeers,
        Predicate<MemberId> isRemoved,
        Consumer<Envelope> consumer,
        BiConsumer<MemberId, ByteString> serverMessages,
        Function<String, Optional<String>> httpEndpoints) {
      this(
          knownPeers,
          isRemoved,
          consumer,
          serverMessages,
          httpEndpoints,
          Optional.empty(),
          Set::of);
    }

    /// Returns a copy that passes snapshot connections to `handler`.
    public Context withSnapshots(SnapshotConnectionHandler handler) {
      return new Context(
          knownPeers,
          isRemoved,
          consumer,
          serverMessages,
          httpEndpoints,
          Optional.of(handler),
          voters);
    }

    /// Returns a copy that reports the current voters to removed members.
    public Context withVoters(Supplier<Set<MemberId>> supplier) {
      return new Context(
          knownPeers, isRemoved, consumer, serverMessages, httpEndpoints, snapshots, supplier);
    }
  }

  /// @param links receives peer connections and messages
  /// @param snapshots opens snapshot connections on behalf of peers that cannot dial this member
  PeerServer(PeerPort port, Context context, PeerLinks links, SnapshotDialer snapshots) {
    this.context = context;
    this.links = links;
    this.snapshots = snapshots;
    this.fileExecutor = Executors.newSingleThreadExecutor(Threads.factory("peer-files"));
    this.pendingLimiter =
        new PendingConnection.Limiter(links.sockets().limits().pendingHandshakes());
    this.channels = new DefaultChannelGroup(links.sockets().loop(), true);
    this.port = port;
    links.setServer(this);
    port.attach(links.sockets(), this::initChannel);
  }

  PeerServer owningPort() {
    ownsPort = true;
    return this;
  }

  /// The bound addresses, with their actual ports.
  public List<SocketAddress> addresses() {
    return port.addresses();
  }

  /// Leaves the port and closes all inbound connections. Messages already received are delivered
  /// before this returns, and none afterward. It also waits for pending writes of [KnownPeers], so
  /// that the caller can reopen or delete the directory. Does not shut down the event loop and must
  /// not be called on it.
  @Override
  public void close() {
    port.detach();
    if (ownsPort) {
      port.close();
    }
    channels.close().awaitUninterruptibly();
    fileExecutor.close();
  }

  private void initChannel(Channel channel) {
    channels.add(channel);
    PendingConnection pendingConnection =
        new PendingConnection(pendingLimiter, links.sockets(), links.listener(), channel);
    channel
        .pipeline()
        .addLast(
            pendingConnection,
            new PeerProtocolDetector(
                this::addFrameHandlers, this::addHttpHandlers, pendingConnection));
  }

  private void addFrameHandlers(ChannelPipeline pipeline, PendingConnection pendingConnection) {
    FrameDecoder decoder = new FrameDecoder();
    pipeline.addLast(
        decoder, new InboundHandshakeHandler(this, pendingConnection, decoder, pipeline.channel()));
  }

  private void addHttpHandlers(ChannelPipeline pipeline, PendingConnection pendingConnection) {
    pipeline.addLast(
        new HttpServerCodec(RequestTarget.decoderConfig()),
        new PeerHttpHandler(Optional.of(links.self()), context.httpEndpoints(), pendingConnection));
  }

  /// Whether the connection's certificate, if any, is valid for `peer`.
  boolean hasValidCertificate(MemberId peer, Channel channel) {
    return !PeerSockets.isTls(channel)
        || links.sockets().tlsProvider().verifyPeer(channel, links.peerAddresses(peer));
  }

  /// Holds a member to the identity with which it has connected, until it can be dialed.
  void rememberClaim(PeerIdentity peer) {
    claims.put(peer.member(), new KnownPeer(peer));
  }

  boolean isRemoved(MemberId member) {
    return context.isRemoved().test(member);
  }

  Boot boot() {
    return context.knownPeers().boot();
  }

  /// Persists, on the `peer-files` thread, that `peer` has rejected this member's boot.
  void saveRejection(PeerIdentity peer) {
    try {
      fileExecutor.execute(() -> {
        try {
          context.knownPeers().saveRejection(peer);
        } catch (IOException | RuntimeException e) {
          links.listener().onFailure(e);
        }
      });
    } catch (RejectedExecutionException ignored) {
      // The member is stopping, as it could have done just before the reply.
    }
  }

  /// Validates a peer's identity, and persists it if it is accepted on an outgoing connection.
  /// Thread-safe. The future completes on the `peer-files` thread, and fails if the identity cannot
  /// be persisted.
  CompletableFuture<HandshakeResult> validate(int version, PeerIdentity peer, Direction direction) {
    CompletableFuture<HandshakeResult> handshakeResult = new CompletableFuture<>();
    try {
      fileExecutor.execute(() -> validateAndPersist(version, peer, direction, handshakeResult));
    } catch (RejectedExecutionException e) {
      handshakeResult.completeExceptionally(new IOException("this member is shutting down", e));
    }
    return handshakeResult;
  }

  private void validateAndPersist(
      int version,
      PeerIdentity peer,
      Direction direction,
      CompletableFuture<HandshakeResult> future) {
    if (future.isCancelled()) {
      return; // the connection closed while this was queued
    }
    try {
      PeerIdentity self = links.self();
      Optional<KnownPeer> known =
          Optional.ofNullable(claims.get(peer.member()))
              .filter(claim -> direction == Direction.INCOMING)
              .or(() -> context.knownPeers().find(peer.member()));
      HandshakeResult handshakeResult =
          new HandshakeValidator(self, links.history(), context.isRemoved())
              .validate(version, peer, known);
      if (handshakeResult == HandshakeResult.ACCEPTED && direction == Direction.OUTGOING) {
        claims.remove(peer.member());
        if (!context.knownPeers().hasCapacityFor(peer.member())) {
          future.completeExceptionally(new IOException("too many members have connected"));
          return;
        }
        if (HandshakeValidator.recordsPeers(self)) {
          context.knownPeers().save(peer);
          context.knownPeers().dropRejections(context.isRemoved());
        }
      }
      future.complete(handshakeResult);
    } catch (IOException | RuntimeException e) {
      LOG.atError().setCause(e).log("failed to write the known-peers file");
      links.listener().onFailure(e);
      future.completeExceptionally(new IOException("failed to persist the peer's identity", e));
    }
  }

  /// Sends a snapshot over a reverse connection that the peer opened on request. Returns false if
  /// no snapshot can be sent on it.
  boolean sendSnapshot(MemberId peer, SnapshotChannel connection) {
    return (connection.isTls() || links.allowsPlaintext(peer))
        && snapshots.onReverseConnection(peer, connection);
  }

  /// Dials a peer that has a snapshot for this member but cannot connect to it.
  void fetchSnapshot(MemberId peer) {
    receiveSnapshot(peer, this::openReverseConnection)
        .ifPresent(reason ->
            LOG.atWarn()
                .addKeyValue("peer", peer)
                .addKeyValue("reason", reason)
                .log("cannot receive a snapshot"));
  }

  private SnapshotConnection openReverseConnection(MemberId peer) throws IOException {
    SnapshotDialer.DialResult dialResult = snapshots.open(peer, Purpose.REVERSE_SNAPSHOT);
    try {
      PeerIdentity identity =
          HandshakeCodec.extractIdentity(dialResult.reply())
              .orElseThrow(() -> new IOException("handshake reply has no peer identity"));
      HandshakeResult handshakeResult =
          validate(dialResult.reply().getProtocolVersion(), identity, Direction.OUTGOING).join();
      if (handshakeResult == HandshakeResult.ACCEPTED) {
        return dialResult.channel();
      }
      throw new IOException("the peer was rejected: " + HandshakeCodec.describe(handshakeResult));
    } catch (IOException | CompletionException e) {
      dialResult.channel().close();
      throw new IOException("failed to receive snapshot from member " + peer, e);
    }
  }

  /// Receives a snapshot on a dedicated thread.
  ///
  /// @param source opens the connection; may block
  /// @return the reason if a snapshot cannot be received now, otherwise empty
  Optional<String> receiveSnapshot(MemberId peer, SnapshotConnector source) {
    Optional<SnapshotConnectionHandler> handler = context.snapshots();
    if (handler.isEmpty()) {
      return Optional.of("this member does not accept snapshots");
    }
    if (snapshotConnections == links.sockets().limits().snapshotConnections()) {
      return Optional.of("too many snapshot connections");
    }
    snapshotConnections++;
    Threads.start(
        "snapshot-in",
        () -> {
          try (SnapshotConnection connection = source.open(peer)) {
            handler.get().serve(peer, connection);
          } catch (IOException | OutOfMemoryError e) {
            LOG.atWarn()
                .addKeyValue("peer", peer)
                .addKeyValue("reason", e)
                .log("cannot receive a snapshot");
          } catch (RuntimeException | Error e) {
            links.listener().onFailure(e);
          } finally {
            links.sockets().runOnLoop(() -> snapshotConnections--);
          }
        });
    return Optional.empty();
  }

  void deliver(Envelope envelope) {
    context.consumer().accept(envelope);
  }

  void deliver(MemberId from, ByteString payload) {
    context.serverMessages().accept(from, payload);
  }

  Set<MemberId> voters() {
    return context.voters().get();
  }

  PeerLinks links() {
    return links;
  }
}
