package io.kvorum.raft.peer;

import io.kvorum.raft.Envelope;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerListener.Direction;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends messages to one peer over one connection at a time. The connection is normally outbound;
/// if the peer cannot be dialed, the link falls back to the peer's inbound connection.
///
/// Delivery is at most once: queued messages are dropped when the connection closes, and so are new
/// ones until it is reestablished (decision 8). Confined to the event loop, except for [#send],
/// which touches only the queue and the flags.
final class PeerLink {
  private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

  private final PeerLinks links;
  private final MemberId peer;
  private final OutgoingQueue queue;
  private final PeerDialler dialler;
  private final Pings pings;

  private final AtomicBoolean isDrainScheduled = new AtomicBoolean();
  private final AtomicBoolean isReportedUnreachable = new AtomicBoolean();
  private volatile boolean takesMessages; // whether there is a connection

  private @Nullable MessageConnection connection; // null unless connected
  private @Nullable MessageConnection theirs; // the latest one opened by the peer
  private boolean isClosed;

  PeerLink(PeerLinks links, MemberId peer, Backoff backoff) {
    PeerLimits limits = links.sockets().limits();
    this.links = links;
    this.peer = peer;
    this.queue = new OutgoingQueue(limits.queueMessages(), limits.queueBytes());
    this.dialler = new PeerDialler(links, this, peer, backoff);
    this.pings =
        new Pings(
            links.sockets().loop(),
            links.self().bootEpoch() << Integer.SIZE,
            this::ping,
            nanos -> links.listener().roundTrip(peer, nanos));
  }

  /// Queues the message, or drops it and reports the peer as unreachable. Never blocks.
  ///
  /// @return false if the message was dropped
  boolean send(Envelope envelope) {
    if (!takesMessages) {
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
    if (!takesMessages || !queue.offer(message)) {
      drop();
      return false;
    }
    wake();
    return true;
  }

  private void ping(long number) {
    // A dropped ping is harmless; another one follows.
    send(WireCodec.encodePing(links.self().member(), peer, number));
  }

  /// Replies to a ping from the peer. Thread-safe.
  void pinged(long number) {
    send(WireCodec.encodePong(links.self().member(), peer, number)); // best effort
  }

  /// Handles a pong from the peer. Thread-safe.
  void ponged(long number) {
    links.sockets().onLoop(() -> pings.answered(number));
  }

  private void drop() {
    links.listener().droppedOutgoing(peer);
    reportUnreachable();
  }

  private void reportUnreachable() {
    if (isReportedUnreachable.compareAndSet(false, true)) {
      links.listener().unreachable(peer);
    }
  }

  /// Schedules a queue drain on the event loop.
  void wake() {
    if (isDrainScheduled.compareAndSet(false, true)) {
      links.sockets().onLoop(this::drain);
    }
  }

  private void drain() {
    isDrainScheduled.set(false);
    MessageConnection open = connection;
    if (open == null) {
      return;
    }
    try {
      long written = open.write(queue);
      if (written > 0) {
        links.listener().sent(peer, written);
      }
      if (queue.messages() == 0) {
        isReportedUnreachable.set(false);
      }
    } catch (OutOfMemoryError e) {
      open.end("failed to allocate a buffer: " + e.getMessage());
    } catch (RuntimeException e) {
      open.end("a message could not be encoded");
      links.listener().failed(e);
    }
  }

  /// Updates the peer's addresses.
  void locate(List<PeerAddress> where) {
    if (isClosed) {
      return;
    }
    dialler.locate(where);
    if (connection != null && !dialler.allows(connection)) {
      connection.end("its addresses have changed");
    }
  }

  /// Handles an inbound connection from the peer. This proves that the peer is up, so it is dialed
  /// immediately.
  void appeared() {
    if (!isConnected()) {
      dialler.hurry();
    }
  }

  /// Registers an inbound connection that the peer is actively using as a fallback for sending.
  void offered(MessageConnection open) {
    theirs = open;
    if (!isConnected() && dialler.hasFailed() && fallsBack()) {
      dialler.rest();
    }
  }

  /// Falls back to the peer's inbound connection when none of its addresses can be dialed. Returns
  /// false if there is no usable one.
  boolean fallsBack() {
    if (theirs == null || !theirs.isWritable() || !dialler.allows(theirs)) {
      return false;
    }
    LOG.atInfo()
        .addKeyValue("peer", peer)
        .log("messages to peer use the connection opened by the peer");
    use(theirs);
    return true;
  }

  /// Starts sending on `open`.
  void use(MessageConnection open) {
    queue.clear(); // a racing sender may have queued a message for the previous connection
    isReportedUnreachable.set(false);
    connection = open;
    open.carry(this);
    takesMessages = true;
    links.listener().connected(peer, Direction.OUTGOING);
    pings.begin();
    wake();
  }

  /// Handles the closing of the active connection.
  void ended(MessageConnection ending, String reason) {
    connection = null;
    pings.end();
    takesMessages = false;
    queue.clear();
    if (!isClosed) {
      reportUnreachable();
    }
    LOG.atInfo()
        .addKeyValue("peer", peer)
        .addKeyValue("reason", reason)
        .log("connection to peer closed");
    links.listener().disconnected(peer, Direction.OUTGOING);
    if (!isClosed) {
      dialler.lost(ending);
    }
  }

  /// Closes the connection, if there is one. The link then reconnects as after any other failure.
  void reconnect(String reason) {
    if (connection != null) {
      connection.end(reason);
    }
  }

  boolean isConnected() {
    return connection != null;
  }

  void close() {
    isClosed = true;
    dialler.rest();
    if (connection != null) {
      connection.end("the peer was removed or this member is shutting down");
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
