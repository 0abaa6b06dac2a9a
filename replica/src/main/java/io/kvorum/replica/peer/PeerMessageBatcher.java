package io.kvorum.replica.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import io.kvorum.common.Invariant;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.WireCodec;
import io.kvorum.replica.proto.peer.CallRequest;
import io.kvorum.replica.proto.peer.CallResponse;
import io.kvorum.replica.proto.peer.PeerMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Buffers outbound peer requests and responses. Each [#drain] packs those for the same member into
/// as few messages as the maximum message size allows.
///
/// The buffer is bounded indirectly, by the limits on in-flight outbound and inbound requests.
/// Thread-safe.
final class PeerMessageBatcher {
  /// The maximum encoding overhead of a field: two bytes for the tag and three for the length.
  private static final int FIELD_OVERHEAD_BYTES = 5;

  private final Object lock = new Object();

  @GuardedBy("lock")
  private Map<MemberId, Batch> batches = new TreeMap<>();

  /// A message and its recipient.
  record OutboundMessage(MemberId to, PeerMessage message) {}

  void add(MemberId to, CallRequest request) {
    checkSize(request);
    synchronized (lock) {
      batchFor(to).requests.add(request);
    }
  }

  void add(MemberId to, CallResponse response) {
    checkSize(response);
    synchronized (lock) {
      batchFor(to).responses.add(response);
    }
  }

  /// Drains the buffer, preserving the order for each member.
  List<OutboundMessage> drain() {
    Map<MemberId, Batch> drained;
    synchronized (lock) {
      if (batches.isEmpty()) {
        return List.of();
      }
      drained = batches;
      batches = new TreeMap<>();
    }
    List<OutboundMessage> messages = new ArrayList<>();
    drained.forEach((to, batch) -> pack(to, batch, messages));
    return List.copyOf(messages);
  }

  private static void pack(MemberId to, Batch batch, List<OutboundMessage> messages) {
    PeerMessage.Builder message = PeerMessage.newBuilder();
    int bytes = 0;
    for (CallResponse response : batch.responses) {
      bytes += FIELD_OVERHEAD_BYTES + response.getSerializedSize();
      if (bytes > WireCodec.MAX_SERVER_MESSAGE_BYTES) {
        messages.add(new OutboundMessage(to, message.build()));
        message.clear();
        bytes = FIELD_OVERHEAD_BYTES + response.getSerializedSize();
      }
      message.addResponses(response);
    }
    for (CallRequest request : batch.requests) {
      bytes += FIELD_OVERHEAD_BYTES + request.getSerializedSize();
      if (bytes > WireCodec.MAX_SERVER_MESSAGE_BYTES) {
        messages.add(new OutboundMessage(to, message.build()));
        message.clear();
        bytes = FIELD_OVERHEAD_BYTES + request.getSerializedSize();
      }
      message.addRequests(request);
    }
    messages.add(new OutboundMessage(to, message.build()));
  }

  private static void checkSize(MessageLite element) {
    Invariant.check(
        FIELD_OVERHEAD_BYTES + element.getSerializedSize() <= WireCodec.MAX_SERVER_MESSAGE_BYTES,
        "size of %d bytes exceeds the maximum peer message size",
        element.getSerializedSize());
  }

  @GuardedBy("lock")
  private Batch batchFor(MemberId to) {
    return batches.computeIfAbsent(to, key -> new Batch());
  }

  private static final class Batch {
    final List<CallRequest> requests = new ArrayList<>();
    final List<CallResponse> responses = new ArrayList<>();
  }
}
