package io.kvorum.standby;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.replica.proto.command.StandbyStep;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Gives the standby the leases of its source, which watches do not report.
///
/// @param confirmSource throws unless the source still is the cluster that it was
record LeaseReconciler(
    MvccStore store, Capacity capacity, SourceCluster source, Runnable confirmSource) {
  /// Collects changes, and proposes them in steps of bounded size.
  static final class Changes {
    private static final int MAX_LEASES = 10_000;

    private final StepProposer steps;
    private final StandbyStep.Leases.Builder pending = StandbyStep.Leases.newBuilder();

    Changes(StepProposer steps) {
      this.steps = steps;
    }

    void grant(long id, long ttlSeconds) {
      pending.addGranted(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds));
      flushAt(MAX_LEASES);
    }

    void revoke(long id) {
      pending.addRevoked(id);
      flushAt(MAX_LEASES);
    }

    void flush() {
      flushAt(1);
    }

    private void flushAt(int leases) {
      if (pending.getGrantedCount() + pending.getRevokedCount() >= leases) {
        steps.propose(StandbyStep.newBuilder().setLeases(pending));
        pending.clear();
      }
    }
  }

  /// Copies the leases that `events` refer to and that the standby lacks.
  void copyFor(List<Event> events) {
    List<Long> missing;
    try (ReadTxn txn = store.read()) {
      missing =
          events.stream()
              .map(event -> event.getKv().getLease())
              .distinct()
              .filter(id -> id != 0 && !txn.hasLease(id))
              .toList();
    }
    capacity.checkLeases(store.leaseCount() + missing.size());
    propose(source.leaseTtls(missing), Map.of());
  }

  /// Copies the grants and revocations since the last call.
  void reconcileIds() {
    Map<Long, Long> local = localTtls();
    Set<Long> remote = source.leaseIds();
    reconcile(
        Stream.concat(
            remote.stream().filter(id -> !local.containsKey(id)),
            local.keySet().stream().filter(id -> !remote.contains(id))),
        remote.size(),
        local);
  }

  /// Also compares every TTL, because a client can reuse an ID between two polls.
  void reconcileAll() {
    Map<Long, Long> local = localTtls();
    Set<Long> remote = source.leaseIds();
    reconcile(
        Stream.concat(remote.stream(), local.keySet().stream()).distinct(), remote.size(), local);
  }

  private void reconcile(Stream<Long> idsToCheck, int remoteCount, Map<Long, Long> local) {
    capacity.checkLeases(remoteCount);
    Map<Long, Long> remote = source.leaseTtls(idsToCheck.toList());
    if (!remote.isEmpty()) {
      confirmSource.run();
      propose(remote, local);
    }
  }

  private void propose(Map<Long, Long> remote, Map<Long, Long> local) {
    Changes changes = new Changes(source.steps());
    remote.forEach(
        (id, ttlSeconds) -> {
          if (id != 0 && ttlSeconds > 0 && !ttlSeconds.equals(local.get(id))) {
            changes.grant(id, ttlSeconds);
          } else if (ttlSeconds <= 0 && local.containsKey(id)) {
            changes.revoke(id);
          }
        });
    changes.flush();
  }

  private Map<Long, Long> localTtls() {
    Map<Long, Long> ttls = new TreeMap<>();
    store.leases().forEach(lease -> ttls.put(lease.id(), lease.ttlSeconds()));
    return ttls;
  }
}
