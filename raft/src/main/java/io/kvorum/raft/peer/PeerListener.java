package io.kvorum.raft.peer;

import io.kvorum.raft.membership.MemberId;
import java.util.Set;

/// What the transport reports to its member. The calls come from event loops, from `peer-files`,
/// from the threads that send and receive snapshots, and from threads whose message was dropped.
/// They must not block and must not throw.
public interface PeerListener {
  /// Messages to `peer` were dropped, or its connection is down. Reported once per outage. After a
  /// drop it is reported again only if the queue was empty in between.
  default void unreachable(MemberId peer) {}

  /// The process of `peer` has ended: a connection to one of its addresses broke, and then all of
  /// them refused a new one. Reported once per broken connection.
  default void gone(MemberId peer) {}

  /// The peer `by` refuses this member, because it was removed from the cluster for good. `voters`
  /// are the current voters, or nobody if `by` does not name them. Reported again with every
  /// attempt to connect.
  default void removed(MemberId by, Set<MemberId> voters) {}

  /// The peer `by` rejects this member's data directory. `reason` has the cause and the remedy.
  /// Reported again with every attempt to connect.
  default void rejected(MemberId by, String reason) {}

  /// The member must stop: what it knows of its peers can no longer be made durable, or the program
  /// has a bug.
  default void failed(Throwable cause) {}

  default void connected(MemberId peer, Direction direction) {}

  /// Follows every [#connected]. Not called for failed attempts to connect.
  default void disconnected(MemberId peer, Direction direction) {}

  /// An attempt to connect to `peer` failed or was refused.
  default void failedToConnect(MemberId peer) {}

  /// Bytes of whole frames that were written to the connection since the last call.
  default void sent(MemberId peer, long bytes) {}

  /// Bytes of whole frames that arrived since the last call.
  default void received(MemberId peer, long bytes) {}

  /// The time from a ping to its answer, which includes the queues of both members.
  default void roundTrip(MemberId peer, long nanos) {}

  /// A message to `peer` was dropped, because there was no connection or no room.
  default void droppedOutgoing(MemberId peer) {}

  /// A message on the connection of `peer` was ignored: it names another sender or another
  /// receiver, or is of an unknown kind.
  default void droppedIncoming(MemberId peer) {}

  /// An incoming connection was closed before its handshake was accepted, or because of what it
  /// sent.
  default void refusedConnection(String reason) {}

  /// Seen from this member.
  enum Direction {
    OUTGOING,
    INCOMING
  }
}
