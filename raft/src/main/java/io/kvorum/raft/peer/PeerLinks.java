package io.kvorum.raft.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerListener.Direction;
import io.kvorum.raft.proto.HandshakeReply;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Manages the message connections to all peers, with one [PeerLink] per peer for sending. Inbound
/// messages are accepted from only one connection per peer at a time, which preserves their order.
///
/// Public methods are thread-safe, and those called by the `raft` thread never block. All other
/// methods run on the event loop.
public final class PeerLinks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerLinks.class);

  private final PeerSockets sockets;
  private final PeerListener listener;
  private final RandomGenerator random;
  private final UnknownPeers unknownPeers;
  private final Object changing = new Object();

  @GuardedBy("changing")
  private boolean isClosed;

  /// Only the backup fingerprint ever changes.
  private volatile PeerIdentity self;

  /// Copy-on-write.
  private volatile Map<MemberId, PeerLink> links = Map.of();

  /// Copy-on-write.
  private volatile Map<MemberId, List<PeerAddress>> addresses = Map.of();

  /// Receives inbound messages; null until this member is listening.
  private volatile @Nullable PeerServer server;

  /// The connection that each peer currently sends on. Confined to the event loop.
  private final Map<MemberId, MessageConnection> incoming = new TreeMap<>();

  /// @param random the source of reconnect jitter; used only on the event loop
  PeerLinks(PeerIdentity self, PeerSockets sockets, PeerListener listener, RandomGenerator random) {
    this.self = self;
    this.sockets = sockets;
    this.listener = listener;
    this.random = random;
    this.unknownPeers = new UnknownPeers(sockets.limits());
  }

  PeerIdentity self() {
    return self;
  }

  PeerSockets sockets() {
    return sockets;
  }

  PeerListener listener() {
    return listener;
  }

  UnknownPeers unknownPeers() {
    return unknownPeers;
  }

  /// Sends a message on a best-effort basis. A peer that is disconnected or whose queue is full is
  /// reported as unreachable. Never blocks.
  ///
  /// @return false if the message was dropped and is guaranteed not to arrive
  public boolean send(Envelope envelope) {
    PeerLink link = links.get(envelope.to());
    if (link != null) {
      return link.send(envelope);
    }
    listener.droppedOutgoing(envelope.to());
    return false;
  }

  /// Sends an opaque server message of at most [WireCodec#NOTE_BYTES] to a member. It is ordered
  /// after all earlier messages except heartbeats. Never blocks.
  ///
  /// @return false if the message was dropped and is guaranteed not to arrive
  public boolean send(MemberId to, ByteString note) {
    return send(to, WireCodec.encodeNote(self.member(), to, note));
  }

  /// Asks a peer to open a snapshot connection to this member. Thread-safe.
  ///
  /// @return false if the peer is not connected
  boolean invite(MemberId peer) {
    return send(peer, WireCodec.encodeInvitation(self.member(), peer));
  }

  private boolean send(MemberId to, io.kvorum.raft.proto.Envelope message) {
    PeerLink link = links.get(to);
    if (link != null) {
      return link.send(message);
    }
    listener.droppedOutgoing(to);
    return false;
  }

  /// Replaces the set of peers and their addresses. Dials new peers, and closes connections to
  /// removed peers and to addresses that are no longer listed. Encrypted addresses are tried first.
  /// Pass hostnames unresolved so that they are resolved on each attempt. An entry for this member
  /// is ignored.
  public void update(Map<MemberId, List<PeerAddress>> peers) {
    synchronized (changing) {
      if (isClosed) {
        return;
      }
      Map<MemberId, PeerLink> before = links;
      Map<MemberId, PeerLink> after = new TreeMap<>();
      for (MemberId peer : peers.keySet()) {
        if (!peer.equals(self.member())) {
          PeerLink known = before.get(peer);
          after.put(peer, known != null ? known : newLink(peer));
        }
      }
      Map<MemberId, List<PeerAddress>> where = new TreeMap<>();
      peers.forEach((peer, listed) -> where.put(peer, PeerAddress.encryptedFirst(listed)));
      links = after;
      addresses = where;
      sockets.onLoop(() -> carryOver(before, after, where));
    }
  }

  /// Updates the backup fingerprint after a snapshot has replaced this member's state. If it
  /// changed, all connections are reopened, since they were validated against the old state.
  public void updateBackupFingerprint(OptionalLong fingerprint) {
    synchronized (changing) {
      if (!fingerprint.equals(self.backupFingerprint())) {
        self = self.withBackupFingerprint(fingerprint);
        sockets.onLoop(this::reconnectAll);
      }
    }
  }

  private void reconnectAll() {
    String reason = "the backup fingerprint changed";
    List.copyOf(incoming.values()).forEach(connection -> connection.end(reason));
    links.values().forEach(link -> link.reconnect(reason));
  }

  /// The peer's addresses as of the last update; empty for an unknown peer.
  public List<PeerAddress> addressesOf(MemberId peer) {
    return addresses.getOrDefault(peer, List.of());
  }

  /// Closes all links. Does not shut down the event loop.
  @Override
  public void close() {
    synchronized (changing) {
      isClosed = true;
      Map<MemberId, PeerLink> before = links;
      links = Map.of();
      sockets.onLoop(() -> before.values().forEach(PeerLink::close));
    }
  }

  private PeerLink newLink(MemberId peer) {
    PeerLimits limits = sockets.limits();
    return new PeerLink(this, peer, new Backoff(limits.firstRetry(), limits.lastRetry(), random));
  }

  private void carryOver(
      Map<MemberId, PeerLink> before,
      Map<MemberId, PeerLink> after,
      Map<MemberId, List<PeerAddress>> where) {
    before.forEach(
        (peer, link) -> {
          if (!after.containsKey(peer)) {
            link.close();
          }
        });
    for (MessageConnection open : List.copyOf(incoming.values())) {
      if (after.containsKey(open.peer())) {
        unknownPeers.remove(open);
      } else {
        open.end("the peer is not a member");
      }
    }
    after.forEach(
        (peer, link) -> {
          link.locate(where.getOrDefault(peer, List.of()));
          MessageConnection open = incoming.get(peer);
          if (!before.containsKey(peer) && open != null && open.hasReceived()) {
            link.offered(open);
          }
        });
  }

  /// Sets the server that receives inbound messages. Thread-safe.
  void receiveAt(PeerServer port) {
    server = port;
  }

  private PeerServer port() {
    return Objects.requireNonNull(server, "the peer server is not listening yet");
  }

  /// Validates and persists the identity of a dialed peer. The peer cannot send on that connection
  /// until this succeeds.
  ///
  /// @param then called on the event loop with true if the peer is allowed to send
  void identify(HandshakeReply reply, Consumer<Boolean> then) {
    Optional<PeerIdentity> peer = Handshakes.identityOf(reply);
    PeerServer judge = server;
    if (judge == null || peer.isEmpty()) {
      then.accept(false);
      return;
    }
    var unused =
        judge
            .judge(reply.getProtocolVersion(), peer.get())
            .whenComplete(
                (verdict, failure) ->
                    sockets.onLoop(() -> then.accept(verdict == HandshakeRule.Verdict.ACCEPTED)));
  }

  /// Handles an inbound connection whose handshake was accepted.
  void accepted(MessageConnection connection) {
    sendsOver(connection);
    LOG.atInfo().addKeyValue("peer", connection.peer()).log("peer connected");
    PeerLink link = links.get(connection.peer());
    if (link != null) {
      link.appeared();
    } else {
      unknownPeers.add(connection);
    }
  }

  /// Handles the first message received on a connection.
  void heard(MessageConnection connection) {
    PeerLink link = links.get(connection.peer());
    if (connection.dialled().isPresent()) {
      sendsOver(connection);
    } else if (link != null) {
      link.offered(connection);
    }
  }

  /// Makes this the peer's current sending connection and stops reading from the previous one.
  private void sendsOver(MessageConnection connection) {
    MessageConnection before = incoming.get(connection.peer());
    if (before != null) {
      before.end("superseded by another connection");
    }
    incoming.put(connection.peer(), connection);
    listener.connected(connection.peer(), Direction.INCOMING);
  }

  /// Handles a closed connection.
  void ended(MessageConnection connection) {
    unknownPeers.remove(connection);
    if (incoming.remove(connection.peer(), connection)) {
      LOG.atInfo().addKeyValue("peer", connection.peer()).log("peer disconnected");
      listener.disconnected(connection.peer(), Direction.INCOMING);
    }
  }

  void deliver(Envelope envelope) {
    port().deliver(envelope);
  }

  void deliver(MemberId from, ByteString note) {
    port().deliver(from, note);
  }

  /// Handles a ping from `from`.
  void pinged(MemberId from, long number) {
    PeerLink link = links.get(from);
    if (link != null) {
      link.pinged(number);
    }
  }

  /// Handles a pong from `from`.
  void ponged(MemberId from, long number) {
    PeerLink link = links.get(from);
    if (link != null) {
      link.ponged(number);
    }
  }

  /// Handles a request from `from` to open a connection so that it can send a snapshot.
  void invited(MemberId from) {
    port().fetchSnapshot(from);
  }

  /// Returns the link to a peer, or null. Visible for testing.
  @Nullable PeerLink link(MemberId peer) {
    return links.get(peer);
  }
}
