package io.kvorum.replica.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proto.peer.Note;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;

/// An in-memory network that delivers peer messages on demand.
public final class Network {
  private final Map<MemberId, Joined> members = new TreeMap<>();
  private final Queue<Sent> underWay = new ArrayDeque<>();
  private final Set<MemberId> unreachable = new HashSet<>();

  /// Every message sent, delivered or not.
  public final List<Sent> all = new ArrayList<>();

  record Sent(MemberId from, MemberId to, ByteString bytes) {
    Note note() {
      try {
        return Note.parseFrom(bytes);
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }
  }

  private record Joined(PeerCalls calls, PeerHandler answers) {}

  /// @param answers handles incoming peer requests
  public void join(MemberId member, PeerCalls calls, PeerHandler answers) {
    members.put(member, new Joined(calls, answers));
  }

  /// Returns the outbound transport of a member.
  public PeerCalls.Transport of(MemberId from) {
    return (to, bytes) -> {
      if (unreachable.contains(to)) {
        return false;
      }
      Sent sent = new Sent(from, to, bytes);
      all.add(sent);
      underWay.add(sent);
      return true;
    };
  }

  /// Makes a member unreachable and drops the messages in flight to it.
  public void cut(MemberId to) {
    unreachable.add(to);
    underWay.removeIf(sent -> sent.to().equals(to));
  }

  /// Drops all in-flight messages.
  public void lose() {
    underWay.clear();
  }

  public void deliver() {
    while (!underWay.isEmpty()) {
      Sent next = underWay.remove();
      Joined receiver = members.get(next.to());
      if (receiver != null) {
        receiver.calls().noted(next.from(), next.bytes(), receiver.answers());
      }
    }
  }
}
