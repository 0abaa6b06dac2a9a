package io.kvorum.server.grpc;

import io.kvorum.lease.LeaseId;
import io.kvorum.lease.ListedLease;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.FairLimiter;
import io.kvorum.server.apply.LeaseFailure;
import io.kvorum.server.apply.Lessor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Admits lease requests fairly (decision 39). Keep-alives have a queue to themselves, so they wait
/// neither for other kinds of requests nor behind another client's flood of keep-alives.
///
/// Thread-safe. Its methods must be called in the gRPC context of the call.
public final class FairLessor implements Lessor {
  /// Requests in flight share their rounds of heartbeats, so this many keep the leader busy.
  private static final int MAX_IN_FLIGHT = 1_024;

  private final Lessor lessor;
  private final FairLimiter keepAlives;
  private final FairLimiter lookups;
  private final FairLimiter listings;

  public FairLessor(Lessor lessor, Duration requestTimeout, LongSupplier nanoClock) {
    this.lessor = lessor;
    this.keepAlives = new FairLimiter(MAX_IN_FLIGHT, requestTimeout, nanoClock);
    this.lookups = new FairLimiter(MAX_IN_FLIGHT, requestTimeout, nanoClock);
    this.listings = new FairLimiter(1, requestTimeout, nanoClock); // each copies all leases
  }

  @Override
  public void keepAlive(LeaseId lease, Executor loop, Callback<KeepAlive> callback) {
    admit(keepAlives, loop, callback, admitted -> lessor.keepAlive(lease, loop, admitted));
  }

  @Override
  public void timeToLive(LeaseId lease, Executor loop, Callback<TimeToLive> callback) {
    admit(lookups, loop, callback, admitted -> lessor.timeToLive(lease, loop, admitted));
  }

  @Override
  public void leases(Executor loop, Callback<List<ListedLease>> callback) {
    admit(listings, loop, callback, admitted -> lessor.leases(loop, admitted));
  }

  private static <T> void admit(
      FairLimiter limiter, Executor loop, Callback<T> callback, Consumer<Callback<T>> send) {
    limiter.submit(CallAccount.current(), 1, new Request<>(limiter, loop, callback, send));
  }

  private record Request<T>(
      FairLimiter limiter, Executor loop, Callback<T> callback, Consumer<Callback<T>> send)
      implements FairLimiter.Operation, Callback<T> {
    @Override
    public void start() {
      loop.execute(() -> send.accept(this));
    }

    @Override
    public void reject() {
      loop.execute(() -> callback.failed(LeaseFailure.TOO_MANY_REQUESTS));
    }

    @Override
    public void answered(T response) {
      limiter.release(1);
      callback.answered(response);
    }

    @Override
    public void failed(LeaseFailure failure) {
      limiter.release(1);
      callback.failed(failure);
    }
  }
}
