package io.kvorum.server.health.metrics;

import io.kvorum.raft.membership.MemberId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Bounds the values of a label that identifies a peer. A handshake can claim any member ID, and a
/// series is never removed. Thread-safe.
final class PeerLabels {
  static final int MAX_PEERS = 256;

  private final Map<MemberId, String> labels = new ConcurrentHashMap<>();

  /// Returns the peer's ID in hexadecimal, or `other` if [#MAX_PEERS] peers were seen before it.
  String of(MemberId peer) {
    String label = labels.get(peer);
    return label != null ? label : assign(peer);
  }

  private synchronized String assign(MemberId peer) {
    if (labels.size() < MAX_PEERS) {
      labels.put(peer, peer.toString());
    }
    return labels.getOrDefault(peer, "other");
  }
}
