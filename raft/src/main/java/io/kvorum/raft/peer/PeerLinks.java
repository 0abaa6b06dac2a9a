package io.kvorum.raft.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage.AppendEntries;
import io.kvorum.raft.RaftMessage.AppendReply;
import io.kvorum.raft.RaftMessage.HeartbeatReply;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerListener.Direction;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.PeerPositions;
import io.kvorum.raft.recovery.TermHistory;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Manages the message connections to all peers, with one [PeerLink] per peer for sending. Inbound
/// messages are accepted from only one connection per peer at a time, which preserves their order.
/// The peers are the members in the configuration, and those in the [Introductions].
///
/// Public methods are thread-safe, and those called by the Raft node never block. All other methods
/// run on the event loop.
public final class PeerLinks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerLinks.class);
  private static final String SUPERSEDED = "superseded by another connection";

  private final PeerSockets sockets;
  private final PeerListener listener;
  private final RandomGenerator random;
  private final UnknownPeerLimiter unknownPeerLimiter;
  private final PeerPositions positions = new PeerPositions(); // confined to the event loop
  private final Introductions introductions = new Introductions(); // confined to the event loop
  private final Object lock = new Object();

  @GuardedBy("lock")
  private boolean isClosed;

  /// The peers that are dialed although they are not in the configuration.
  @GuardedBy("lock")
  private Map<MemberId, List<PeerAddress>> introduced = Map.of();

  /// Only the incarnation ever changes.
  private volatile PeerIdentity self;

  private volatile Supplier<TermHistory> history = () -> TermHistory.EMPTY;

  /// Copy-on-write.
  private volatile Map<MemberId, PeerLink> links = Map.of();

  /// The members in the configuration, including this one. Copy-on-write.
  private volatile Map<MemberId, List<PeerAddress>> addresses = Map.of();

  /// Receives inbound messages; null until this member is listening.
  private volatile @Nullable PeerServer server;

  /// The connection that each peer currently sends on. Confined to the event loop.
  private final Map<MemberId, MessageConnection> incoming = new TreeMap<>();

  /// The connections that replace those in [#incoming] when their first message arrives. Confined
  /// to the event loop.
  private final Map<MemberId, MessageConnection> successors = new TreeMap<>();

  /// @param random the source of reconnect jitter; used only on the event loop
  PeerLinks(PeerIdentity self, PeerSockets sockets, PeerListener listener, RandomGenerator random) {
    this.self = self;
    this.sockets = sockets;
    this.listener = listener;
    this.random = random;
    this.unknownPeerLimiter = new UnknownPeerLimiter(sockets.limits());
  }

  PeerIdentity self() {
    return self;
  }

  PeerIdentity handshakeIdentity() {
    PeerServer peerServer = server;
    PeerIdentity current = self.withApplied(history().last());
    return peerServer == null ? current : current.withBoot(peerServer.boot());
  }

  /// Records that a dialed peer has rejected this member's boot.
  void recordRejection(PeerIdentity peer) {
    PeerServer peerServer = server;
    if (peerServer != null) {
      peerServer.saveRejection(peer);
    }
  }

  TermHistory history() {
    return history.get();
  }

  /// Sets the source of this member's applied history, which must not block. Call it before any
  /// peer connects.
  public void setHistory(Supplier<TermHistory> source) {
    history = source;
  }

  /// Returns the peers that have replied with an incompatible version of the peer protocol.
  public List<ProtocolMismatch> protocolMismatches() {
    return links.values().stream()
        .flatMap(link -> link.protocolMismatch().stream())
        .sorted(Comparator.comparing(ProtocolMismatch::peer))
        .toList();
  }

  PeerSockets sockets() {
    return sockets;
  }

  PeerListener listener() {
    return listener;
  }

  UnknownPeerLimiter unknownPeers() {
    return unknownPeerLimiter;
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
    if (envelope.message() instanceof AppendReply || envelope.message() instanceof HeartbeatReply) {
      sockets.runOnLoop(() -> replyToUnknownLeader(envelope));
      return true;
    }
    listener.onOutgoingDropped(envelope.to());
    return false;
  }

  /// Replies to a leader outside the configuration, on the connection that it has opened (raft-T3).
  ///
  /// That leader has sent no introduction, or this member has ignored it. Its address is in entries
  /// that it sends only after this member has replied. Votes never take this path: only by dialing
  /// does a member learn that a peer rejects it, or has applied entries that the candidate lacks
  /// (raft-M12, raft-M17).
  private void replyToUnknownLeader(Envelope reply) {
    MemberId peer = reply.to();
    MessageConnection connection = incoming.get(peer);
    boolean isSent =
        connection != null
            && connection.hasReceivedMessage()
            && (connection.isTls() || allowsPlaintext(peer))
            && !links.containsKey(peer) // a link that was created since must keep the order
            && connection.tryWrite(WireCodec.encode(reply));
    if (!isSent) {
      listener.onOutgoingDropped(peer);
    }
  }

  /// Sends an opaque server message of at most [WireCodec#MAX_SERVER_MESSAGE_BYTES] to a member. It
  /// is ordered after all earlier messages except heartbeats. Never blocks.
  ///
  /// @return false if the message was dropped and is guaranteed not to arrive
  public boolean send(MemberId to, ByteString payload) {
    return send(to, WireCodec.encodeServerMessage(self.member(), to, payload));
  }

  /// Asks a peer to open a snapshot connection to this member. Thread-safe.
  ///
  /// @return false if the peer is not connected
  boolean requestSnapshotConnection(MemberId peer) {
    return send(peer, WireCodec.encodeSnapshotConnectionRequest(self.member(), peer));
  }

  private boolean send(MemberId to, io.kvorum.raft.proto.Envelope message) {
    PeerLink link = links.get(to);
    if (link != null) {
      return link.send(message);
    }
    listener.onOutgoingDropped(to);
    return false;
  }

  /// Replaces the set of peers and their addresses. Dials new peers, and closes connections to
  /// removed peers. Encrypted addresses are tried first. Pass hostnames unresolved so that they are
  /// resolved on each attempt. This member is not dialed.
  public void update(Map<MemberId, List<PeerAddress>> peers) {
    synchronized (lock) {
      if (isClosed) {
        return;
      }
      Map<MemberId, List<PeerAddress>> newAddresses = new TreeMap<>();
      peers.forEach((peer, configuredAddresses) ->
          newAddresses.put(peer, PeerAddress.sortTlsFirst(configuredAddresses)));
      addresses = newAddresses;
      updateLinks();
      sockets.runOnLoop(this::onConfigurationChanged);
    }
  }

  /// Keeps one link for each configured or introduced peer.
  @GuardedBy("lock")
  private void updateLinks() {
    Map<MemberId, List<PeerAddress>> peers = new TreeMap<>(introduced);
    peers.putAll(addresses);
    peers.remove(self.member());
    Map<MemberId, PeerLink> previous = links;
    Map<MemberId, PeerLink> updated = new TreeMap<>();
    for (MemberId peer : peers.keySet()) {
      PeerLink existing = previous.get(peer);
      updated.put(peer, existing != null ? existing : newLink(peer));
    }
    links = updated;
    sockets.runOnLoop(() -> applyUpdate(previous, updated, peers));
  }

  /// Forgets the peers that are still outside the configuration. Those that have this member in
  /// theirs dial it again, and introduce themselves anew.
  private void onConfigurationChanged() {
    introductions.clear();
    dialIntroduced();
    for (MessageConnection connection : incomingAndSuccessors()) {
      if (isMember(connection.peer())) {
        unknownPeerLimiter.remove(connection);
      } else {
        connection.close("the peer is not a member");
      }
    }
    links.values().forEach(PeerLink::reintroduce);
  }

  private List<MessageConnection> incomingAndSuccessors() {
    return Stream.concat(incoming.values().stream(), successors.values().stream()).toList();
  }

  /// Whether `peer` is in the configuration.
  boolean isMember(MemberId peer) {
    return addresses.containsKey(peer);
  }

  io.kvorum.raft.proto.Envelope introductionFor(MemberId peer) {
    return WireCodec.encodeIntroduction(self.member(), peer, addresses);
  }

  /// Dials those of an unknown peer's `members` that this member does not know (raft-M19).
  ///
  /// A member without an incarnation ID dials none of them. Its directory could have been wiped,
  /// and a peer that has never met it has no store UUID to compare.
  void onIntroduction(MessageConnection connection, Map<MemberId, List<PeerAddress>> members) {
    MemberId peer = connection.peer();
    if (isMember(peer)
        || connection.dialedAddress().isPresent()
        || !(connection.isTls() || allowsPlaintext(peer))) {
      return;
    }
    if (!self.incarnation().isCommitted()) {
      listener.onIntroductionIgnored();
      return;
    }
    Map<MemberId, List<PeerAddress>> unknown = new TreeMap<>(members);
    unknown.keySet().removeIf(member -> isMember(member) || requireServer().isRemoved(member));
    List<MessageConnection> evicted = introductions.put(connection, unknown);
    evicted.forEach(oldest -> oldest.reject("too many unknown members have been introduced"));
    dialIntroduced();
  }

  private void dialIntroduced() {
    Map<MemberId, List<PeerAddress>> peers = introductions.peers();
    synchronized (lock) {
      if (!isClosed && !peers.equals(introduced)) {
        introduced = peers;
        updateLinks();
      }
    }
  }

  /// Updates this member's incarnation, and disconnects the peers that no longer match it.
  public void updateIncarnation(Incarnation incarnation) {
    synchronized (lock) {
      if (!incarnation.equals(self.incarnation())) {
        self = self.withIncarnation(incarnation);
        sockets.runOnLoop(() -> {
          listener.onPeerApplied(positions.latestFor(incarnation));
          incomingAndSuccessors().forEach(this::revalidate);
          links.values().forEach(link -> link.connection().ifPresent(this::revalidate));
        });
      }
    }
  }

  /// Records how far a dialed peer with a matching history has applied.
  void recordPosition(PeerIdentity peer) {
    positions.record(peer.incarnation(), peer.applied().entry());
    listener.onPeerApplied(positions.latestFor(self.incarnation()));
  }

  private void revalidate(MessageConnection connection) {
    if (!connection.identity().incarnation().matches(self.incarnation())) {
      connection.close("the peer belongs to a different incarnation");
    } else if (connection.dialedAddress().isPresent()) {
      verifyIdentity(connection.identity(), isVerified -> {}); // it may not have been persisted yet
    }
  }

  /// The peer's addresses as of the last update; empty for an unknown peer.
  public List<PeerAddress> peerAddresses(MemberId peer) {
    return addresses.getOrDefault(peer, List.of());
  }

  /// Whether plaintext can be sent on a connection that `peer` has opened. While a cluster moves to
  /// TLS, that is how a member without certificates reaches the others.
  boolean allowsPlaintext(MemberId peer) {
    return Stream.of(peer, self.member())
        .flatMap(member -> peerAddresses(member).stream())
        .anyMatch(address -> address.security() == PeerAddress.Security.PLAINTEXT);
  }

  /// Closes all links. Does not shut down the event loop.
  @Override
  public void close() {
    synchronized (lock) {
      isClosed = true;
      Map<MemberId, PeerLink> previous = links;
      links = Map.of();
      sockets.runOnLoop(() -> previous.values().forEach(PeerLink::close));
    }
  }

  private PeerLink newLink(MemberId peer) {
    PeerLimits limits = sockets.limits();
    return new PeerLink(
        this, peer, new Backoff(limits.initialBackoff(), limits.maxBackoff(), random));
  }

  private void applyUpdate(
      Map<MemberId, PeerLink> previous,
      Map<MemberId, PeerLink> updated,
      Map<MemberId, List<PeerAddress>> newAddresses) {
    previous.forEach((peer, link) -> {
      if (!updated.containsKey(peer)) {
        link.close();
      }
    });
    updated.forEach((peer, link) -> {
      link.updateAddresses(newAddresses.getOrDefault(peer, List.of()));
      MessageConnection connection = incoming.get(peer);
      if (!previous.containsKey(peer) && connection != null && connection.hasReceivedMessage()) {
        link.onInboundAvailable(connection);
      }
    });
  }

  /// Sets the server that receives inbound messages. Thread-safe.
  void setServer(PeerServer peerServer) {
    server = peerServer;
  }

  private PeerServer requireServer() {
    return Objects.requireNonNull(server, "the peer server is not listening yet");
  }

  /// Validates and persists the identity of a dialed peer. The peer cannot send on that connection
  /// until this succeeds.
  ///
  /// @param callback called on the event loop with true if the peer is allowed to send
  void verifyIdentity(PeerIdentity peer, Consumer<Boolean> callback) {
    PeerServer peerServer = server;
    if (peerServer == null) {
      callback.accept(false);
      return;
    }
    var unused =
        peerServer
            .validate(HandshakeValidator.MAX_VERSION, peer, Direction.OUTGOING)
            .whenComplete((result, failure) ->
                sockets.runOnLoop(
                    () -> callback.accept(result == HandshakeValidator.HandshakeResult.ACCEPTED)));
  }

  /// Handles an inbound connection whose handshake was accepted.
  ///
  /// A member that has not restarted may still be sending on its current connection, because its
  /// dial can yet fail: the reply can be lost, or show that it has reached the wrong member.
  void onAccepted(MessageConnection connection) {
    MemberId peer = connection.peer();
    Optional.ofNullable(successors.get(peer)).ifPresent(older -> older.close(SUPERSEDED));
    MessageConnection current = incoming.get(peer);
    if (current != null
        && isMember(peer)
        && current.identity().boot().equals(connection.identity().boot())) {
      successors.put(peer, connection);
    } else {
      onPeerConnected(connection);
    }
  }

  private void onPeerConnected(MessageConnection connection) {
    setIncoming(connection);
    LOG.atInfo().addKeyValue("peer", connection.peer()).log("peer connected");
    PeerLink link = links.get(connection.peer());
    if (link != null) {
      link.onPeerUp();
    }
  }

  /// Handles the first message received on a connection.
  void onFirstMessage(MessageConnection connection) {
    if (successors.remove(connection.peer(), connection)) {
      onPeerConnected(connection);
    }
    PeerLink link = links.get(connection.peer());
    if (connection.dialedAddress().isPresent()) {
      setIncoming(connection);
    } else if (link != null) {
      link.onInboundAvailable(connection);
    }
  }

  /// Makes this the peer's current sending connection and stops reading from the previous one.
  private void setIncoming(MessageConnection connection) {
    MessageConnection previous = incoming.get(connection.peer());
    if (previous != null) {
      previous.close(SUPERSEDED);
    }
    incoming.put(connection.peer(), connection);
    listener.onConnected(connection.peer(), Direction.INCOMING);
    if (!isMember(connection.peer())) {
      unknownPeerLimiter.add(connection);
    }
  }

  /// Handles a closed connection.
  void onClosed(MessageConnection connection) {
    successors.remove(connection.peer(), connection);
    unknownPeerLimiter.remove(connection);
    if (introductions.remove(connection)) {
      dialIntroduced();
    }
    if (incoming.remove(connection.peer(), connection)) {
      LOG.atInfo().addKeyValue("peer", connection.peer()).log("peer disconnected");
      listener.onDisconnected(connection.peer(), Direction.INCOMING);
    }
  }

  /// Handles the use of an inbound connection for sending, because its peer cannot be dialed.
  void onFallback(MessageConnection connection) {
    requireServer().rememberClaim(connection.identity());
  }

  /// Delivers a Raft message, unless it shows that the histories have forked since the handshake.
  /// The next handshake then decides that.
  void deliver(Envelope envelope) {
    if (envelope.message() instanceof AppendEntries append
        && history().conflictsWith(append)
        && envelope.term() >= history().last().entry().term() /* not just a deposed leader */) {
      String reason = "the peer's log conflicts with applied entries";
      Optional.ofNullable(incoming.get(envelope.from())).ifPresent(from -> from.close(reason));
      Optional.ofNullable(links.get(envelope.from())).ifPresent(link -> link.reconnect(reason));
      return;
    }
    requireServer().deliver(envelope);
  }

  void deliver(MemberId from, ByteString payload) {
    requireServer().deliver(from, payload);
  }

  /// Notes that bytes have arrived from `from`.
  void onBytesReceived(MemberId from) {
    PeerLink link = links.get(from);
    if (link != null) {
      link.onBytesReceived();
    }
  }

  /// Handles a ping from `from`.
  void onPing(MemberId from, long pingId) {
    PeerLink link = links.get(from);
    if (link != null) {
      link.onPing(pingId);
    }
  }

  /// Handles a pong from `from`.
  void onPong(MemberId from, long pingId) {
    PeerLink link = links.get(from);
    if (link != null) {
      link.onPong(pingId);
    }
  }

  /// Handles a request from `from` to open a connection so that it can send a snapshot.
  void onSnapshotConnectionRequest(MemberId from) {
    requireServer().fetchSnapshot(from);
  }

  /// Returns the link to a peer, or null. Visible for testing.
  @Nullable PeerLink link(MemberId peer) {
    return links.get(peer);
  }
}
