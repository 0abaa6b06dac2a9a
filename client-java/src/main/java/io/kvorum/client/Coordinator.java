package io.kvorum.client;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.coordination.Contender;
import io.kvorum.client.core.coordination.LockHandle;
import io.kvorum.client.core.coordination.PermitHandle;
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

  DefaultPermit permit(PermitHandle handle) {
    return new DefaultPermit(runtime, handle, timeout);
  }

  /// Returns the acquired handle, or empty if others are still ahead at `waitDeadline`. The cluster
  /// has at least the call timeout to respond, however short the wait.
  ///
  /// @throws ClientException with the outcome `NOT_APPLIED`, because the caller has left the queue
  Optional<LockHandle> acquire(Contender contender, Deadline waitDeadline) {
    Deadline responseDeadline = waitDeadline.max(Deadline.after(timeout));
    while (true) {
      try {
        return attempt(contender, waitDeadline, responseDeadline);
      } catch (ClientException e) {
        runtime.checkOpen();
        if (!TRANSIENT.contains(e.reason()) || responseDeadline.hasPassed()) {
          throw Failures.withOutcome(e, Outcome.NOT_APPLIED);
        }
      }
    }
  }

  private Optional<LockHandle> attempt(
      Contender contender, Deadline waitDeadline, Deadline responseDeadline) {
    Deadline sessionDeadline = responseDeadline.min(Deadline.after(timeout));
    LockHandle handle = session.get(sessionDeadline.remaining()).enqueue(contender);
    try {
      runtime.await(handle.enqueued(), responseDeadline.remaining(), Outcome.NOT_APPLIED);
    } catch (ClientException e) {
      handle.close();
      throw e;
    }
    try {
      return Optional.of(
          runtime.await(handle.acquired(), waitDeadline.remaining(), Outcome.NOT_APPLIED));
    } catch (ClientException e) {
      ClientRuntime.awaitRelease(handle.release(), timeout);
      if (e.reason() == Reason.TIMEOUT) {
        return Optional.empty();
      }
      throw e;
    }
  }
}
