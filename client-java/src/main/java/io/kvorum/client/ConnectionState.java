package io.kvorum.client;

/// Whether a client can reach its cluster.
public enum ConnectionState {
  /// The first connection attempts have not finished.
  CONNECTING,
  /// The client is connected to at least one member, which does not imply a quorum.
  CONNECTED,
  /// No member is reachable. The client keeps trying.
  DISCONNECTED,
  /// The client has been closed.
  CLOSED
}
