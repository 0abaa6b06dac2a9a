package io.kvorum.e2e.history;

import io.kvorum.common.check.LeaseChecker;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// The history of one lease, as observed by its owner and by a watcher of its keys. All timestamps
/// come from a clock shared by all clients.
public final class LeaseRecord {
  private final long id;
  private final long ttlNanos;
  private final List<String> keys;
  private final List<String> timingViolations = new ArrayList<>();
  private final LeaseChecker checker;

  /// Creates an empty record.
  ///
  /// @param keys the keys attached to the lease, which must never be overwritten
  public LeaseRecord(long id, long ttlNanos, List<String> keys) {
    this.id = id;
    this.ttlNanos = ttlNanos;
    this.keys = List.copyOf(keys);
    this.checker =
        new LeaseChecker(what -> timingViolations.add("lease %x %s".formatted(id, what)));
  }

  public List<String> keys() {
    return keys;
  }

  /// Records an acknowledged grant or keep-alive.
  public LeaseRecord recordRenewal(long invokedNanos) {
    checker.onRenewed(invokedNanos + ttlNanos);
    return this;
  }

  /// Records that the owner is about to revoke the lease.
  public LeaseRecord recordRevocation() {
    checker.beforeRevoke();
    return this;
  }

  /// Records evidence that the lease no longer exists: a keep-alive did not find it, or one of its
  /// keys was deleted.
  public LeaseRecord recordAbsent(long nanos) {
    checker.onEnded(nanos);
    return this;
  }

  /// Returns a violation if the lease expired too early.
  public List<String> timingViolations() {
    return timingViolations.stream().limit(1).toList();
  }

  /// Returns a violation unless the lease's keys were deleted in a single revision, or not at all.
  public List<String> atomicityViolations(CommittedHistory committed) {
    Set<Long> revisions = new TreeSet<>();
    Set<String> written = new TreeSet<>();
    Set<String> deleted = new TreeSet<>();
    for (long revision : committed.revisionsOf(keys)) {
      for (Change change : committed.changesAt(revision)) {
        if (!keys.contains(change.key())) {
          continue;
        }
        if (change.value().isPresent()) {
          written.add(change.key());
        } else {
          revisions.add(revision);
          deleted.add(change.key());
        }
      }
    }
    boolean isAllOrNothing = deleted.isEmpty() || deleted.equals(written);
    return revisions.size() <= 1 && isAllOrNothing
        ? List.of()
        : List.of(
            "keys of lease %x were not deleted atomically: attached %s, deleted %s in revisions %s"
                .formatted(id, written, deleted, revisions));
  }
}
