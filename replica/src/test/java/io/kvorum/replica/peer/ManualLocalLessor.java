package io.kvorum.replica.peer;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/// Queues local lease requests until the test responds to them. Only listing leases completes
/// immediately.
public final class ManualLocalLessor implements Lessor {
  public final Queue<PendingRequest<KeepAliveResult>> keepAlives = new ArrayDeque<>();
  public final Queue<PendingRequest<TimeToLiveResult>> ttlRequests = new ArrayDeque<>();

  public record PendingRequest<T>(LeaseId lease, Executor loop, Callback<T> callback) {
    public void respond(T response) {
      loop.execute(() -> callback.onSuccess(response));
    }

    public void fail(LeaseFailure failure) {
      loop.execute(() -> callback.onFailure(failure));
    }
  }

  @Override
  public void keepAlive(LeaseId lease, Executor loop, Callback<KeepAliveResult> callback) {
    keepAlives.add(new PendingRequest<>(lease, loop, callback));
  }

  @Override
  public void timeToLive(LeaseId lease, Executor loop, Callback<TimeToLiveResult> callback) {
    ttlRequests.add(new PendingRequest<>(lease, loop, callback));
  }
}
