package io.kvorum.raft.node;

import io.kvorum.raft.Envelope;

/// Sends Raft messages to other members. Called only on the `peer` thread and must not block.
@FunctionalInterface
public interface RaftMessageSender {
  /// Drops all messages; for a member without peers.
  RaftMessageSender NONE = envelope -> false;

  /// Sends a message on a best-effort basis. Snapshot offers are never sent through this method.
  /// Messages can be reordered and, except for forwarded proposals, duplicated (raft-B2).
  ///
  /// @return false if the message was dropped immediately and is guaranteed not to arrive
  boolean send(Envelope envelope);
}
