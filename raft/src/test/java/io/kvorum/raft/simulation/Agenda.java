package io.kvorum.raft.simulation;

import java.util.PriorityQueue;

/// The virtual clock and event queue. Events are ordered by time, with ties in insertion order.
final class Agenda {
  private record Due(long atMicros, long order, Event event) implements Comparable<Due> {
    @Override
    public int compareTo(Due other) {
      int byTime = Long.compare(atMicros, other.atMicros);
      return byTime != 0 ? byTime : Long.compare(order, other.order);
    }
  }

  private final PriorityQueue<Due> due = new PriorityQueue<>(256);
  private long order;
  private long nowMicros;

  long nowMicros() {
    return nowMicros;
  }

  void after(long delayMicros, Event event) {
    due.add(new Due(nowMicros + Math.max(0, delayMicros), order++, event));
  }

  /// Advances time to the next event and returns it. The queue is never empty because ticks recur.
  Event next() {
    Due next = due.remove();
    nowMicros = next.atMicros();
    return next.event();
  }
}
