package io.kvorum.e2e.history;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/// The history of one lease, as observed by its owner and by a watcher of its keys. All timestamps
/// come from a clock shared by all clients.
public final class LeaseRecord {
  /// An acknowledged grant or keep-alive.
  record Renewal(long invokedNanos, long returnedNanos) {}

  final long id;
  final long ttlNanos;
  final List<String> keys;
  final List<Renewal> renewals = new ArrayList<>();
  OptionalLong firstAbsentNanos = OptionalLong.empty();
  OptionalLong lastPresentNanos = OptionalLong.empty();
  boolean isRevoked;

  /// Creates an empty record.
  ///
  /// @param keys the keys attached to the lease, which must never be overwritten
  public LeaseRecord(long id, long ttlNanos, List<String> keys) {
    this.id = id;
    this.ttlNanos = ttlNanos;
    this.keys = List.copyOf(keys);
  }

  /// Records an acknowledged grant or keep-alive.
  public LeaseRecord recordRenewal(long invokedNanos, long returnedNanos) {
    renewals.add(new Renewal(invokedNanos, returnedNanos));
    return this;
  }

  /// Records that the owner revoked the lease.
  public LeaseRecord recordRevocation() {
    isRevoked = true;
    return this;
  }

  /// Records evidence that the lease no longer exists: a keep-alive did not find it, or one of its
  /// keys was deleted. The earliest observation wins.
  public LeaseRecord recordAbsent(long nanos) {
    firstAbsentNanos = OptionalLong.of(Math.min(nanos, firstAbsentNanos.orElse(nanos)));
    return this;
  }

  public List<String> keys() {
    return keys;
  }

  /// Records the latest evidence that the lease existed: a read invoked at this time found one of
  /// its keys.
  public LeaseRecord recordPresent(long nanos) {
    lastPresentNanos = OptionalLong.of(nanos);
    return this;
  }
}
