package io.kvorum.server.admission;

import io.kvorum.server.admission.ConnectionAccount.ClientId;
import org.jspecify.annotations.Nullable;

/// The memory for one message, or its place in a [ReservationQueue]. Thread-safe: the queue's lock
/// guards the fields.
public final class Reservation implements VictimRule.Holding {
  private final ReservationQueue queue;
  final Runnable onGranted;
  final long startNanos;
  CallAccount call;
  long bytes;
  Runnable onPreempted;
  FairQueue<Reservation>.@Nullable Entry entry; // null unless it is in the fair queue
  long grantedNanos;
  boolean isReported; // as starved

  Reservation(
      ReservationQueue queue,
      CallAccount call,
      long bytes,
      long startNanos,
      Runnable onGranted,
      Runnable onPreempted) {
    this.queue = queue;
    this.call = call;
    this.bytes = bytes;
    this.startNanos = startNanos;
    this.onGranted = onGranted;
    this.onPreempted = onPreempted;
  }

  @Override
  public ClientId client() {
    return call.connection().client();
  }

  @Override
  public long bytes() {
    return bytes;
  }

  /// Changes the size of a granted reservation, without waiting. It grows only as far as there is
  /// spare memory. Returns the new size, which is 0 unless the reservation is granted.
  public long resize(long wantedBytes) {
    return queue.resize(this, wantedBytes);
  }

  /// Makes another call hold the granted memory. Returns false if it has been preempted. Runs no
  /// callbacks, so the caller may hold a lock.
  public boolean transferTo(CallAccount holder, Runnable onHolderPreempted) {
    return queue.transfer(this, holder, onHolderPreempted);
  }

  /// Releases the memory, or leaves the queue. Idempotent.
  public void release() {
    queue.release(this);
  }
}
