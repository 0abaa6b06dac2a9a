package io.kvorum.client.core;

import io.grpc.Status;
import io.kvorum.client.core.RpcException.Outcome;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// A single watch, active until it is closed or fails. State is confined to the
/// `SynchronizationContext` of [WatchClient]; the listener runs on the executor.
///
/// Undelivered events are limited to [#MAX_BUFFER_BYTES] plus one response. At the limit, the
/// watcher is paused: it is canceled on the server, then recreated after the last buffered revision
/// once the buffer drains. Other watches on the stream are unaffected.
public final class Watcher implements AutoCloseable {
  /// Large enough for two responses at the server's fragmentation threshold.
  static final int MAX_BUFFER_BYTES = 4 << 20;

  /// Approximate memory overhead of a queued callback, excluding its events.
  private static final int CALLBACK_OVERHEAD_BYTES = 256;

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
  private boolean reconnecting;

  private volatile boolean closed;

  Watcher(WatchClient watch, Executor executor, WatchSpec spec, WatchObserver listener) {
    this.watch = watch;
    this.executor = executor;
    this.spec = spec;
    this.listener = listener;
    this.nextRevision = spec.request().getStartRevision();
  }

  private record Delivery(Runnable callback, long bytes) {}

  /// Completes with the server's current revision when the watch is first created. A watch without
  /// a start revision receives every later change. Fails with the reason passed to
  /// [WatchObserver#onError].
  public CompletableFuture<Long> created() {
    return created.copy();
  }

  /// Closes the watch. A running callback completes, but no further callbacks are made.
  @Override
  public void close() {
    closed = true;
    watch.runInSyncContext(this::stop);
  }

  void stop() {
    closed = true;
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
    return paused;
  }

  void created(long newId, long revision) {
    id = newId;
    if (nextRevision == 0) {
      nextRevision = revision + 1;
    }
    watch.dispatch(() -> created.complete(revision));
    if (reconnecting) {
      reconnecting = false;
      enqueue(listener::onReconnect, 0);
    }
  }

  /// Buffers the events of a response. If more fragments follow, holds back the events of the last
  /// revision, which might be incomplete.
  void onResponse(WatchResponse response) {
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

  void onDisconnect() {
    reconnecting = true;
    partialRevisionEvents.clear();
  }

  /// Fails the watch. The listener receives the buffered events, then the error.
  void fail(RpcException reason) {
    if (closed) {
      return;
    }
    watch.unregister(this);
    paused = true;
    pending.add(
        new Delivery(
            () -> {
              closed = true;
              created.completeExceptionally(reason);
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
    } catch (RuntimeException e) {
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
      watch.create(this);
    }
    deliver();
  }
}
