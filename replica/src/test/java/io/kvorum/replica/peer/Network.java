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
  private final Map<MemberId, Endpoint> members = new TreeMap<>();
  private final Queue<Sent> inFlight = new ArrayDeque<>();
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

  private record Endpoint(PeerRpc calls, PeerHandler handler) {}

  /// Adds a member whose incoming peer requests go to `handler`.
  public void join(MemberId member, PeerRpc calls, PeerHandler handler) {
    members.put(member, new Endpoint(calls, handler));
  }

  /// Returns the outbound transport of a member.
  public PeerRpc.Transport of(MemberId from) {
    return (to, bytes) -> {
      if (unreachable.contains(to)) {
        return false;
      }
      Sent sent = new Sent(from, to, bytes);
      all.add(sent);
      inFlight.add(sent);
      return true;
    };
  }

  /// Makes a member unreachable and drops the messages in flight to it.
  public void disconnect(MemberId to) {
    unreachable.add(to);
    inFlight.removeIf(sent -> sent.to().equals(to));
  }

  /// Drops all in-flight messages.
  public void dropInFlight() {
    inFlight.clear();
  }

  public void deliver() {
    while (!inFlight.isEmpty()) {
      Sent next = inFlight.remove();
      Endpoint receiver = members.get(next.to());
      if (receiver != null) {
        receiver.calls().onMessage(next.from(), next.bytes(), receiver.handler());
      }
    }
  }
}
