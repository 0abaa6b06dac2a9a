package io.kvorum.raft.peer;

import io.kvorum.raft.proto.Envelope;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The messages that wait for one peer, in two lanes. Heartbeats, pings and their answers go first,
/// so that they wait for what is in flight but never for megabytes of appends. All other messages
/// keep their order. Each lane has its own limit, so that neither takes the other's room.
///
/// Any thread adds messages; the event loop of the link removes them.
final class OutgoingQueue {
  /// If a peer is this many heartbeats behind, further ones do not help it.
  private static final int URGENT_MESSAGES = 64;

  private final Lane urgent = new Lane(URGENT_MESSAGES, Long.MAX_VALUE);
  private final Lane ordinary;

  OutgoingQueue(int maxMessages, long maxBytes) {
    this.ordinary = new Lane(maxMessages, maxBytes);
  }

  /// Adds a message. Returns false if there is no room for it.
  boolean offer(Envelope message) {
    return switch (message.getMessageCase()) {
      case HEARTBEAT_REQUEST, HEARTBEAT_REPLY, PING, PONG -> urgent.offer(message);
      default -> ordinary.offer(message);
    };
  }

  /// The next message to send, or null if there is none.
  @Nullable Envelope poll() {
    Envelope next = urgent.poll();
    return next != null ? next : ordinary.poll();
  }

  /// The next urgent message, or null if there is none.
  @Nullable Envelope pollUrgent() {
    return urgent.poll();
  }

  void clear() {
    while (poll() != null) {
      // dropped, because its connection has ended
    }
  }

  int messages() {
    return urgent.messages.get() + ordinary.messages.get();
  }

  /// The encoded bytes of all messages that wait.
  long bytes() {
    return urgent.bytes.get() + ordinary.bytes.get();
  }

  private static final class Lane {
    private final int maxMessages;
    private final long maxBytes;
    private final Queue<Envelope> queue = new ConcurrentLinkedQueue<>();
    private final AtomicInteger messages = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();

    Lane(int maxMessages, long maxBytes) {
      this.maxMessages = maxMessages;
      this.maxBytes = maxBytes;
    }

    boolean offer(Envelope message) {
      int size = message.getSerializedSize();
      int messagesThen = messages.incrementAndGet();
      long bytesThen = bytes.addAndGet(size);
      boolean fits = messagesThen <= maxMessages && bytesThen - size < maxBytes;
      if (fits) {
        queue.add(message);
      } else {
        messages.decrementAndGet();
        bytes.addAndGet(-size);
      }
      return fits;
    }

    @Nullable Envelope poll() {
      Envelope next = queue.poll();
      if (next != null) {
        messages.decrementAndGet();
        bytes.addAndGet(-next.getSerializedSize());
      }
      return next;
    }
  }
}
