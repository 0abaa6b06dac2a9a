package io.kvorum.raft.peer;

import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/// The budget that the connections of all unknown peers share.
///
/// A member must accept messages from peers outside its configuration, because its configuration
/// may be stale (thesis §4.1). Without peer certificates, anybody can claim to be such a peer.
///
/// Owned by the event loop.
final class UnknownPeers {
  /// More than any cluster has members.
  static final int MAX_CONNECTIONS = 16;

  private final long maxBytes;
  private final SequencedSet<MessageConnection> connections = new LinkedHashSet<>(); // oldest first

  UnknownPeers(PeerLimits limits) {
    this.maxBytes = Math.max(limits.frameBytes(), limits.messageBytes() / 4);
  }

  /// Adds a connection, and closes the oldest one if there are too many.
  void add(MessageConnection connection) {
    connections.add(connection);
    if (connections.size() > MAX_CONNECTIONS) {
      connections.removeFirst().refuse("too many connections from unknown members");
    }
  }

  /// The connection has ended, or its peer has turned out to be a member.
  void remove(MessageConnection connection) {
    connections.remove(connection);
  }

  /// Closes the connections with the longest incomplete messages until the others fit the budget.
  void enforceLimit() {
    while (!connections.isEmpty()
        && connections.stream().mapToLong(MessageConnection::announcedBytes).sum() > maxBytes) {
      MessageConnection largest =
          Collections.max(connections, Comparator.comparingLong(MessageConnection::announcedBytes));
      connections.remove(largest);
      largest.refuse(
          "incomplete messages from unknown members exceed %d bytes".formatted(maxBytes));
    }
  }
}
