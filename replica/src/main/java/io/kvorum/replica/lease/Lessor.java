package io.kvorum.replica.lease;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.ListedLease;
import io.kvorum.lease.TimeToLiveResult;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Answers the lease requests that do not go through the log (etcd API: Lease.LeaseKeepAlive,
/// LeaseTimeToLive, LeaseLeases).
///
/// May be called by any thread. Every callback runs once, on the event loop `loop`; callbacks of
/// different requests run in any order.
public interface Lessor {
  /// Renews the lease for its full TTL. If the lease has expired but is not revoked yet, the answer
  /// is sent after the revoke.
  void keepAlive(LeaseId lease, Executor loop, Callback<KeepAliveResult> callback);

  /// Tells how long the lease still lives.
  void timeToLive(LeaseId lease, Executor loop, Callback<TimeToLiveResult> callback);

  /// Lists the leases that this member knows, in no particular order.
  void leases(Executor loop, Callback<List<ListedLease>> callback);

  /// Receives the one answer to a request.
  interface Callback<T> {
    void answered(T answer);

    void failed(LeaseFailure failure);

    /// Returns a callback for an intermediate step of the request. `next` receives the result of
    /// the step. If the step fails, this callback receives the failure.
    default <S> Callback<S> onResult(Consumer<S> next) {
      Callback<T> whole = this;
      return new Callback<>() {
        @Override
        public void answered(S result) {
          next.accept(result);
        }

        @Override
        public void failed(LeaseFailure failure) {
          whole.failed(failure);
        }
      };
    }
  }
}
