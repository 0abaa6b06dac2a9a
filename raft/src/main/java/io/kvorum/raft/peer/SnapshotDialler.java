package io.kvorum.raft.peer;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.Handshakes.Purpose;
import io.kvorum.raft.proto.HandshakeReply;
import io.kvorum.raft.snapshot.SnapshotConnection;
import io.kvorum.raft.snapshot.SnapshotNetwork;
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

/// Opens a connection for each snapshot. It tries the addresses of the peer in turn, sends the
/// handshake and waits for the reply, all on the calling thread. If no address can be connected to,
/// it invites the peer to open the connection, and waits for that.
final class SnapshotDialler implements SnapshotNetwork {
  private final Supplier<PeerIdentity> self;
  private final PeerSockets sockets;
  private final Function<MemberId, List<PeerAddress>> addresses;
  private final Predicate<MemberId> invitations;
  private final PeerListener listener;

  /// The peers that were invited. There is one connection for each of them at a time.
  private final Map<MemberId, CompletableFuture<SnapshotConnection>> invited =
      new ConcurrentHashMap<>();

  /// @param addresses returns the current addresses of a peer, as [PeerLinks#addressesOf] does
  /// @param invitations invites a peer, as [PeerLinks#invite] does
  /// @param listener is told how many bytes are sent and received
  SnapshotDialler(
      Supplier<PeerIdentity> self,
      PeerSockets sockets,
      Function<MemberId, List<PeerAddress>> addresses,
      Predicate<MemberId> invitations,
      PeerListener listener) {
    this.self = self;
    this.sockets = sockets;
    this.addresses = addresses;
    this.invitations = invitations;
    this.listener = listener;
  }

  /// A connection for a snapshot, and the reply with which the peer has accepted it.
  record Opened(SnapshotChannel channel, HandshakeReply reply) {}

  @Override
  public SnapshotConnection open(MemberId peer) throws IOException {
    try {
      return open(peer, Purpose.SNAPSHOT).channel();
    } catch (IOException unreachable) {
      return invite(peer, unreachable);
    }
  }

  private SnapshotConnection invite(MemberId peer, IOException unreachable) throws IOException {
    CompletableFuture<SnapshotConnection> connection = new CompletableFuture<>();
    if (invited.putIfAbsent(peer, connection) != null) {
      throw unreachable;
    }
    try {
      if (!invitations.test(peer)) {
        throw unreachable;
      }
      return connection.get(sockets.limits().handshake().toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      return orElse(connection, unreachable);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return orElse(connection, unreachable);
    } finally {
      invited.remove(peer, connection);
    }
  }

  /// Gives up waiting, unless the connection has arrived in the last moment.
  private static SnapshotConnection orElse(
      CompletableFuture<SnapshotConnection> connection, IOException unreachable)
      throws IOException {
    if (connection.completeExceptionally(unreachable)) {
      throw unreachable;
    }
    return connection.join();
  }

  /// A peer has opened a connection because it was invited. Returns false if nobody waits for it.
  boolean arrived(MemberId peer, SnapshotConnection connection) {
    CompletableFuture<SnapshotConnection> awaited = invited.get(peer);
    return awaited != null && awaited.complete(connection);
  }

  /// Opens a connection to a peer.
  Opened open(MemberId peer, Purpose purpose) throws IOException {
    IOException failure = new IOException("member " + peer + " has no address");
    for (PeerAddress address : addresses.apply(peer)) {
      try {
        return open(peer, address, purpose);
      } catch (IOException e) {
        failure = e;
      }
    }
    throw failure;
  }

  private Opened open(MemberId peer, PeerAddress address, Purpose purpose) throws IOException {
    PeerLimits limits = sockets.limits();
    FrameDecoder decoder = new FrameDecoder();
    ChannelFuture connecting =
        sockets
            .connect(
                sockets.find(address, 0),
                channel ->
                    channel
                        .pipeline()
                        .addLast(decoder, new SnapshotChannel(channel, peer, limits, listener)))
            .awaitUninterruptibly();
    if (!connecting.isSuccess()) {
      throw new IOException("cannot connect to " + address.socket(), connecting.cause());
    }
    Channel channel = connecting.channel();
    SnapshotChannel opened = channel.pipeline().get(SnapshotChannel.class);
    try {
      opened.write(Handshakes.greeting(self.get(), purpose, channel.alloc()));
      Optional<HandshakeReply> reply = Handshakes.readReply(opened.read(limits.handshake()));
      Optional<String> flaw =
          reply.isEmpty()
              ? Optional.of("the reply is not one to a handshake")
              : Handshakes.flawOf(reply.get(), self.get(), peer);
      if (flaw.isPresent()) {
        throw new IOException(address.socket() + ": " + flaw.get());
      }
      decoder.allow(limits.snapshotFrameBytes()); // before the next frame is read
      return new Opened(opened, reply.orElseThrow());
    } catch (IOException | RuntimeException e) {
      opened.close();
      throw e;
    } catch (OutOfMemoryError e) {
      opened.close();
      throw new IOException("no memory for a buffer", e);
    }
  }
}
