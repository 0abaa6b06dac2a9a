package io.kvorum.server.lease;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.ListedLease;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// A lessor whose requests the test completes, in any order.
public final class ScriptedLessor implements Lessor {
  private final BlockingQueue<Asked<?>> asked = new LinkedBlockingQueue<>();

  /// A request awaiting its response.
  public record Asked<T>(Object about, Executor loop, Callback<T> callback) {
    public void answer(T answer) {
      loop.execute(() -> callback.answered(answer));
    }

    void fail(LeaseFailure failure) {
      loop.execute(() -> callback.failed(failure));
    }
  }

  @Override
  public void keepAlive(LeaseId lease, Executor loop, Callback<KeepAliveResult> callback) {
    asked.add(new Asked<>(lease, loop, callback));
  }

  @Override
  public void timeToLive(LeaseId lease, Executor loop, Callback<TimeToLiveResult> callback) {
    asked.add(new Asked<>(lease, loop, callback));
  }

  @Override
  public void leases(Executor loop, Callback<List<ListedLease>> callback) {
    asked.add(new Asked<>(List.of(), loop, callback));
  }

  int waitingCount() {
    return asked.size();
  }

  /// Waits for the next request and returns it. The caller must know its type.
  @SuppressWarnings("unchecked")
  public <T> Asked<T> next() {
    try {
      Asked<?> next = asked.poll(20, TimeUnit.SECONDS);
      if (next == null) {
        throw new AssertionError("nothing was asked");
      }
      return (Asked<T>) next;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
