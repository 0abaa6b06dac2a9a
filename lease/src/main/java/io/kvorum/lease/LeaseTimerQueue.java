package io.kvorum.lease;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/// A min-heap of per-lease timers, optimized for timers that are frequently postponed.
///
/// Postponing a timer only updates its slot and leaves the heap entry in place. When that entry
/// comes due, the slot is requeued with its new time. A lease therefore costs one heap operation
/// per TTL, no matter how often it is renewed.
///
/// An entry is added only when a timer is rescheduled to an earlier time. The old entry becomes
/// stale and is skipped when it reaches the top. Stale entries are purged once they outnumber live
/// ones, so the heap size is at most about twice the number of scheduled slots.
final class LeaseTimerQueue {
  /// The due time of an unscheduled slot.
  static final long NEVER = Long.MAX_VALUE;

  /// Smaller heaps are not worth purging.
  private static final int PURGE_THRESHOLD_ENTRIES = 64;

  private final PriorityQueue<Entry> heap =
      new PriorityQueue<>(
          Comparator.comparingLong(Entry::atNanos).thenComparing(entry -> entry.slot().lease.id()));
  private int scheduledSlots;

  /// A single timer for a lease.
  static final class Slot {
    final ActiveLease lease;
    private long dueNanos = NEVER;
    private long queuedNanos = NEVER;

    Slot(ActiveLease lease) {
      this.lease = lease;
    }
  }

  private record Entry(long atNanos, Slot slot) {
    boolean isCurrent() {
      return slot.dueNanos != NEVER && slot.queuedNanos == atNanos;
    }
  }

  /// Schedules the slot for `atNanos`, replacing any previous time.
  void schedule(Slot slot, long atNanos) {
    if (atNanos == NEVER) {
      cancel(slot);
      return;
    }
    if (slot.dueNanos == NEVER) {
      scheduledSlots++;
    }
    slot.dueNanos = atNanos;
    if (atNanos < slot.queuedNanos) {
      enqueue(slot);
      purgeStale();
    }
  }

  /// Unschedules the slot.
  void cancel(Slot slot) {
    if (slot.dueNanos != NEVER) {
      slot.dueNanos = NEVER;
      slot.queuedNanos = NEVER;
      scheduledSlots--;
      purgeStale();
    }
  }

  /// Removes and returns up to `max` due leases, earliest first. Their slots become unscheduled.
  List<ActiveLease> pollDue(long nowNanos, int max) {
    List<ActiveLease> due = new ArrayList<>();
    while (due.size() < max && !heap.isEmpty() && heap.element().atNanos() <= nowNanos) {
      Entry entry = heap.remove();
      if (!entry.isCurrent()) {
        continue;
      }
      Slot slot = entry.slot();
      if (slot.dueNanos <= nowNanos) {
        slot.dueNanos = NEVER;
        slot.queuedNanos = NEVER;
        scheduledSlots--;
        due.add(slot.lease);
      } else {
        enqueue(slot);
      }
    }
    return due;
  }

  /// Returns the number of heap entries, including stale ones.
  int heapSize() {
    return heap.size();
  }

  private void enqueue(Slot slot) {
    slot.queuedNanos = slot.dueNanos;
    heap.add(new Entry(slot.queuedNanos, slot));
  }

  private void purgeStale() {
    if (heap.size() > 2 * scheduledSlots + PURGE_THRESHOLD_ENTRIES) {
      Collection<Entry> liveEntries = heap.stream().filter(Entry::isCurrent).toList();
      heap.clear();
      heap.addAll(liveEntries);
    }
  }
}
