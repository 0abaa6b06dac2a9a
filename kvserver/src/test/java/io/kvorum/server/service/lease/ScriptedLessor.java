package io.kvorum.server.service.lease;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// A lessor whose requests the test completes, in any order.
public final class ScriptedLessor implements Lessor {
  private final BlockingQueue<PendingRequest<?>> pending = new LinkedBlockingQueue<>();

  /// A request awaiting its response.
  public record PendingRequest<T>(Object subject, Executor loop, Callback<T> callback) {
    public void respond(T response) {
      loop.execute(() -> callback.onSuccess(response));
    }

    void fail(LeaseFailure failure) {
      loop.execute(() -> callback.onFailure(failure));
    }
  }

  @Override
  public void keepAlive(LeaseId lease, Executor loop, Callback<KeepAliveResult> callback) {
    pending.add(new PendingRequest<>(lease, loop, callback));
  }

  @Override
  public void timeToLive(LeaseId lease, Executor loop, Callback<TimeToLiveResult> callback) {
    pending.add(new PendingRequest<>(lease, loop, callback));
  }

  int waitingCount() {
    return pending.size();
  }

  /// Waits for the next request and returns it. The caller must know its type.
  @SuppressWarnings("unchecked")
  public <T> PendingRequest<T> next() {
    try {
      PendingRequest<?> next = pending.poll(20, TimeUnit.SECONDS);
      if (next == null) {
        throw new AssertionError("nothing was asked");
      }
      return (PendingRequest<T>) next;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
