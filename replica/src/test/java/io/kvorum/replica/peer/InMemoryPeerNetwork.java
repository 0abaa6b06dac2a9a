package io.kvorum.replica.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proto.peer.PeerMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;

/// An in-memory network that delivers peer messages on demand.
public final class InMemoryPeerNetwork {
  private final Map<MemberId, PeerRpc> members = new TreeMap<>();
  private final Queue<SentMessage> inFlight = new ArrayDeque<>();
  private final Set<MemberId> unreachable = new HashSet<>();

  /// Every message sent, delivered or not.
  public final List<SentMessage> all = new ArrayList<>();

  record SentMessage(MemberId from, MemberId to, ByteString bytes) {
    PeerMessage message() {
      try {
        return PeerMessage.parseFrom(bytes);
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }
  }

  public void join(MemberId member, PeerRpc rpc) {
    members.put(member, rpc);
  }

  /// Returns the outbound transport of a member.
  public PeerRpc.Transport transportFor(MemberId from) {
    return (to, bytes) -> {
      if (unreachable.contains(to)) {
        return false;
      }
      SentMessage sentMessage = new SentMessage(from, to, bytes);
      all.add(sentMessage);
      inFlight.add(sentMessage);
      return true;
    };
  }

  /// Makes a member unreachable and drops the messages in flight to it.
  public void disconnect(MemberId to) {
    unreachable.add(to);
    inFlight.removeIf(sentMessage -> sentMessage.to().equals(to));
  }

  /// Drops all in-flight messages.
  public void dropInFlight() {
    inFlight.clear();
  }

  public void deliver() {
    while (!inFlight.isEmpty()) {
      SentMessage next = inFlight.remove();
      PeerRpc receiver = members.get(next.to());
      if (receiver != null) {
        receiver.onMessage(next.from(), next.bytes());
      }
    }
  }
}
