package io.kvorum.server.admission;

import io.kvorum.common.Invariant;
import io.kvorum.server.admission.ConnectionAccount.ClientId;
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
/// **The problem.** In a FIFO queue, one client's backlog delays everyone. Taking turns is not
/// enough either, because one item can cost a thousand times as much as another, and the cost may
/// be known only afterward.
///
/// **The idea.** Each tenant and each connection is a *flow*, with a counter of the *service* that
/// it has received: the sum of the costs of its items. The flow with the lowest counter goes next.
/// An item's cost is reported after it has been served, so it can be measured rather than
/// estimated.
///
/// A flow that becomes active does not start at zero, or it would have the queue to itself until it
/// had caught up. It starts at the *virtual time*, which follows the counter of the flow that is
/// being served. It thus earns no credit for having been idle, and does not wait behind the others'
/// backlogs. All counters are reset whenever the queue becomes idle.
///
/// This is hierarchical start-time fair queuing (Goyal, Vin and Cheng, SIGCOMM 1996).
///
/// **An example.** Tenant A has a backlog of items that cost 10 each. After the first has been
/// served, A's counter is 10, and the virtual time is 5. Tenant B then arrives with items that cost
/// 2:
///
/// ```
/// served       A   B   B   B   A   B   B   B   B   B   A
/// A's counter  10              20                      30
/// B's counter      7   9   11      13  15  17  19  21
/// ```
///
/// B is served at once, and then five times for each time that A is, so both get the same service.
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
  ///
  /// @param isEligible tests a [Tenant]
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
    private long virtualTime; // the least service that a newly active child starts with
    private long service; // its starting point, plus the costs of its completed entries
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

    /// Returns the child that is about to get an entry. If it has none waiting, its service is
    /// raised to the virtual time.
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

    /// Returns the eligible child with waiting entries that has received the least service, and
    /// advances the virtual time to that service.
    ///
    /// An idle child is forgotten only here, once the others have caught up with it. If it were
    /// forgotten as soon as it became idle, a client could reset its counter by sending one
    /// expensive request at a time.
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

    /// Adds `cost` to the service of this flow and its ancestors.
    ///
    /// The parent's virtual time also advances, by about one child's share of the cost. Otherwise,
    /// in a steady stream of new connections, each would start at the same virtual time, and go
    /// ahead of the old connections forever.
    void charge(long cost) {
      if (parent != null) {
        parent.reorder(this, service + cost);
        parent.virtualTime += cost / (parent.children.size() + 1);
        parent.charge(cost);
      }
    }
  }
}
