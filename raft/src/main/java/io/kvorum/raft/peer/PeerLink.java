package io.kvorum.raft.peer;

import io.kvorum.raft.Envelope;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerListener.Direction;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends messages to one peer over one connection at a time. The connection is normally outbound;
/// while the peer cannot be dialed, the link falls back to the peer's inbound connection.
///
/// Delivery is at most once: queued messages are dropped when the connection closes, and so are new
/// ones until it is reestablished (decision 5). Confined to the event loop, except for [#send],
/// which touches only the queue and the flags.
final class PeerLink {
  private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

  private final PeerLinks links;
  private final MemberId peer;
  private final OutgoingQueue queue;
  private final PeerDialer dialer;
  private final RoundTripProber roundTripProber;

  private final AtomicBoolean isDrainScheduled = new AtomicBoolean();
  private final AtomicBoolean isReportedUnreachable = new AtomicBoolean();
  private volatile boolean isAcceptingMessages; // whether there is a connection

  private @Nullable MessageConnection connection; // null unless connected
  private @Nullable MessageConnection inbound; // the latest one opened by the peer
  private boolean isIntroduced; // whether the peer has asked for an introduction on the connection
  private boolean isSilent; // whether nothing has arrived since the pings timed out
  private boolean isClosed;

  PeerLink(PeerLinks links, MemberId peer, Backoff backoff) {
    PeerLimits limits = links.sockets().limits();
    this.links = links;
    this.peer = peer;
    this.queue = new OutgoingQueue(limits.queueMessages(), limits.queueBytes());
    this.dialer = new PeerDialer(links, this, peer, backoff);
    this.roundTripProber =
        new RoundTripProber(
            links.sockets().loop(),
            links.self().bootEpoch() << Integer.SIZE,
            limits.unansweredPings(),
            new ProbedLink());
  }

  /// Queues the message, or drops it and reports the peer as unreachable. Never blocks.
  ///
  /// @return false if the message was dropped
  boolean send(Envelope envelope) {
    if (!isAcceptingMessages) {
      drop();
      return false;
    }
    return send(WireCodec.encode(envelope));
  }

  /// Queues an already encoded message, with the same semantics.
  boolean send(io.kvorum.raft.proto.Envelope message) {
    int maxBytes = links.sockets().limits().messageBytes();
    if (message.getSerializedSize() > maxBytes) {
      LOG.atError()
          .addKeyValue("peer", peer)
          .addKeyValue("bytes", message.getSerializedSize())
          .addKeyValue("limit", maxBytes)
          .log("dropping oversized message to peer");
      drop();
      return false;
    }
    if (!isAcceptingMessages || !queue.offer(message)) {
      drop();
      return false;
    }
    scheduleDrain();
    return true;
  }

  /// Pings and pongs are sent on a best-effort basis, since more of them follow.
  private final class ProbedLink implements RoundTripProber.Link {
    @Override
    public void sendPing(long pingId) {
      send(WireCodec.encodePing(links.self().member(), peer, pingId));
    }

    @Override
    public void sendPong(long pingId) {
      send(WireCodec.encodePong(links.self().member(), peer, pingId));
    }

    @Override
    public void onRoundTrip(long nanos) {
      links.listener().onRoundTrip(peer, nanos);
    }

    @Override
    public void onUnresponsive() {
      LOG.atWarn().addKeyValue("peer", peer).log("peer does not respond to pings; reconnecting");
      isSilent = true;
      reconnect("no response to pings");
    }
  }

  /// Notes that bytes have arrived from the peer, on any message connection.
  void onBytesReceived() {
    isSilent = false;
    roundTripProber.onBytesReceived();
  }

  /// Replies to a ping from the peer.
  void onPing(long pingId) {
    roundTripProber.onPing(pingId);
  }

  /// Handles a pong from the peer. Thread-safe.
  void onPong(long pingId) {
    links.sockets().runOnLoop(() -> roundTripProber.onPong(pingId));
  }

  private void drop() {
    links.listener().onOutgoingDropped(peer);
    reportUnreachable();
  }

  private void reportUnreachable() {
    if (isReportedUnreachable.compareAndSet(false, true)) {
      links.listener().onUnreachable(peer);
    }
  }

  /// Schedules a queue drain on the event loop.
  void scheduleDrain() {
    if (isDrainScheduled.compareAndSet(false, true)) {
      links.sockets().runOnLoop(this::drain);
    }
  }

