package io.kvorum.client;

import io.grpc.Status;
import io.kvorum.client.ClientException.Outcome;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// A single watch, active until it is closed or fails. State is confined to the
/// `SynchronizationContext` of [Watch]; the listener runs on the executor.
///
/// Undelivered events are limited to [#BUFFER_BYTES] plus one response. At the limit, the watcher
/// is paused: it is canceled on the server, then recreated after the last buffered revision once
/// the buffer drains. Other watches on the stream are unaffected.
public final class Watcher implements AutoCloseable {
  /// Fits two responses of the size at which servers fragment them.
  static final int BUFFER_BYTES = 4 << 20;

  /// Approximate memory overhead of a queued callback, excluding its events.
  private static final int CALL_BYTES = 256;

  private final Watch watch;
  private final Executor executor;
  private final WatchSpec spec;
  private final WatchListener listener;
  private final CompletableFuture<Long> created = new CompletableFuture<>();

  /// The next revision to receive, or 0 until the server reports the start revision.
  private long nextRevision;

  private long id;

  /// Events of a revision that might continue in the next fragment.
  private final List<Event> unfinished = new ArrayList<>();

  private List<Delivery> waiting = new ArrayList<>();
  private long bufferedBytes;
  private boolean delivering;
  private boolean paused;
  private boolean reconnecting;

  private volatile boolean closed;

  Watcher(Watch watch, Executor executor, WatchSpec spec, WatchListener listener) {
    this.watch = watch;
    this.executor = executor;
    this.spec = spec;
    this.listener = listener;
    this.nextRevision = spec.request().getStartRevision();
  }

  private record Delivery(Runnable call, long bytes) {}

  /// Completes with the server's current revision when the watch is first created. A watch without
  /// a start revision receives every later change. Fails with the reason passed to
  /// [WatchListener#onError].
  public CompletableFuture<Long> created() {
    return created.copy();
  }

  /// Closes the watch. A running callback completes, but no further callbacks are made.
  @Override
  public void close() {
    closed = true;
    watch.inTurn(this::end);
  }

  void end() {
    closed = true;
    watch.forget(this);
    executor.execute(() -> created.cancel(false));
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
    executor.execute(() -> created.complete(revision));
    if (reconnecting) {
      reconnecting = false;
      offer(listener::onReconnect, 0);
    }
  }

  /// Buffers the events of a response. If more fragments follow, holds back the events of the last
  /// revision, which might be incomplete.
  void received(WatchResponse response) {
    List<Event> events = new ArrayList<>(unfinished);
    events.addAll(response.getEventsList());
    unfinished.clear();
    int whole = response.getFragment() ? wholeRevisions(events) : events.size();
    unfinished.addAll(events.subList(whole, events.size()));
    if (whole > 0) {
      List<Event> ready = List.copyOf(events.subList(0, whole));
      nextRevision = revisionOf(ready, whole - 1) + 1;
      ResponseHeader header = response.getHeader();
      offer(() -> listener.onEvents(header, ready), bytes(ready));
    }
  }

  /// Returns the number of events that precede the last revision.
  private static int wholeRevisions(List<Event> events) {
    int whole = events.size();
    long last = revisionOf(events, whole - 1);
    while (whole > 0 && revisionOf(events, whole - 1) == last) {
      whole--;
    }
    return whole;
  }

  private static long revisionOf(List<Event> events, int index) {
    return events.get(index).getKv().getModRevision();
  }

  private static long bytes(List<Event> events) {
    return events.stream().mapToLong(Event::getSerializedSize).sum();
  }

  void progressed(ResponseHeader header) {
    nextRevision = Math.max(nextRevision, header.getRevision() + 1);
    offer(() -> listener.onProgress(header), 0);
  }

  void disconnected() {
    reconnecting = true;
    unfinished.clear();
  }

  /// Fails the watch. The listener receives the buffered events, then the error.
  void fail(ClientException reason) {
    if (closed) {
      return;
    }
    watch.forget(this);
    paused = true;
    waiting.add(
        new Delivery(
            () -> {
              closed = true;
              created.completeExceptionally(reason);
              listener.onError(reason);
            },
            0));
    deliver();
  }

  private void offer(Runnable call, long eventBytes) {
    long bytes = eventBytes + CALL_BYTES;
    waiting.add(new Delivery(call, bytes));
    bufferedBytes += bytes;
    if (bufferedBytes >= BUFFER_BYTES && !paused) {
      paused = true;
      unfinished.clear();
      watch.pause(this);
    }
    deliver();
  }

  private void deliver() {
    if (delivering || waiting.isEmpty()) {
      return;
    }
    List<Delivery> batch = waiting;
    waiting = new ArrayList<>();
    delivering = true;
    executor.execute(() -> run(batch));
  }

  private void run(List<Delivery> batch) {
    try {
      for (Delivery delivery : batch) {
        if (!closed) {
          delivery.call().run();
        }
      }
    } catch (RuntimeException e) {
      ClientException reason =
          new ClientException(
              Outcome.NOT_DONE,
              Status.CANCELLED.withDescription("the listener failed").withCause(e));
      watch.inTurn(() -> failed(reason));
    }
    watch.inTurn(() -> delivered(batch));
  }

  private void failed(ClientException reason) {
    waiting.clear();
    fail(reason);
  }

  private void delivered(List<Delivery> batch) {
    delivering = false;
    bufferedBytes -= batch.stream().mapToLong(Delivery::bytes).sum();
    if (waiting.isEmpty() && paused && !closed) {
      paused = false;
      watch.create(this);
    }
    deliver();
  }
}
