package io.kvorum.client.core;

import io.grpc.Status;
import io.grpc.SynchronizationContext.ScheduledHandle;
import io.kvorum.client.core.RpcException.Outcome;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A single watch, active until it is closed or fails. State is confined to the
/// `SynchronizationContext` of [WatchClient]; the listener runs on the executor.
///
/// Undelivered events are limited to [#MAX_BUFFER_BYTES] plus one response. At the limit, the
/// watcher is paused: it is canceled on the server, then recreated after the last buffered revision
/// once the buffer drains. Other watches on the stream are unaffected. A watcher that is [denied
/// access][#reject] can be paused in the same way, for a backoff.
public final class ClientWatcher implements AutoCloseable {
  /// Large enough for two responses at the server's fragmentation threshold.
  static final int MAX_BUFFER_BYTES = 4 << 20;

  private static final System.Logger log = System.getLogger(ClientWatcher.class.getName());

  /// Approximate memory overhead of a queued callback, excluding its events.
  private static final int CALLBACK_OVERHEAD_BYTES = 256;

  /// How long events can trail a progress notification from an old etcd. It serves watchers that
  /// are catching up every 100 ms.
  private static final long PROGRESS_CONFIRMATION_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final WatchClient watch;
  private final Executor executor;
  private final WatchSpec spec;
  private final WatchObserver listener;
  private final CompletableFuture<Long> created = new CompletableFuture<>();

  /// The next revision to receive, or 0 until the server reports the start revision.
  private long nextRevision;

  private long id;

  /// Events of a revision that might continue in the next fragment.
  private final List<Event> partialRevisionEvents = new ArrayList<>();

  private List<Delivery> pending = new ArrayList<>();
  private long bufferedBytes;
  private boolean delivering;
  private boolean paused;
  private boolean wasCreated;
  private int denials; // since the watch was last created
  private @Nullable ScheduledHandle backoff; // null unless it is waiting to retry after a denial

  /// A progress notification that events might still overtake; see [#onUnorderedProgress].
  private @Nullable Progress unconfirmedProgress;

  private volatile @Nullable RpcException disconnectCause; // null unless disconnected
  private volatile boolean closed;

  ClientWatcher(WatchClient watch, Executor executor, WatchSpec spec, WatchObserver listener) {
    this.watch = watch;
    this.executor = executor;
    this.spec = spec;
    this.listener = listener;
    this.nextRevision = spec.request().getStartRevision();
  }

  private record Delivery(Runnable callback, long bytes) {}

  private record Progress(ResponseHeader header, long receivedNanos) {}

  /// Completes with the server's current revision when the watch is first created. A watch without
  /// a start revision receives every later change. Fails with the reason passed to
  /// [WatchObserver#onError].
  public CompletableFuture<Long> created() {
    return created.copy();
  }

  /// Returns the latest failure of the watch's stream, unless the watch has resumed since.
  public Optional<RpcException> disconnectCause() {
    return Optional.ofNullable(disconnectCause);
  }

  /// Closes the watch. A running callback completes, but no further callbacks are made.
  @Override
  public void close() {
    closed = true;
    watch.runInSyncContext(this::stop);
  }

  private void stop() {
    cancelBackoff();
    watch.unregister(this);
    watch.dispatch(() -> created.cancel(false));
  }

  WatchCreateRequest createRequest() {
    return spec.request().toBuilder().setStartRevision(nextRevision).build();
  }

  long id() {
    return id;
  }

  boolean isPaused() {
    return paused || backoff != null;
  }

  void created(long newId, long revision) {
    id = newId;
    wasCreated = true;
    denials = 0;
    unconfirmedProgress = null;
    if (nextRevision == 0) {
      nextRevision = revision + 1;
    }
    watch.dispatch(() -> created.complete(revision));
    if (disconnectCause != null) {
      disconnectCause = null;
      enqueue(listener::onReconnect, 0);
    }
  }

  /// Buffers the events of a response. If more fragments follow, holds back the events of the last
  /// revision, which might be incomplete.
  void onResponse(WatchResponse response) {
    unconfirmedProgress = null;
    List<Event> events = new ArrayList<>(partialRevisionEvents);
    events.addAll(response.getEventsList());
    partialRevisionEvents.clear();
    int completeCount = response.getFragment() ? countCompleteEvents(events) : events.size();
    partialRevisionEvents.addAll(events.subList(completeCount, events.size()));
    if (completeCount > 0) {
      List<Event> ready = List.copyOf(events.subList(0, completeCount));
      nextRevision = revisionAt(ready, completeCount - 1) + 1;
      ResponseHeader header = response.getHeader();
      enqueue(() -> listener.onEvents(header, ready), serializedSize(ready));
    }
  }