  private void drain() {
    isDrainScheduled.set(false);
    MessageConnection activeConnection = connection;
    if (activeConnection == null) {
      return;
    }
    try {
      long written = activeConnection.write(queue);
      if (written > 0) {
        links.listener().onBytesSent(peer, written);
      }
      if (queue.messages() == 0) {
        isReportedUnreachable.set(false);
      }
    } catch (OutOfMemoryError e) {
      activeConnection.close("failed to allocate a buffer: " + e.getMessage());
    } catch (RuntimeException e) {
      activeConnection.close("failed to encode a message");
      links.listener().onFailure(e);
    }
  }

  /// Updates the peer's addresses. An open connection stays, because the peer may not listen on the
  /// new ones until it restarts.
  void updateAddresses(List<PeerAddress> addresses) {
    if (!isClosed) {
      dialer.updateAddresses(addresses);
    }
  }

  /// Handles an inbound connection from the peer. This proves that the peer is up, so it is dialed
  /// immediately.
  void onPeerUp() {
    if (!isConnected()) {
      dialer.redialNow();
    }
  }

  /// Registers an inbound connection, already in use by the peer, as a fallback for sending.
  void onInboundAvailable(MessageConnection activeConnection) {
    inbound = activeConnection;
    isSilent = false;
    if (dialer.hasFailed()) {
      fallBackToInbound();
    }
  }

  /// Falls back to the peer's inbound connection when none of its addresses can be dialed. Does
  /// nothing if the link is connected, or if there is no usable one. That of a hung peer is still
  /// open, but would make it look connected.
  void fallBackToInbound() {
    if (isConnected()
        || inbound == null
        || isSilent
        || !inbound.isWritable()
        || !dialer.canSendOn(inbound)) {
      return;
    }
    LOG.atInfo()
        .addKeyValue("peer", peer)
        .log("falling back to inbound connection to send messages to peer");
    links.onFallback(inbound);
    activate(inbound);
  }

  /// Starts sending on `activeConnection`.
  void activate(MessageConnection activeConnection) {
    queue.clear(); // a racing sender may have queued a message for the previous connection
    isReportedUnreachable.set(false);
    connection = activeConnection;
    activeConnection.attach(this);
    isAcceptingMessages = true;
    links.listener().onConnected(peer, Direction.OUTGOING);
    roundTripProber.start();
    scheduleDrain();
  }

  /// Tells a peer that does not know this member where to dial it and the other members (raft-M19).
  ///
  /// The introduction bypasses the queue, where a heartbeat could overtake it. The peer would reply
  /// to that on this connection, which is then closed as superseded when the peer dials.
  void introduceOn(MessageConnection newConnection) {
    isIntroduced = newConnection.tryWrite(links.introductionFor(peer));
  }

  /// Updates the introduction, if the peer has asked for one, because the members have changed.
  void reintroduce() {
    if (isIntroduced) {
      send(links.introductionFor(peer));
    }
  }

  /// Handles the closing of the active connection.
  void onConnectionClosed(MessageConnection closedConnection, String reason) {
    connection = null;
    isIntroduced = false;
    roundTripProber.stop();
    isAcceptingMessages = false;
    queue.clear();
    if (!isClosed) {
      reportUnreachable();
    }
    LOG.atInfo()
        .addKeyValue("peer", peer)
        .addKeyValue("reason", reason)
        .log("connection to peer closed");
    links.listener().onDisconnected(peer, Direction.OUTGOING);
    if (!isClosed) {
      dialer.onConnectionLost(closedConnection);
    }
  }

  /// Closes the connection, if there is one. The link then reconnects as after any other failure.
  void reconnect(String reason) {
    if (connection != null) {
      connection.close(reason);
    }
  }

  Optional<MessageConnection> connection() {
    return Optional.ofNullable(connection);
  }

  boolean isConnected() {
    return connection != null;
  }

  boolean hasOutboundConnection() {
    return connection != null && connection.dialedAddress().isPresent();
  }

  /// Returns why the peer cannot be connected, if its protocol version is the reason. Thread-safe.
  Optional<ProtocolMismatch> protocolMismatch() {
    return dialer.protocolMismatch();
  }

  void close() {
    isClosed = true;
    dialer.cancel();
    if (connection != null) {
      connection.close("the peer was removed or this member is shutting down");
    }
  }

  /// The number of queued messages.
  int queuedMessages() {
    return queue.messages();
  }

  /// The total encoded size of the queued messages.
  long queuedBytes() {
    return queue.bytes();
  }
}
