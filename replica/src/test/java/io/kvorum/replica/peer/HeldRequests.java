package io.kvorum.replica.peer;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.ListedLease;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;

/// Queues local lease requests until the test responds to them. Only listing leases completes
/// immediately.
public final class HeldRequests implements Lessor {
  public final Queue<Asked<KeepAliveResult>> keepAlives = new ArrayDeque<>();
  public final Queue<Asked<TimeToLiveResult>> timesToLive = new ArrayDeque<>();

  public record Asked<T>(LeaseId lease, Executor loop, Callback<T> callback) {
    public void answer(T answer) {
      loop.execute(() -> callback.answered(answer));
    }

    public void fail(LeaseFailure failure) {
      loop.execute(() -> callback.failed(failure));
    }
  }

  @Override
  public void keepAlive(LeaseId lease, Executor loop, Callback<KeepAliveResult> callback) {
    keepAlives.add(new Asked<>(lease, loop, callback));
  }

  @Override
  public void timeToLive(LeaseId lease, Executor loop, Callback<TimeToLiveResult> callback) {
    timesToLive.add(new Asked<>(lease, loop, callback));
  }

  @Override
  public void leases(Executor loop, Callback<List<ListedLease>> callback) {
    loop.execute(() -> callback.answered(List.of(new ListedLease(new LeaseId(99), 0))));
  }
}
