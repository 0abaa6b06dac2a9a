package io.kvorum.client.core;

import io.grpc.Status;
import io.grpc.SynchronizationContext.ScheduledHandle;
import io.kvorum.client.core.RpcException.Outcome;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Keeps one lease alive until this handle is closed or the lease is lost. State is confined to the
/// `SynchronizationContext` of [LeaseRenewer].
///
/// A keep-alive request is sent every third of the TTL. If it is still unacknowledged when the next
/// one is due, the stream is abandoned and reopened on the next endpoint.
///
/// The lease is considered lost when the server reports that it does not exist, or shortly before
/// its TTL elapses. The TTL is measured from when the last acknowledged request was sent, which
/// precedes its arrival at the server, and is shortened by 5% to allow for clock drift. The holder
/// therefore sees the lease expire before the cluster does.
public final class KeepAlive implements AutoCloseable {
  private static final int CLOCK_DRIFT_DIVISOR = 20;

  private final LeaseRenewer renewer;
  private final long id;
  private final CompletableFuture<RpcException> lost = new CompletableFuture<>();
  private final AtomicLong renewals = new AtomicLong();

  private long ttlNanos;
  private volatile long deadlineNanos;
  private long sentNanos;
  private boolean awaitingResponse;
  private @Nullable ScheduledHandle timer;
  private boolean hasLostStream;
  private volatile Runnable reconnectListener = () -> {};

  /// @param startNanos a time at or before the start of the lease's TTL
  KeepAlive(LeaseRenewer renewer, long id, Duration ttl, long startNanos) {
    this.renewer = renewer;
    this.id = id;
    this.ttlNanos = ttl.toNanos();
    this.deadlineNanos = startNanos + safeTtlNanos();
  }

  private long safeTtlNanos() {
    return ttlNanos - ttlNanos / CLOCK_DRIFT_DIVISOR;
  }

  /// Completes with the reason when the lease is lost or the client is closed. Never completes if
  /// this handle is closed first.
  public CompletableFuture<RpcException> lost() {
    return lost.copy();
  }

  /// Sets what runs whenever the lease is first renewed on a new stream, after one has failed.
  public void onReconnect(Runnable listener) {
    reconnectListener = listener;
  }

  /// The number of successful renewals through this handle.
  public long renewals() {
    return renewals.get();
  }

  /// The guaranteed remaining lifetime of the lease without further renewals. Zero or negative once
  /// it might have expired.
  public Duration remaining() {
    return Duration.ofNanos(deadlineNanos - System.nanoTime());
  }

  /// Stops renewing the lease and lets it expire. Does not revoke it.
  @Override
  public void close() {
    renewer.runInSyncContext(this::stop);
  }

  /// The lease ID.
  public long id() {
    return id;
  }

  /// Sends a keep-alive request. Called when a stream opens and whenever a renewal is due.
  void sendRequest(long nowNanos) {
    if (renewer.send(id)) {
      awaitingResponse = true;
      sentNanos = nowNanos;
    }
    scheduleTimer(nowNanos + ttlNanos / 3, nowNanos);
  }

  void onStreamFailure(long nowNanos) {
    hasLostStream = true;
    onDisconnect(nowNanos);
  }

  void onDisconnect(long nowNanos) {
    awaitingResponse = false;
    scheduleTimer(deadlineNanos, nowNanos);
  }

  void onResponse(long ttlSeconds, long nowNanos) {
    if (ttlSeconds <= 0) {
      markLost(Status.NOT_FOUND.withDescription("etcdserver: requested lease not found"));
      return;
    }
    awaitingResponse = false;
    ttlNanos = Duration.ofSeconds(ttlSeconds).toNanos();
    deadlineNanos = sentNanos + safeTtlNanos();
    renewals.incrementAndGet();
    scheduleTimer(sentNanos + ttlNanos / 3, nowNanos);
    if (hasLostStream) {
      hasLostStream = false;
      renewer.dispatch(reconnectListener);
    }
  }

  void stop() {
    cancelTimer();
    renewer.unregister(this);
  }

  void markLost(Status status) {
    stop();
    deadlineNanos = System.nanoTime();
    RpcException reason = new RpcException(Outcome.NOT_APPLIED, status);
    renewer.dispatch(() -> lost.complete(reason));
  }

  private void scheduleTimer(long dueNanos, long nowNanos) {
    cancelTimer();
    long timerNanos = dueNanos - deadlineNanos < 0 ? dueNanos : deadlineNanos;
    timer = renewer.schedule(this::onTimer, timerNanos - nowNanos);
  }

  private void cancelTimer() {
    ScheduledHandle currentTimer = timer;
    if (currentTimer != null) {
      currentTimer.cancel();
    }
  }

  private void onTimer() {
    long nowNanos = System.nanoTime();
    if (nowNanos - deadlineNanos >= 0) {
      markLost(
          Status.DEADLINE_EXCEEDED.withDescription("no keep-alive response within the lease TTL"));
    } else if (awaitingResponse) {
      renewer.abandonStream();
    } else {
      sendRequest(nowNanos);
    }
  }
}
