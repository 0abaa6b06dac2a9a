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

/// The connections for messages. There is a [PeerLink] for every other member, which sends to it.
/// The messages of a peer are taken from one connection at a time, so that they keep their order.
///
/// Any thread may call the public methods; those that the thread `raft` calls never wait. All
/// others are called by the event loop.
public final class PeerLinks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerLinks.class);

  private final PeerSockets sockets;
  private final PeerListener listener;
  private final RandomGenerator random;
  private final UnknownPeers unknownPeers;
  private final Object changing = new Object();

  @GuardedBy("changing")
  private boolean isClosed;

  /// Changes only in its backup fingerprint.
  private volatile PeerIdentity self;

  /// Replaced as a whole.
  private volatile Map<MemberId, PeerLink> links = Map.of();

  /// Likewise.
  private volatile Map<MemberId, List<PeerAddress>> addresses = Map.of();

  /// Takes the messages of the peers; null until this member listens.
  private volatile @Nullable PeerServer server;

  /// The connection over which each peer sends. Owned by the event loop.
  private final Map<MemberId, MessageConnection> incoming = new TreeMap<>();

  /// @param random spreads reconnects over time; used by the event loop only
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

  /// Sends a message to its receiver, or drops it. A peer without a connection or without room is
  /// reported as unreachable. Never blocks.
  ///
  /// @return false if the message was dropped: it will certainly not arrive
  public boolean send(Envelope envelope) {
    PeerLink link = links.get(envelope.to());
    if (link != null) {
      return link.send(envelope);
    }
    listener.droppedOutgoing(envelope.to());
    return false;
  }

  /// Sends a note of at most [WireCodec#NOTE_BYTES] to the server of a member. The note does not
  /// overtake earlier messages, except heartbeats. Never blocks.
  ///
  /// @return false if the note was dropped: it will certainly not arrive
  public boolean send(MemberId to, ByteString note) {
    return send(to, WireCodec.encodeNote(self.member(), to, note));
  }

  /// Asks a member to open a connection for a snapshot. Any thread.
  ///
  /// @return false if it is not connected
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

  /// Sets who the peers are from now on, and where. This member connects to new ones, and closes
  /// its connections to everybody else, and those to addresses that are no longer listed. Encrypted
  /// addresses are tried first. Give names unresolved, they are looked up at each attempt. This
  /// member itself is passed over.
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

  /// Sets the fingerprint of this member's state, after a snapshot has replaced it. If it has
  /// changed, the open connections were accepted for another state, so they are all reopened.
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

  /// Where a peer is to be found, as told last; nowhere if it is none.
  public List<PeerAddress> addressesOf(MemberId peer) {
    return addresses.getOrDefault(peer, List.of());
  }

  /// Closes the links to all peers. The event loop remains the caller's.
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

  /// Passes the messages of the peers on to `port` from now on. Any thread.
  void receiveAt(PeerServer port) {
    server = port;
  }

  private PeerServer port() {
    return Objects.requireNonNull(server, "no peer is accepted before this member listens");
  }

  /// Checks the identity of a peer to which this member has connected, and makes it durable. Only
  /// then may the peer send over that connection.
  ///
  /// @param then called by the event loop; the argument is true if the peer may send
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

  /// A peer has opened a connection, and its handshake was accepted.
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

  /// The first message of a peer has arrived on this connection.
  void heard(MessageConnection connection) {
    PeerLink link = links.get(connection.peer());
    if (connection.dialled().isPresent()) {
      sendsOver(connection);
    } else if (link != null) {
      link.offered(connection);
    }
  }

  /// The peer sends over this connection from now on. Nothing more is taken from the one before.
  private void sendsOver(MessageConnection connection) {
    MessageConnection before = incoming.get(connection.peer());
    if (before != null) {
      before.end("the peer uses another connection");
    }
    incoming.put(connection.peer(), connection);
    listener.connected(connection.peer(), Direction.INCOMING);
  }

  /// A connection has ended.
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

  /// `from` has sent a ping, and waits for the answer.
  void pinged(MemberId from, long number) {
    PeerLink link = links.get(from);
    if (link != null) {
      link.pinged(number);
    }
  }

  /// `from` has answered a ping.
  void ponged(MemberId from, long number) {
    PeerLink link = links.get(from);
    if (link != null) {
      link.ponged(number);
    }
  }

  /// `from` has a snapshot for this member, and asks for a connection.
  void invited(MemberId from) {
    port().fetchSnapshot(from);
  }

  /// For tests: the link to a peer, or null.
  @Nullable PeerLink link(MemberId peer) {
    return links.get(peer);
  }
}
