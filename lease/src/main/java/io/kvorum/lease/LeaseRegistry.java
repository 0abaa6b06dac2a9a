package io.kvorum.lease;

import java.util.Collection;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// The replicated table of granted leases. It is identical on all members that have applied the
/// same log, and holds no deadlines.
///
/// Confined to the `apply` thread.
public final class LeaseRegistry {
  private final NavigableMap<LeaseId, GrantedLease> leases = new TreeMap<>();

  /// Returns the lease with the given ID, if it exists.
  public Optional<GrantedLease> find(LeaseId id) {
    return Optional.ofNullable(leases.get(id));
  }

  /// Returns whether a lease with the given ID exists.
  public boolean contains(LeaseId id) {
    return leases.containsKey(id);
  }

  /// Adds a lease. Its ID must not be in use.
  public void grant(GrantedLease lease) {
    GrantedLease previous = leases.putIfAbsent(lease.id(), lease);
    if (previous != null) {
      throw new IllegalStateException("lease " + lease.id() + " already exists");
    }
  }

  /// Removes a lease and returns it, or empty if it does not exist.
  public Optional<GrantedLease> revoke(LeaseId id) {
    return Optional.ofNullable(leases.remove(id));
  }

  /// Sets the remaining TTL of a lease. Returns the updated lease, or empty if no lease with that
  /// generation exists or the value is unchanged.
  public Optional<GrantedLease> setRemainingTtl(
      LeaseId id, LeaseGeneration generation, long remainingMillis) {
    return findWithGeneration(id, generation)
        .flatMap(lease -> replace(lease.withRemainingMillis(remainingMillis)));
  }

  /// Resets a lease to its full TTL. See [#setRemainingTtl] for the return value.
  public Optional<GrantedLease> clearRemainingTtl(LeaseId id, LeaseGeneration generation) {
    return findWithGeneration(id, generation).flatMap(lease -> replace(lease.withFullTtl()));
  }

  /// Returns a view of all leases, ordered by ID. It is valid until the next modification.
  public Collection<GrantedLease> all() {
    return Collections.unmodifiableCollection(leases.values());
  }

  /// The number of granted leases.
  public int size() {
    return leases.size();
  }

  private Optional<GrantedLease> findWithGeneration(LeaseId id, LeaseGeneration generation) {
    return find(id).filter(lease -> lease.generation().equals(generation));
  }

  private Optional<GrantedLease> replace(GrantedLease lease) {
    GrantedLease previous = leases.put(lease.id(), lease);
    return lease.equals(previous) ? Optional.empty() : Optional.of(lease);
  }
}
