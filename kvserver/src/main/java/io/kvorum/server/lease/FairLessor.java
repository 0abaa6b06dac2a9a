package io.kvorum.server.lease;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.ListedLease;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.FairLimiter;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Applies fair admission control to lease requests (decision 39). Keep-alives have a separate
/// queue, so they never wait behind other request types or behind another client's flood of
/// keep-alives.
///
/// Thread-safe. Methods must be called in the call's gRPC context.
final class FairLessor implements Lessor {
  /// In-flight requests share heartbeat rounds, so this is enough to keep the leader busy.
  private static final int MAX_IN_FLIGHT = 1_024;

  /// A keep-alive that takes longer than this is assumed to be blocked, for example on a
  /// revocation, and releases its permit. Otherwise, one client could exhaust the permits with such
  /// requests.
  private static final long PERMIT_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final Set<Request<?>> keepAlivesInFlight = ConcurrentHashMap.newKeySet();
  private final LongSupplier nanoClock;
  private final Lessor lessor;
  private final FairLimiter keepAlives;
  private final FairLimiter lookups;
  private final FairLimiter listings;

  FairLessor(Lessor lessor, Duration requestTimeout, LongSupplier nanoClock) {
    this.lessor = lessor;
    this.nanoClock = nanoClock;
    this.keepAlives = new FairLimiter(MAX_IN_FLIGHT, requestTimeout, nanoClock);
    this.lookups = new FairLimiter(MAX_IN_FLIGHT, requestTimeout, nanoClock);
    this.listings = new FairLimiter(1, requestTimeout, nanoClock); // each copies all leases
  }

  @Override
  public void keepAlive(LeaseId lease, Executor loop, Callback<KeepAliveResult> callback) {
    admit(keepAlives, loop, callback, admitted -> lessor.keepAlive(lease, loop, admitted));
  }

  @Override
  public void timeToLive(LeaseId lease, Executor loop, Callback<TimeToLiveResult> callback) {
    admit(lookups, loop, callback, admitted -> lessor.timeToLive(lease, loop, admitted));
  }

  @Override
  public void listLeases(Executor loop, Callback<List<ListedLease>> callback) {
    admit(listings, loop, callback, admitted -> lessor.listLeases(loop, admitted));
  }

  /// Releases the permits of slow keep-alives. Called a few times per second.
  void tick(long nowNanos) {
    for (Request<?> request : keepAlivesInFlight) {
      if (nowNanos - request.startNanos >= PERMIT_TIMEOUT_NANOS) {
        request.release();
      }
    }
  }

  private <T> void admit(
      FairLimiter limiter, Executor loop, Callback<T> callback, Consumer<Callback<T>> send) {
    limiter.submit(CallAccount.current(), 1, new Request<>(limiter, loop, callback, send));
  }

  private final class Request<T> implements FairLimiter.Operation, Callback<T> {
    private final FairLimiter limiter;
    private final Executor loop;
    private final Callback<T> callback;
    private final Consumer<Callback<T>> send;
    private long startNanos; // published through keepAlivesInFlight

    Request(FairLimiter limiter, Executor loop, Callback<T> callback, Consumer<Callback<T>> send) {
      this.limiter = limiter;
      this.loop = loop;
      this.callback = callback;
      this.send = send;
    }

    @Override
    public void start() {
      if (limiter.equals(keepAlives)) {
        startNanos = nanoClock.getAsLong();
        keepAlivesInFlight.add(this);
      }
      loop.execute(() -> send.accept(this));
    }

    @Override
    public void reject() {
      loop.execute(() -> callback.failed(LeaseFailure.TOO_MANY_REQUESTS));
    }

    @Override
    public void onSuccess(T response) {
      release();
      callback.onSuccess(response);
    }

    @Override
    public void failed(LeaseFailure failure) {
      release();
      callback.failed(failure);
    }

    void release() {
      if (!limiter.equals(keepAlives) || keepAlivesInFlight.remove(this)) {
        limiter.release(1);
      }
    }
  }
}
