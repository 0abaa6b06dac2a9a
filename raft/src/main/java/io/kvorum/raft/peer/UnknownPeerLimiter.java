package io.kvorum.raft.peer;

import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/// Limits the connections and memory used by all unknown peers combined.
///
/// A member must accept messages from peers outside its configuration, because that configuration
/// can be stale (thesis §4.1). Without peer certificates, any client can claim to be such a peer.
///
/// Confined to the event loop.
final class UnknownPeerLimiter {
  /// Larger than any realistic cluster.
  static final int MAX_CONNECTIONS = 16;

  private final long maxBytes;
  private final SequencedSet<MessageConnection> connections = new LinkedHashSet<>(); // oldest first

  UnknownPeerLimiter(PeerLimits limits) {
    this.maxBytes = Math.max(limits.frameBytes(), limits.messageBytes() / 4);
  }

  /// Adds a connection, closing the oldest one if the limit is exceeded.
  void add(MessageConnection connection) {
    connections.add(connection);
    if (connections.size() > MAX_CONNECTIONS) {
      connections.removeFirst().reject("too many connections from unknown members");
    }
  }

  /// Stops tracking a connection that has closed or whose peer is now a known member.
  void remove(MessageConnection connection) {
    connections.remove(connection);
  }

  /// Closes the connections with the largest partial messages until the rest fit within the budget.
  void enforceLimit() {
    while (!connections.isEmpty()
        && connections.stream().mapToLong(MessageConnection::pendingInboundBytes).sum()
            > maxBytes) {
      MessageConnection largest =
          Collections.max(
              connections, Comparator.comparingLong(MessageConnection::pendingInboundBytes));
      connections.remove(largest);
      largest.reject(
          "incomplete messages from unknown members exceed %d bytes".formatted(maxBytes));
    }
  }
}
