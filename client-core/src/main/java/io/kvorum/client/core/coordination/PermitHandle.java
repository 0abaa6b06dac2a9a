package io.kvorum.client.core.coordination;

import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// A key that has reached the front of its queue: a [LockHandle], which is tied to a session, or a
/// [DurablePermit], which is not. Thread-safe.
public interface PermitHandle {
  QueuedKey queuedKey();

  /// The lease that the key is attached to, if any.
  OptionalLong lease();

  /// Whether the permit is held, as far as the client can tell.
  boolean isHeld();

  /// Completes with the reason if the permit is lost. Never completes if it is released first.
  CompletableFuture<LockLostException> lost();

  /// Deletes the key, and retries in the background if necessary. The future completes when there
  /// is nothing left to retry. Canceling it has no effect.
  CompletableFuture<Void> release();
}
