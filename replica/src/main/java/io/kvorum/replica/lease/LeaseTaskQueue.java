package io.kvorum.replica.lease;

/// The bounded queue through which lease requests reach the apply thread, which owns all lease
/// state.
public interface LeaseTaskQueue {
  /// Enqueues a client request without blocking. Thread-safe.
  OfferResult offer(Task request);

  /// A task for the apply thread. It can run while a write batch is open.
  @FunctionalInterface
  interface Task {
    void run(long nowNanos);
  }

  /// Whether a request was enqueued.
  enum OfferResult {
    ACCEPTED,
    FULL,
    CLOSED
  }
}
