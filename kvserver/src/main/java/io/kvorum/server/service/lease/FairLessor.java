package io.kvorum.server.service.lease;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.FairLimiter;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Applies fair admission control to lease requests (decision 13). Keep-alives have a separate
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
  private final FairLimiter keepAliveLimiter;
  private final FairLimiter timeToLiveLimiter;

  FairLessor(Lessor lessor, Duration requestTimeout, LongSupplier nanoClock) {
    this.lessor = lessor;
    this.nanoClock = nanoClock;
    this.keepAliveLimiter = new FairLimiter(MAX_IN_FLIGHT, requestTimeout, nanoClock);
    this.timeToLiveLimiter = new FairLimiter(MAX_IN_FLIGHT, requestTimeout, nanoClock);
  }

  @Override
  public void keepAlive(LeaseId lease, Executor loop, Callback<KeepAliveResult> callback) {
    admit(
        keepAliveLimiter,
        loop,
        callback,
        wrappedCallback -> lessor.keepAlive(lease, loop, wrappedCallback));
  }

  @Override
  public void timeToLive(LeaseId lease, Executor loop, Callback<TimeToLiveResult> callback) {
    admit(
        timeToLiveLimiter,
        loop,
        callback,
        wrappedCallback -> lessor.timeToLive(lease, loop, wrappedCallback));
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
      FairLimiter limiter, Executor loop, Callback<T> callback, Consumer<Callback<T>> action) {
    limiter.submit(CallAccount.current(), 1, new Request<>(limiter, loop, callback, action));
  }

  private final class Request<T> implements FairLimiter.Operation, Callback<T> {
    private final FairLimiter limiter;
    private final Executor loop;
    private final Callback<T> callback;
    private final Consumer<Callback<T>> action;
    private long startNanos; // published through keepAlivesInFlight

    Request(
        FairLimiter limiter, Executor loop, Callback<T> callback, Consumer<Callback<T>> action) {
      this.limiter = limiter;
      this.loop = loop;
      this.callback = callback;
      this.action = action;
    }

    @Override
    public void start() {
      if (limiter.equals(keepAliveLimiter)) {
        startNanos = nanoClock.getAsLong();
        keepAlivesInFlight.add(this);
      }
      loop.execute(() -> action.accept(this));
    }

    @Override
    public void reject() {
      loop.execute(() -> callback.onFailure(LeaseFailure.TOO_MANY_REQUESTS));
    }

    @Override
    public void onSuccess(T response) {
      release();
      callback.onSuccess(response);
    }

    @Override
    public void onFailure(LeaseFailure failure) {
      release();
      callback.onFailure(failure);
    }

    void release() {
      if (!limiter.equals(keepAliveLimiter) || keepAlivesInFlight.remove(this)) {
        limiter.release(1);
      }
    }
  }
}
