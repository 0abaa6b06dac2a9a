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

/// Keeps the standby's leases equal to the source's. A watch does not report grants or revocations,
/// so they have to be polled, and each lease's TTL takes a call of its own. There are three
/// methods, from the cheapest to the most thorough:
///
/// - [#copyFor] runs before events are applied, so that no key refers to an unknown lease.
/// - [#reconcileIds] runs every second, and finds the revoked leases, and those without keys.
/// - [#reconcileAll] runs during a promotion, when the fence keeps the leases from changing.
///
/// Only the granted TTL is copied. A standby does not expire leases, but applies the deletions that
/// their expiry causes on the source.
///
/// @param confirmSource throws if the source is no longer the cluster that the standby has copied
record LeaseReconciler(
    MvccStore store, Capacity capacity, SourceCluster source, Runnable confirmSource) {
  /// Collects changes, and proposes them in steps of bounded size.
  static final class Changes {
    /// The most changes in one step. At about 20 bytes each, that is comparable to a step of
    /// events.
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

  /// Compares the IDs of the leases, and copies the grants and revocations that this reveals.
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

  /// Compares the TTL of every lease as well as its ID. That finds a lease that was revoked and
  /// granted again between two polls, with the same ID but another TTL.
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

  /// Proposes the grants and revocations that make the leases in `remote` the same on the standby.
  ///
  /// @param remote TTLs on the source by ID, with 0 for a lease that does not exist there
  /// @param local TTLs on the standby by ID
  private void propose(Map<Long, Long> remote, Map<Long, Long> local) {
    Changes changes = new Changes(source.steps());
    remote.forEach((id, ttlSeconds) -> {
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
