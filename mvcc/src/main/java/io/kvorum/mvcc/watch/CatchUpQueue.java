package io.kvorum.mvcc.watch;

import static java.util.Objects.requireNonNull;

import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.SequencedMap;
import java.util.SequencedSet;

/// The watcher groups that wait for a catch-up step, or for a read. Tenants take turns, and so do
/// the connections of each tenant. The wait for a turn therefore depends on the number of busy
/// tenants, but not on how much any of them has queued.
final class CatchUpQueue {
  private final SequencedMap<String, Turn> turns = new LinkedHashMap<>();
  private final IdentityHashMap<WatcherGroup, WatchSink.Owner> owners = new IdentityHashMap<>();

  /// A tenant's groups by connection, and since when it has been waiting.
  private record Turn(
      SequencedMap<Long, SequencedSet<WatcherGroup>> connections, long sinceNanos) {}

  void add(WatcherGroup group, long nowNanos) {
    WatchSink.Owner owner = group.stream().owner();
    owners.put(group, owner);
    turns
        .computeIfAbsent(owner.tenant(), tenant -> new Turn(new LinkedHashMap<>(), nowNanos))
        .connections()
        .computeIfAbsent(owner.connectionId(), id -> new LinkedHashSet<>())
        .add(group);
  }

  /// Removes a group, if it is in the queue.
  void cancel(WatcherGroup group) {
    WatchSink.Owner owner = owners.remove(group);
    if (owner == null) {
      return;
    }
    var connections = requireNonNull(turns.get(owner.tenant())).connections();
    SequencedSet<WatcherGroup> groups = requireNonNull(connections.get(owner.connectionId()));
    groups.remove(group);
    if (groups.isEmpty()) {
      connections.remove(owner.connectionId());
    }
    if (connections.isEmpty()) {
      turns.remove(owner.tenant());
    }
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
    WatcherGroup group = connection.getValue().removeFirst();
    owners.remove(group);
    if (!connection.getValue().isEmpty()) {
      connections.put(connection.getKey(), connection.getValue());
    }
    if (!connections.isEmpty()) {
      turns.put(tenant.getKey(), new Turn(connections, nowNanos));
    }
    return group;
  }
}
