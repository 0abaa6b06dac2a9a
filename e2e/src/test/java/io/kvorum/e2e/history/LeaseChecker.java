package io.kvorum.e2e.history;

import io.kvorum.e2e.history.LeaseRecord.Renewal;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Checks that a lease lasted at least as long as its TTL guarantees, and not much longer
/// (spec/raft.md §6.2).
public final class LeaseChecker {
  private LeaseChecker() {}

  /// Returns a description of each violation, if any.
  ///
  /// @param graceNanos how long a lease may outlive its TTL: the sum of the election time, the
  ///   lease checkpoint interval and the expiry check interval
  public static List<String> violations(
      LeaseRecord lease, CommittedHistory committed, long graceNanos) {
    List<String> violations = new ArrayList<>();
    String name = "lease %x".formatted(lease.id);
    long minExpiryNanos = Long.MIN_VALUE;
    long maxExpiryNanos = Long.MIN_VALUE;
    for (Renewal renewal : lease.renewals) {
      minExpiryNanos = Math.max(minExpiryNanos, renewal.invokedNanos() + lease.ttlNanos);
      maxExpiryNanos =
          Math.max(maxExpiryNanos, renewal.returnedNanos() + lease.ttlNanos + graceNanos);
      if (lease.firstAbsentNanos.isPresent()
          && renewal.invokedNanos() > lease.firstAbsentNanos.getAsLong()) {
        violations.add(name + " was renewed after it had expired or been revoked");
      }
    }
    if (!lease.isRevoked
        && lease.firstAbsentNanos.isPresent()
        && lease.firstAbsentNanos.getAsLong() < minExpiryNanos) {
      violations.add(
          "%s expired %d ns too early"
              .formatted(name, minExpiryNanos - lease.firstAbsentNanos.getAsLong()));
    }
    if (lease.lastPresentNanos.isPresent() && lease.lastPresentNanos.getAsLong() > maxExpiryNanos) {
      violations.add(
          "%s lived %d ns too long"
              .formatted(name, lease.lastPresentNanos.getAsLong() - maxExpiryNanos));
    }
    violations.addAll(atomicityViolations(lease, committed));
    return violations;
  }

  /// Checks only that the lease's keys were deleted atomically, in a single revision. Ignores
  /// timing.
  public static List<String> atomicityViolations(LeaseRecord lease, CommittedHistory committed) {
    Set<Long> revisions = new TreeSet<>();
    Set<String> written = new TreeSet<>();
    Set<String> deleted = new TreeSet<>();
    committed
        .revisions()
        .forEach(
            (revision, changes) -> {
              for (Change change : changes) {
                if (lease.keys.contains(change.key())) {
                  if (change.value().isPresent()) {
                    written.add(change.key());
                  } else {
                    revisions.add(revision);
                    deleted.add(change.key());
                  }
                }
              }
            });
    boolean isAllOrNothing = deleted.isEmpty() || deleted.equals(written);
    return revisions.size() <= 1 && isAllOrNothing
        ? List.of()
        : List.of(
            "keys of lease %x were not deleted atomically: attached %s, deleted %s in revisions %s"
                .formatted(lease.id, written, deleted, revisions));
  }
}
