package io.kvorum.server.pipeline.admission;

import io.kvorum.common.Invariant;
import io.kvorum.server.pipeline.admission.ConnectionAccount.ClientId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A queue that serves the least-served tenant first, and within a tenant the least-served
/// connection. Each connection's items stay in FIFO order, unless it is [reversed][#reverse].
///
/// This is hierarchical start-time fair queuing (Goyal, Vin and Cheng, SIGCOMM 1996). An item's
/// cost is reported after it has been served, so it can be measured rather than estimated. A newly
/// active client starts at the current virtual time: it earns no credit for being idle and does not
/// wait behind other clients' backlogs. The service history is reset whenever the queue becomes
/// idle.
///
/// Not thread-safe.
public final class FairQueue<T> {
  private static final Comparator<FairQueue<?>.Flow> BY_SERVICE =
      Comparator.<FairQueue<?>.Flow>comparingLong(flow -> flow.service)
          .thenComparingLong(flow -> flow.sequence);

  private final Flow root = new Flow(null, "");
  private long lastSequence;

  /// A handle to a queued item.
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

  /// Appends an item to its client's queue.
  public Entry add(ClientId client, T item) {
    Flow connection = root.activate(client.tenant()).activate(client.connectionId());
    Entry entry = new Entry(connection, item);
    connection.entries.add(entry);
    connection.adjustCounts(1, 0);
    return entry;
  }

  public boolean isEmpty() {
    return root.waiting == 0;
  }

  /// Returns the next entry of an eligible tenant, without removing it.
  public Optional<Entry> peek(Predicate<Object> isEligible) {
    return root.leastServed(isEligible)
        .flatMap(tenant -> tenant.leastServed(connectionId -> true))
        .map(Flow::nextEntry);
  }

  /// Serves the connection of a queued entry newest first, until it has no entries left.
  public void reverse(Entry entry) {
    entry.connection.isReversed = true;
  }

  /// Removes and returns the next entry. The caller must [#complete] it.
  public Entry take() {
    return take(peek(tenant -> true).orElseThrow());
  }

  Entry take(Entry next) {
    next.connection.entries.remove(next);
    next.connection.adjustCounts(-1, 1);
    return next;
  }

  /// Charges the cost of a dequeued entry. Any unit works as long as all entries use the same one.
  public void complete(Entry entry, long cost) {
    entry.connection.adjustCounts(0, -1);
    entry.connection.charge(cost);
    resetIfIdle();
  }

  /// Removes a queued entry without serving it.
  public void remove(Entry entry) {
    Invariant.check(entry.connection.entries.remove(entry), "the entry is not queued");
    entry.connection.adjustCounts(-1, 0);
    resetIfIdle();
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

    @SuppressWarnings("HashCollisions") // tenants and connection IDs are comparable
    private final Map<Object, Flow> children = new HashMap<>();

    private final NavigableSet<Flow> byService = new TreeSet<>(BY_SERVICE);
    private final SequencedSet<Entry> entries = new LinkedHashSet<>();
    private long virtualTime; // the start tag of a newly active child
    private long service;
    private long sequence; // breaks ties in favor of the flow that has waited longer
    private int waiting;
    private int running;
    private boolean isReversed;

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

    /// Idle children are retained until the others catch up. Otherwise a client could shed its debt
    /// by sending one expensive request at a time.
    Optional<Flow> leastServed(Predicate<Object> isEligible) {
      for (Iterator<Flow> iterator = byService.iterator(); iterator.hasNext(); ) {
        Flow child = iterator.next();
        if (child.isIdle()) {
          iterator.remove();
          children.remove(child.key);
        } else if (child.waiting > 0 && isEligible.test(child.key)) {
          virtualTime = Math.max(virtualTime, child.service);
          return Optional.of(child);
        }
      }
      return Optional.empty();
    }

    Entry nextEntry() {
      return isReversed ? entries.getLast() : entries.getFirst();
    }

    void adjustCounts(int waitingDelta, int runningDelta) {
      for (Flow flow = this; flow != null; flow = flow.parent) {
        flow.waiting += waitingDelta;
        flow.running += runningDelta;
      }
      isReversed &= waiting > 0;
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
