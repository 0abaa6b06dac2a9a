package io.kvorum.raft.peer;

import io.kvorum.raft.proto.Envelope;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The send queue for one peer, with two priority lanes. Heartbeats, pings and their replies go
/// first, so they wait only for bytes already in flight and never behind megabytes of appends. All
/// other messages are FIFO. Each lane has its own limit so that neither can starve the other of
/// capacity.
///
/// Any thread can add messages; only the link's event loop removes them.
final class OutgoingQueue {
  /// Additional heartbeats are useless to a peer that is already this far behind.
  private static final int MAX_URGENT_MESSAGES = 64;

  private final Lane urgent = new Lane(MAX_URGENT_MESSAGES, Long.MAX_VALUE);
  private final Lane normal;

  OutgoingQueue(int maxMessages, long maxBytes) {
    this.normal = new Lane(maxMessages, maxBytes);
  }

  /// Adds a message, or returns false if its lane is full.
  boolean offer(Envelope message) {
    return switch (message.getMessageCase()) {
      case HEARTBEAT_REQUEST, HEARTBEAT_REPLY, PING, PONG -> urgent.offer(message);
      default -> normal.offer(message);
    };
  }

  /// The next message to send, or null if there is none.
  @Nullable Envelope poll() {
    Envelope next = urgent.poll();
    return next != null ? next : normal.poll();
  }

  /// The next urgent message, or null if there is none.
  @Nullable Envelope pollUrgent() {
    return urgent.poll();
  }

  void clear() {
    while (poll() != null) {
      // discard: the connection is closed
    }
  }

  int messages() {
    return urgent.messages.get() + normal.messages.get();
  }

  /// The total encoded size of the queued messages.
  long bytes() {
    return urgent.bytes.get() + normal.bytes.get();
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
      int newMessageCount = messages.incrementAndGet();
      long newBytes = bytes.addAndGet(size);
      boolean fits = newMessageCount <= maxMessages && newBytes - size < maxBytes;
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
