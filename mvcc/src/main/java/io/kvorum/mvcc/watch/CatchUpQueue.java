package io.kvorum.mvcc.watch;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Queue;
import java.util.SequencedMap;

/// The watcher groups that wait for a catch-up step. Tenants take turns, and so do the connections
/// of each tenant. The wait for a turn therefore depends on the number of busy tenants, but not on
/// how much any of them has queued.
final class CatchUpQueue {
  private final SequencedMap<String, Turn> turns = new LinkedHashMap<>();

  /// A tenant's groups by connection, and since when it has been waiting.
  private record Turn(SequencedMap<Long, Queue<WatcherGroup>> connections, long sinceNanos) {}

  void add(WatcherGroup group, long nowNanos) {
    WatchSink.Owner owner = group.stream().owner();
    turns
        .computeIfAbsent(owner.tenant(), tenant -> new Turn(new LinkedHashMap<>(), nowNanos))
        .connections()
        .computeIfAbsent(owner.connectionId(), id -> new ArrayDeque<>())
        .add(group);
  }

  boolean isEmpty() {
    return turns.isEmpty();
  }

  /// Returns the tenant whose turn is next. The queue must not be empty.
  String nextTenant() {
    return turns.firstEntry().getKey();
  }

  /// Returns how long the next tenant has waited for its turn, or 0 if there is none.
  long waitNanos(long nowNanos) {
    return isEmpty() ? 0 : nowNanos - turns.firstEntry().getValue().sinceNanos();
  }

  /// Removes the next group. The queue must not be empty.
  WatcherGroup remove(long nowNanos) {
    var tenant = turns.pollFirstEntry();
    var connections = tenant.getValue().connections();
    var connection = connections.pollFirstEntry();
    WatcherGroup group = connection.getValue().remove();
    if (!connection.getValue().isEmpty()) {
      connections.put(connection.getKey(), connection.getValue());
    }
    if (!connections.isEmpty()) {
      turns.put(tenant.getKey(), new Turn(connections, nowNanos));
    }
    return group;
  }
}
