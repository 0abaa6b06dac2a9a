package io.kvorum.replica.lease;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Serves the lease requests that need the leader's deadlines, and bypass the log (etcd API:
/// Lease.LeaseKeepAlive, LeaseTimeToLive).
///
/// Thread-safe. Each callback is invoked once, on `loop`. Callbacks for different requests can run
/// in any order.
public interface Lessor {
  /// Renews the lease for its full TTL. If the lease has expired but has not been revoked yet, the
  /// response is delayed until it is.
  void keepAlive(LeaseId lease, Executor eventLoop, Callback<KeepAliveResult> callback);

  /// Looks up the lease's remaining TTL.
  void timeToLive(LeaseId lease, Executor eventLoop, Callback<TimeToLiveResult> callback);

  /// Receives the outcome of a request, exactly once.
  interface Callback<T> {
    void onSuccess(T response);

    void onFailure(LeaseFailure failure);

    /// Returns a callback for an intermediate step of the request. It passes the step's result to
    /// `next` and propagates a failure to this callback.
    default <S> Callback<S> chain(Consumer<S> next) {
      Callback<T> outer = this;
      return new Callback<>() {
        @Override
        public void onSuccess(S result) {
          next.accept(result);
        }

        @Override
        public void onFailure(LeaseFailure failure) {
          outer.onFailure(failure);
        }
      };
    }
  }
}
