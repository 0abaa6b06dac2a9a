package io.kvorum.e2e.history;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/// The life of one lease, as its owner and a watcher of its keys saw it. All times are from the
/// clock that all clients share.
public final class LeaseRecord {
  /// An acknowledged grant or keep-alive.
  record Renewal(long invokedNanos, long returnedNanos) {}

  final long id;
  final long ttlNanos;
  final List<String> keys;
  final List<Renewal> renewals = new ArrayList<>();
  OptionalLong goneNanos = OptionalLong.empty();
  OptionalLong aliveNanos = OptionalLong.empty();
  boolean isRevoked;

  /// Begins the record.
  ///
  /// @param keys the keys attached to the lease; they are never written again
  public LeaseRecord(long id, long ttlNanos, List<String> keys) {
    this.id = id;
    this.ttlNanos = ttlNanos;
    this.keys = List.copyOf(keys);
  }

  /// Records that the grant or a keep-alive was acknowledged.
  public LeaseRecord renewed(long invokedNanos, long returnedNanos) {
    renewals.add(new Renewal(invokedNanos, returnedNanos));
    return this;
  }

  /// Records that the owner has revoked the lease.
  public LeaseRecord revoked() {
    isRevoked = true;
    return this;
  }

  /// Records a sign that the lease has ended: a keep-alive did not find it, or one of its keys was
  /// deleted. The earliest sign counts.
  public LeaseRecord goneAt(long nanos) {
    goneNanos = OptionalLong.of(Math.min(nanos, goneNanos.orElse(nanos)));
    return this;
  }

  public List<String> keys() {
    return keys;
  }

  /// Records the last sign that the lease was alive: a read that began at this time still found one
  /// of its keys.
  public LeaseRecord aliveAt(long nanos) {
    aliveNanos = OptionalLong.of(nanos);
    return this;
  }
}