  /// Returns the number of events that precede the last revision.
  private static int countCompleteEvents(List<Event> events) {
    int completeCount = events.size();
    long last = revisionAt(events, completeCount - 1);
    while (completeCount > 0 && revisionAt(events, completeCount - 1) == last) {
      completeCount--;
    }
    return completeCount;
  }

  private static long revisionAt(List<Event> events, int index) {
    return events.get(index).getKv().getModRevision();
  }

  private static long serializedSize(List<Event> events) {
    return events.stream().mapToLong(Event::getSerializedSize).sum();
  }

  void onProgress(ResponseHeader header) {
    nextRevision = Math.max(nextRevision, header.getRevision() + 1);
    enqueue(() -> listener.onProgress(header), 0);
  }

  /// Like [#onProgress], but ignores a notification that brings no news.
  void onPeriodicProgress(ResponseHeader header) {
    if (header.getRevision() >= nextRevision) {
      onProgress(header);
    }
  }

  /// Handles a notification that might have overtaken events. Resuming after it could skip them, so
  /// it counts only if a much later notification arrives with no event in between.
  void onUnorderedProgress(ResponseHeader header, long nowNanos) {
    Progress earlier = unconfirmedProgress;
    if (earlier == null || nowNanos - earlier.receivedNanos() >= PROGRESS_CONFIRMATION_NANOS) {
      unconfirmedProgress = new Progress(header, nowNanos);
      if (earlier != null) {
        onPeriodicProgress(earlier.header());
      }
    }
  }

  void onDisconnect(RpcException cause) {
    partialRevisionEvents.clear();
    boolean wasConnected = disconnectCause == null;
    disconnectCause = cause;
    if (wasConnected) {
      enqueue(() -> listener.onDisconnect(cause), 0);
    }
  }

  /// Handles a watch that the server has rejected or canceled.
  void reject(RpcException reason) {
    if (!wasCreated || !reason.isAccessDenied() || !watch.retriesDenials()) {
      fail(reason);
    } else if (backoff == null && !closed) {
      if (++denials == 1) {
        String key = spec.request().getKey().toStringUtf8();
        log.log(Level.WARNING, "cannot watch " + key + "; retrying: " + reason.getMessage());
      }
      watch.pause(this);
      backoff = watch.afterBackoff(denials, this::onBackoffEnded);
      onDisconnect(reason);
    }
  }

  private void onBackoffEnded() {
    backoff = null;
    resumeUnlessPaused();
  }

  private void cancelBackoff() {
    if (backoff != null) {
      backoff.cancel();
    }
  }

  private void resumeUnlessPaused() {
    if (!isPaused() && !closed) {
      watch.resume(this);
    }
  }

  /// Fails the watch. The listener receives the buffered events, then the error.
  void fail(RpcException reason) {
    if (closed) {
      return;
    }
    cancelBackoff();
    watch.unregister(this);
    watch.dispatch(() -> created.completeExceptionally(reason));
    paused = true;
    pending.add(
        new Delivery(
            () -> {
              closed = true;
              listener.onError(reason);
            },
            0));
    deliver();
  }

  private void enqueue(Runnable callback, long eventBytes) {
    long bytes = eventBytes + CALLBACK_OVERHEAD_BYTES;
    pending.add(new Delivery(callback, bytes));
    bufferedBytes += bytes;
    if (bufferedBytes >= MAX_BUFFER_BYTES && !paused) {
      paused = true;
      partialRevisionEvents.clear();
      watch.pause(this);
    }
    deliver();
  }

  private void deliver() {
    if (delivering || pending.isEmpty()) {
      return;
    }
    List<Delivery> batch = pending;
    pending = new ArrayList<>();
    delivering = true;
    executor.execute(() -> run(batch));
  }

  private void run(List<Delivery> batch) {
    try {
      for (Delivery delivery : batch) {
        if (!closed) {
          delivery.callback().run();
        }
      }
    } catch (Throwable e) { // includes checked exceptions, which other JVM languages throw freely
      if (closed) {
        log.log(Level.WARNING, "a watch listener threw an exception after its watch ended", e);
      }
      RpcException reason =
          new RpcException(
              Outcome.NOT_APPLIED,
              Status.CANCELLED.withDescription("watch listener threw an exception").withCause(e));
      watch.runInSyncContext(() -> onListenerFailure(reason));
    }
    watch.runInSyncContext(() -> onDelivered(batch));
  }

  private void onListenerFailure(RpcException reason) {
    pending.clear();
    fail(reason);
  }

  private void onDelivered(List<Delivery> batch) {
    delivering = false;
    bufferedBytes -= batch.stream().mapToLong(Delivery::bytes).sum();
    if (pending.isEmpty() && paused && !closed) {
      paused = false;
      resumeUnlessPaused();
    }
    deliver();
  }
}
