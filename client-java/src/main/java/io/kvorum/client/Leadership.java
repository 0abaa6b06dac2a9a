package io.kvorum.client;

import java.util.Optional;
import java.util.concurrent.CompletionStage;

/// A candidacy in an election, which campaigns in the background and wins any number of terms.
/// Thread-safe.
///
/// A campaign that fails is retried with backoff if the failure can heal, as after an outage, an
/// exceeded quota, or a rejected password, permission, or certificate. Elections interoperate with
/// `etcdctl elect` and Go's `concurrency.Election`.
public interface Leadership extends Subscription {
  /// Whether this candidate leads, as far as the client can tell; see [Permit#isHeld].
  default boolean isLeader() {
    return permit().isPresent();
  }

  /// Returns the permit of the current term, or empty if this candidate does not lead. Closing the
  /// permit ends only that term, and the candidate joins the queue again.
  Optional<Permit> permit();

  /// Completes once the candidate has resigned and its task has exited: normally if this handle or
  /// the client was closed or the task returned, and otherwise with a permanent rejection such as
  /// `TOO_LARGE`, which is also logged.
  @Override
  CompletionStage<Void> done();

  /// Stops campaigning. A leader interrupts its task, and resigns only after the task has exited.
  /// Waits up to the call timeout for that, except in a callback or in the task itself.
  @Override
  void close();
}
