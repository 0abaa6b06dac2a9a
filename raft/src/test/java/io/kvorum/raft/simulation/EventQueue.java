package io.kvorum.raft.simulation;

import java.util.PriorityQueue;

/// The virtual clock and event queue. Events are ordered by time, with ties in insertion order.
final class EventQueue {
  private record ScheduledEvent(long atMicros, long order, Event event)
      implements Comparable<ScheduledEvent> {
    @Override
    public int compareTo(ScheduledEvent other) {
      int byTime = Long.compare(atMicros, other.atMicros);
      return byTime != 0 ? byTime : Long.compare(order, other.order);
    }
  }

  private final PriorityQueue<ScheduledEvent> due = new PriorityQueue<>(256);
  private long order;
  private long nowMicros;

  long nowMicros() {
    return nowMicros;
  }

  void schedule(long delayMicros, Event event) {
    due.add(new ScheduledEvent(nowMicros + Math.max(0, delayMicros), order++, event));
  }

  /// Advances time to the next event and returns it. The queue is never empty because ticks recur.
  Event next() {
    ScheduledEvent next = due.remove();
    nowMicros = next.atMicros();
    return next.event();
  }
}
