package io.kvorum.raft.node;

import io.kvorum.raft.Envelope;

/// Sends the messages of a member to the others. Called by the thread `raft` only; must not block.
@FunctionalInterface
public interface RaftPeers {
  /// For a member that has no peers.
  RaftPeers NONE = member -> false;

  /// Sends a message, or loses it. The offer of a snapshot is never sent here. Messages to one peer
  /// may overtake each other, and may arrive twice, except forwarded proposals (raft-B2).
  ///
  /// @return false if the message was lost at once: it will certainly not arrive
  boolean send(Envelope envelope);
}
