package io.kvorum.server.admission;

import io.kvorum.server.admission.ConnectionAccount.ClientId;
import org.jspecify.annotations.Nullable;

/// The memory for one upload, or its place in a [UploadQueue]. Thread-safe: the queue's lock guards
/// the fields.
public final class Reservation {
  private final UploadQueue queue;
  final Runnable onGranted;
  final long startNanos;
  final CallAccount call;
  final long bytes;
  final Runnable onPreempted;
  FairQueue<Reservation>.@Nullable Entry entry; // null unless it is in the fair queue
  long grantedNanos;
  boolean isReported; // as starved

  Reservation(
      UploadQueue queue,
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

  ClientId client() {
    return call.connection().client();
  }

  /// Releases the memory, or leaves the queue. Idempotent.
  public void release() {
    queue.release(this);
  }
}
