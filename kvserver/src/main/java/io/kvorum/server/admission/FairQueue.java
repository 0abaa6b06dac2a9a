package io.kvorum.server.admission;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SequencedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A queue that serves the tenant that has received the least service so far, and within it the
/// connection that has received the least. The items of one connection stay in order.
///
/// This is hierarchical start-time fair queuing (Goyal, Vin and Cheng, SIGCOMM 1996). The cost of
/// an item is reported after it has been served, so it can be measured rather than estimated. A
/// client that starts to send begins at the current virtual time: it earns no credit by being idle,
/// and does not wait behind the backlog of others. Past service is forgotten whenever the queue
/// falls idle.
///
/// Not thread-safe.
public final class FairQueue<T> {
  private static final Comparator<FairQueue<?>.Flow> BY_SERVICE =
      Comparator.<FairQueue<?>.Flow>comparingLong(flow -> flow.service)
          .thenComparingLong(flow -> flow.sequence);

  private final Flow root = new Flow(null, "");
  private long lastSequence;

  /// An item's place in the queue.
  public final class Entry {
    private final Flow connection;
    private final T item;

    private Entry(Flow connection, T item) {
      this.connection = connection;
      this.item = item;
    }

    public T item() {
      return item;
    }
  }

  /// Appends an item to those of its client.
  public Entry add(ClientId client, T item) {
    Flow connection = root.activate(client.tenant()).activate(client.connectionId());
    Entry entry = new Entry(connection, item);
    connection.entries.add(entry);
    connection.count(1, 0);
    return entry;
  }

  /// The number of items that are waiting.
  public int size() {
    return root.waiting;
  }

  public boolean isEmpty() {
    return root.waiting == 0;
  }

  /// Returns the entry that is next in line. The queue must not be empty.
  public Entry peek() {
    return root.leastServed().leastServed().entries.getFirst();
  }

  /// Returns the newest entry of the client with the longest backlog. The queue must not be empty.
  public Entry lastOfLongestBacklog() {
    return root.longest().longest().entries.getLast();
  }

  /// Removes the entry that is next in line. The caller must [#complete] it.
  public Entry take() {
    Entry next = peek();
    next.connection.entries.remove(next);
    next.connection.count(-1, 1);
    return next;
  }

  /// Charges the cost of an entry that was taken, in any unit that all entries share.
  public void complete(Entry entry, long cost) {
    entry.connection.count(0, -1);
    entry.connection.charge(cost);
    resetIfIdle();
  }

  /// Removes an entry without serving it. Returns false if it was no longer waiting.
  public boolean remove(Entry entry) {
    if (!entry.connection.entries.remove(entry)) {
      return false;
    }
    entry.connection.count(-1, 0);
    resetIfIdle();
    return true;
  }

  private void resetIfIdle() {
    if (root.isIdle()) {
      root.children.clear();
      root.byService.clear();
      root.virtualTime = 0;
    }
  }

  /// A node of the hierarchy: the root, a tenant, or a connection. Only connections have entries.
  private final class Flow {
    private final @Nullable Flow parent;
    private final Object key;
    private final Map<Object, Flow> children = new HashMap<>();
    private final NavigableSet<Flow> byService = new TreeSet<>(BY_SERVICE);
    private final SequencedSet<Entry> entries = new LinkedHashSet<>();
    private long virtualTime; // the service at which a child starts
    private long service;
    private long sequence; // breaks ties in favor of the flow that has waited longer
    private int waiting;
    private int running;

    Flow(@Nullable Flow parent, Object key) {
      this.parent = parent;
      this.key = key;
    }

    boolean isIdle() {
      return waiting == 0 && running == 0;
    }

    Flow activate(Object childKey) {
      Flow child = children.computeIfAbsent(childKey, key -> new Flow(this, childKey));
      if (child.waiting == 0) {
        reorder(child, Math.max(child.service, virtualTime));
      }
      return child;
    }

    private void reorder(Flow child, long childService) {
      byService.remove(child);
      child.service = childService;
      child.sequence = ++lastSequence;
      byService.add(child);
    }

    /// Idle children are kept until the others have caught up with them. Otherwise a client could
    /// shed its debt by sending one expensive request at a time.
    Flow leastServed() {
      Iterator<Flow> ordered = byService.iterator();
      Flow child = ordered.next();
      while (child.waiting == 0) {
        if (child.isIdle()) {
          ordered.remove();
          children.remove(child.key);
        }
        child = ordered.next();
      }
      virtualTime = Math.max(virtualTime, child.service);
      return child;
    }

    Flow longest() {
      return Collections.max(byService, Comparator.comparingInt(child -> child.waiting));
    }

    void count(int moreWaiting, int moreRunning) {
      for (Flow flow = this; flow != null; flow = flow.parent) {
        flow.waiting += moreWaiting;
        flow.running += moreRunning;
      }
    }

    /// Virtual time also advances with each charge, so that a steady stream of new connections
    /// cannot starve the old ones.
    void charge(long cost) {
      if (parent != null) {
        parent.reorder(this, service + cost);
        parent.virtualTime += cost / (parent.children.size() + 1);
        parent.charge(cost);
      }
    }
  }
}
