package io.kvorum.client;

import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/// A held lock, semaphore permit, or leadership. It is lost if the cluster does not hear from the
/// client for the [session TTL][ClientBuilder#sessionTtl], unless it is durable. Thread-safe.
///
/// A process can pause between checking [#isHeld] and acting on it. Write to the store through
/// [KeyValueStore#fencedBy], and pass the [#fencingToken] to any other resource.
public interface Permit extends AutoCloseable {
  /// A number that is greater than that of everyone who joined the queue earlier. A resource that
  /// is protected by a lock should reject any token lower than one it has already seen.
  long fencingToken();

  /// The key that exists while the permit is held, including any namespace. Its create revision is
  /// the fencing token.
  Bytes key();

  /// The lease of the session that holds the permit, or empty if the permit is durable. All of a
  /// client's permits share it.
  OptionalLong leaseId();

  /// Whether the permit is held, as far as the client can tell. This becomes false before the
  /// cluster expires the session.
  boolean isHeld();

  /// Completes with the reason if the permit is lost. Never completes if it is closed first.
  CompletionStage<ClientException> lost();

  /// Releases the permit, and waits up to the call timeout for the cluster to confirm that. The
  /// client keeps retrying in the background if necessary.
  @Override
  void close();
}
