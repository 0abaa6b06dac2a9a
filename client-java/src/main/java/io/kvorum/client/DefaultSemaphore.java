package io.kvorum.client;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.core.coordination.Contender;
import io.kvorum.client.core.coordination.DurablePermit;
import io.kvorum.client.core.coordination.LockHandle;
import io.kvorum.client.core.coordination.QueuedKey;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// The implementation of [DistributedSemaphore].
final class DefaultSemaphore implements DistributedSemaphore {
  private final Coordinator coordinator;
  private final ClientRuntime runtime;
  private final Contender contender;

  DefaultSemaphore(Coordinator coordinator, Contender contender) {
    this.coordinator = coordinator;
    this.runtime = coordinator.runtime();
    this.contender = contender;
  }

  @Override
  public Optional<Permit> tryAcquire(Duration wait) {
    return coordinator.tryAcquire(contender, wait);
  }

  @Override
  public Optional<Permit> tryAcquireDurable(String holder, Duration wait) {
    Contender durable = contender.heldBy(holder);
    Deadline deadline = Deadline.after(wait);
    runtime.checkOpen();
    Optional<QueuedKey> detached =
        await(DurablePermit.find(runtime.rpc(), durable), Outcome.NOT_APPLIED);
    while (detached.isEmpty()) {
      Optional<LockHandle> acquired = coordinator.acquire(durable, deadline);
      if (acquired.isEmpty()) {
        return Optional.empty();
      }
      // Closing the handle deletes the key only if it is still attached to the session.
      try (LockHandle handle = acquired.get()) {
        detached = await(DurablePermit.detach(runtime.rpc(), handle.queuedKey()), Outcome.UNKNOWN);
      }
    }
    return detached.map(key -> coordinator.permit(runtime.durablePermits().track(durable, key)));
  }

  @Override
  public boolean releaseDurable(String holder) {
    runtime.checkOpen();
    return await(
        DurablePermit.releaseAll(runtime.rpc(), contender.heldBy(holder)), Outcome.UNKNOWN);
  }

  /// @param ifFailed the outcome of any failure, since the last attempt says nothing about the ones
  ///   before it
  private <T> T await(CompletableFuture<T> retried, Outcome ifFailed) {
    try {
      return runtime.await(retried, coordinator.timeout(), ifFailed);
    } catch (ClientException e) {
      throw Failures.withOutcome(e, ifFailed);
    }
  }
}
