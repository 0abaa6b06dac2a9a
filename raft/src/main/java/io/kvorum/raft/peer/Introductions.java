package io.kvorum.raft.peer;

import io.kvorum.raft.membership.MemberId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The peers that a member dials although they are not in its configuration (raft-M19).
///
/// **The problem.** A member that was down while a peer was added has no address for that peer. If
/// the two are the only quorum, it has to vote before it can receive the entry with the address. It
/// must not simply reply on the candidate's connection, because only by dialing its peers does it
/// learn that its volume was rolled back, and the peer that knows need not be the candidate.
///
/// **The idea.** An unknown peer that connects lists the members of its configuration. The member
/// dials all of them, as it would have at its start had it known them, so the checks and the votes
/// take the same path as between any other peers. An introduction lasts as long as its connection.
///
/// **An example.** The voters are C, D, and E, but C runs on a copy from before D and E were added.
/// It has lost a write that only it and D had stored. E introduces D and itself, and C dials both.
/// D rejects it as stale, so C does not vote for E.
///
/// Confined to the event loop.
final class Introductions {
  /// Larger than any realistic cluster.
  static final int MAX_PEERS = 16;

  /// The unknown members that were listed on each connection, oldest connection first.
  private final SequencedMap<MessageConnection, Map<MemberId, List<PeerAddress>>> byConnection =
      new LinkedHashMap<>();

  /// Replaces the introduction on `connection`. One that exceeds the limit by itself is ignored as
  /// a whole, because the member must not dial a candidate without also dialing the others.
  ///
  /// @return the oldest connections, if their introductions were dropped to stay within the limit.
  ///   The caller must close them, so that a real member introduces itself again
  List<MessageConnection> put(
      MessageConnection connection, Map<MemberId, List<PeerAddress>> members) {
    byConnection.remove(connection);
    if (members.size() <= MAX_PEERS) {
      byConnection.put(connection, members);
    }
    List<MessageConnection> evicted = new ArrayList<>();
    while (peers().size() > MAX_PEERS) {
      evicted.add(byConnection.pollFirstEntry().getKey());
    }
    return evicted;
  }

  /// Returns whether there was an introduction on `connection`.
  boolean remove(MessageConnection connection) {
    return byConnection.remove(connection) != null;
  }

  void clear() {
    byConnection.clear();
  }

  /// Returns each introduced peer with all of its addresses. The introductions can disagree,
  /// because any of them can be out of date.
  Map<MemberId, List<PeerAddress>> peers() {
    Map<MemberId, List<PeerAddress>> peers = new TreeMap<>();
    for (Map<MemberId, List<PeerAddress>> members : byConnection.values()) {
      members.forEach((member, addresses) -> peers.merge(member, addresses, Introductions::union));
    }
    peers.replaceAll((member, addresses) -> PeerAddress.sortTlsFirst(addresses));
    return peers;
  }

  private static List<PeerAddress> union(List<PeerAddress> one, List<PeerAddress> other) {
    Map<String, PeerAddress> byText = new TreeMap<>();
    Stream.concat(one.stream(), other.stream())
        .forEach(it -> byText.put(it.security() + " " + it, it));
    return List.copyOf(byText.values());
  }
}
