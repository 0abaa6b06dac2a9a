package io.kvorum.raft.peer;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.HandshakeCodec.Purpose;
import io.kvorum.raft.proto.HandshakeReply;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.raft.snapshot.SnapshotConnection;
import io.kvorum.raft.snapshot.SnapshotConnector;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Opens a dedicated connection for each snapshot. Tries the peer's addresses in order and performs
/// the handshake, blocking the calling thread. If none is reachable, it asks the peer to open a
/// reverse connection and waits for it.
final class SnapshotDialer implements SnapshotConnector {
  private final Supplier<PeerIdentity> self;
  private final Supplier<TermHistory> history;
  private final PeerSockets sockets;
  private final Function<MemberId, List<PeerAddress>> addresses;
  private final Predicate<MemberId> dialBackRequester;
  private final PeerListener listener;

  /// Outstanding reverse connection requests, at most one per peer.
  private final Map<MemberId, CompletableFuture<SnapshotConnection>> pendingReverseConnections =
      new ConcurrentHashMap<>();

  /// @param addresses returns a peer's current addresses; see [PeerLinks#peerAddresses]
  /// @param dialBackRequester asks a peer to dial back; see [PeerLinks#requestSnapshotConnection]
  /// @param listener notified of bytes sent and received
  SnapshotDialer(
      Supplier<PeerIdentity> self,
      Supplier<TermHistory> history,
      PeerSockets sockets,
      Function<MemberId, List<PeerAddress>> addresses,
      Predicate<MemberId> dialBackRequester,
      PeerListener listener) {
    this.self = self;
    this.history = history;
    this.sockets = sockets;
    this.addresses = addresses;
    this.dialBackRequester = dialBackRequester;
    this.listener = listener;
  }

  /// A snapshot connection and the peer's handshake reply.
  record DialResult(SnapshotChannel channel, HandshakeReply reply) {}

  @Override
  public SnapshotConnection open(MemberId peer) throws IOException {
    try {
      return open(peer, Purpose.SNAPSHOT).channel();
    } catch (IOException dialFailure) {
      return requestReverseConnection(peer, dialFailure);
    }
  }

  private SnapshotConnection requestReverseConnection(MemberId peer, IOException dialFailure)
      throws IOException {
    CompletableFuture<SnapshotConnection> connection = new CompletableFuture<>();
    if (pendingReverseConnections.putIfAbsent(peer, connection) != null) {
      throw dialFailure;
    }
    try {
      if (!dialBackRequester.test(peer)) {
        throw dialFailure;
      }
      return connection.get(sockets.limits().handshakeTimeout().toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      return cancelOrGet(connection, dialFailure);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return cancelOrGet(connection, dialFailure);
    } finally {
      pendingReverseConnections.remove(peer, connection);
    }
  }

  /// Abandons the wait, unless the connection won the race with the timeout.
  private static SnapshotConnection cancelOrGet(
      CompletableFuture<SnapshotConnection> connection, IOException dialFailure)
      throws IOException {
    if (connection.completeExceptionally(dialFailure)) {
      throw dialFailure;
    }
    return connection.join();
  }

  /// Completes a reverse connection request with the connection that the peer opened. Returns false
  /// if none is pending.
  boolean onReverseConnection(MemberId peer, SnapshotConnection connection) {
    CompletableFuture<SnapshotConnection> pending = pendingReverseConnections.get(peer);
    return pending != null && pending.complete(connection);
  }

  /// Opens a connection to a peer.
  DialResult open(MemberId peer, Purpose purpose) throws IOException {
    IOException failure = new IOException("member " + peer + " has no address");
    for (PeerAddress address : addresses.apply(peer)) {
      try {
        for (PeerSockets.Destination destination : sockets.resolve(address)) {
          try {
            return open(peer, destination, purpose);
          } catch (IOException e) {
            failure = e;
          }
        }
      } catch (IOException e) {
        failure = e;
      }
    }
    throw failure;
  }

  private DialResult open(MemberId peer, PeerSockets.Destination destination, Purpose purpose)
      throws IOException {
    PeerAddress address = destination.address();
    PeerLimits limits = sockets.limits();
    FrameDecoder decoder = new FrameDecoder();
    // The pipeline cannot be asked for this later, because it is empty once the channel closes.
    CompletableFuture<SnapshotChannel> handler = new CompletableFuture<>();
    ChannelFuture connectFuture =
        sockets
            .connect(
                destination,
                channel -> {
                  handler.complete(new SnapshotChannel(channel, peer, limits, listener));
                  channel.pipeline().addLast(decoder, handler.resultNow());
                })
            .awaitUninterruptibly();
    if (!connectFuture.isSuccess()) {
      throw new IOException(
          "cannot connect to " + address, PeerSockets.unwrap(connectFuture.cause()));
    }
    Channel channel = connectFuture.channel();
    SnapshotChannel snapshotChannel = handler.resultNow();
    try {
      snapshotChannel.write(HandshakeCodec.encodeRequest(self.get(), purpose, channel.alloc()));
      Optional<HandshakeReply> reply =
          HandshakeCodec.decodeReply(snapshotChannel.read(limits.handshakeTimeout()));
      Optional<String> error =
          reply.isEmpty()
              ? Optional.of("invalid handshake reply")
              : HandshakeCodec.validateReply(reply.get(), self.get(), history.get(), peer);
      if (error.isPresent()) {
        throw new IOException(address + ": " + error.get());
      }
      decoder.setMaxFrameBytes(limits.snapshotFrameBytes()); // must precede the next read
      return new DialResult(snapshotChannel, reply.orElseThrow());
    } catch (IOException | RuntimeException e) {
      snapshotChannel.close();
      throw e;
    } catch (OutOfMemoryError e) {
      snapshotChannel.close();
      throw new IOException("failed to allocate a buffer", e);
    }
  }
}
