package io.kvorum.raft.peer;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import java.util.Set;

/// Receives transport events. Methods may be called from event loops, the `peer-files` thread,
/// snapshot threads, or the thread that sent a dropped message. They must not block or throw.
public interface PeerListener {
  /// Messages to `peer` were dropped or its connection is down. Reported once per outage; after a
  /// drop, it is not reported again until the queue has drained.
  default void onUnreachable(MemberId peer) {}

  /// The process of `peer` has exited: a connection to it failed, and then all of its addresses
  /// refused new connections. Reported once per failed connection.
  default void onPeerDown(MemberId peer) {}

  /// `peer` rejected this member because it was permanently removed from the cluster. `voters`
  /// contains the current voters, or is empty if `peer` did not report them. Reported on every
  /// connection attempt.
  default void onRemoved(MemberId peer, Set<MemberId> voters) {}

  /// `entry` is now the latest that any dialed peer has applied. Reported before a message is sent
  /// to that peer.
  default void onPeerApplied(EntryId entry) {}

  /// This member's data directory cannot be used with `peer`, for `reason`. Reported on every
  /// connection attempt.
  default void onRejected(MemberId peer, String reason) {}

  /// `peer` shares this member's history, but remembers another store or a later start of it, so
  /// this member may have lost votes and entries (raft-M12). Reported along with [#onRejected].
  default void onRejectedAsStale(MemberId peer) {}

  /// `peer` belongs to another incarnation, so what it remembers of this member does not count.
  /// Reported along with [#onRejected].
  default void onDifferentIncarnation(MemberId peer) {}

  /// A peer outside the configuration has connected, but is not dialed and gets no vote, because
  /// this member's incarnation has no ID (raft-M19).
  default void onIntroductionIgnored() {}

  /// A fatal error: peer identities can no longer be persisted, or there is a bug. The member must
  /// stop.
  default void onFailure(Throwable cause) {}

  default void onConnected(MemberId peer, Direction direction) {}

  /// Follows every [#onConnected]. Not called for failed connection attempts.
  default void onDisconnected(MemberId peer, Direction direction) {}

  /// A connection attempt to `peer` failed or was rejected.
  default void onConnectFailed(MemberId peer) {}

  /// Reports the bytes written since the last call, counting only complete frames.
  default void onBytesSent(MemberId peer, long bytes) {}

  /// Reports the bytes received since the last call, counting only complete frames.
  default void onBytesReceived(MemberId peer, long bytes) {}

  /// Reports a ping's round-trip time, including queuing on both members.
  default void onRoundTrip(MemberId peer, long nanos) {}

  /// A message to `peer` was dropped because it is disconnected or its queue is full.
  default void onOutgoingDropped(MemberId peer) {}

  /// A message from `peer` was ignored because it had the wrong sender or recipient, or an unknown
  /// type.
  default void onIncomingDropped(MemberId peer) {}

  /// An inbound connection was closed before its handshake was accepted, or because of invalid
  /// input.
  default void onConnectionRejected(String reason) {}

  /// The direction of a connection, relative to this member.
  enum Direction {
    OUTGOING,
    INCOMING
  }
}
