package io.kvorum.client;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.KvClient;
import io.kvorum.client.core.coordination.Contender;
import io.kvorum.client.core.coordination.LockHandle;
import io.kvorum.client.core.coordination.PermitHandle;
import io.kvorum.client.core.coordination.QueuedKey;
import io.kvorum.proto.etcd.RangeResponse;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/// Waits in the queue of a lock, semaphore, or election. A waiter that loses its session or its key
/// joins the queue again, at the back.
///
/// @param timeout the call timeout
record Coordinator(ClientRuntime runtime, SharedSession session, Duration timeout) {
  private static final Set<Reason> TRANSIENT =
      EnumSet.of(Reason.UNAVAILABLE, Reason.TIMEOUT, Reason.OVERLOADED, Reason.PERMIT_LOST);

  Optional<Permit> tryAcquire(Contender contender, Duration wait) {
    return acquire(contender, Deadline.after(wait)).map(this::permit);
  }

  Permit permit(PermitHandle handle) {
    return new DefaultPermit(runtime, handle, timeout, handle::release);
  }

  /// Returns the value of the first contender in a queue.
  Optional<String> leader(Contender contender) {
    runtime.checkOpen();
    KvClient kv = runtime.rpc().kv().withTimeout(timeout);
    for (long limit = 1; ; limit *= 2) {
      RangeResponse oldest =
          runtime.await(
              kv.get(QueuedKey.firstKeyRequest(contender.name()).limit(limit)),
              Outcome.NOT_APPLIED);
      Optional<String> leader =
          oldest.getKvsList().stream()
              .filter(contender::contendsWith)
              .findFirst()
              .map(stored -> stored.getValue().toStringUtf8());
      if (leader.isPresent() || !oldest.getMore()) {
        return leader;
      }
    }
  }

  /// Returns the acquired handle, or empty if others are still ahead at `waitDeadline`. The cluster
  /// has at least the call timeout to respond, however short the wait.
  ///
  /// @throws ClientException with the outcome `NOT_APPLIED`, because the caller has left the queue
  Optional<LockHandle> acquire(Contender contender, Deadline waitDeadline) {
    return acquire(contender, waitDeadline, () -> {});
  }

  /// Like [#acquire(Contender, Deadline)], but runs `onQueued` whenever it has joined the queue.
  Optional<LockHandle> acquire(Contender contender, Deadline waitDeadline, Runnable onQueued) {
    Deadline responseDeadline = waitDeadline.max(Deadline.after(timeout));
    while (true) {
      try {
        return attempt(contender, waitDeadline, responseDeadline, onQueued);
      } catch (ClientException e) {
        runtime.checkOpen();
        if (!TRANSIENT.contains(e.reason()) || responseDeadline.hasPassed()) {
          throw Failures.withOutcome(e, Outcome.NOT_APPLIED);
        }
      }
    }
  }

  private Optional<LockHandle> attempt(
      Contender contender, Deadline waitDeadline, Deadline responseDeadline, Runnable onQueued) {
    Deadline sessionDeadline = responseDeadline.min(Deadline.after(timeout));
    LockHandle handle = session.get(sessionDeadline.remaining()).enqueue(contender);
    try {
      runtime.await(handle.enqueued(), responseDeadline.remaining(), Outcome.NOT_APPLIED);
    } catch (ClientException e) {
      handle.close();
      throw e;
    }
    if (!handle.acquired().isCompletedExceptionally()) {
      onQueued.run();
    }
    try {
      return awaitFront(handle, waitDeadline) ? Optional.of(handle) : Optional.empty();
    } catch (ClientException e) {
      if (e.reason() == Reason.TIMEOUT) {
        handle.close();
        return Optional.empty();
      }
      ClientRuntime.awaitRelease(handle.release(), timeout);
      throw e;
    }
  }

  /// Returns true if the handle has been acquired, and false if it has left the queue.
  private boolean awaitFront(LockHandle handle, Deadline waitDeadline) {
    try {
      runtime.await(handle.acquired().copy(), waitDeadline.remaining(), Outcome.NOT_APPLIED);
      return true;
    } catch (ClientException e) {
      if (e.reason() != Reason.TIMEOUT) {
        throw e;
      }
    }
    boolean isAcquired = runtime.await(handle.stopWaiting(), timeout, Outcome.NOT_APPLIED);
    runtime.checkOpen();
    return isAcquired;
  }
}
