package io.kvorum.client;

import java.util.concurrent.CompletionStage;

/// A lease that the client keeps alive. Its keys are deleted when it is closed or expires.
/// Thread-safe.
public interface Lease extends AutoCloseable {
  long id();

  /// Whether the lease is guaranteed to exist. This becomes false before the cluster expires it.
  boolean isAlive();

  /// Completes with the reason if the lease might have expired, was revoked by someone else, or the
  /// client was closed. Never completes if this lease is closed first.
  CompletionStage<ClientException> lost();

  /// Revokes the lease, and waits up to the call timeout for the cluster to confirm that, except in
  /// a callback. The client keeps retrying in the background if necessary.
  @Override
  void close();
}
