package io.kvorum.cli.mirror;

import io.grpc.Status;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.proto.mvcc.Event;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Passes the source's watch events to the mirror's thread. The queue holds one batch, so a slow
/// destination blocks the listener, and the client applies backpressure to the watch.
final class SourceEvents implements WatchObserver {
  private static final int POLL_MILLIS = 100;

  /// A batch of events and the revision up to which all events have been delivered.
  private record EventBatch(List<Event> events, long revision) {}

  private final BlockingQueue<EventBatch> queue = new ArrayBlockingQueue<>(1);
  private final AtomicBoolean reconnected = new AtomicBoolean();
  private volatile @Nullable RpcException error;

  /// Confined to the mirror's thread.
  private long revision;

  /// @param revision the revision just before the watch's start revision
  SourceEvents(long revision) {
    this.revision = revision;
  }

  @Override
  public void onEvents(List<Event> events) {
    enqueue(new EventBatch(events, events.getLast().getKv().getModRevision()));
  }

  @Override
  public void onProgress(long progressRevision) {
    enqueue(new EventBatch(List.of(), progressRevision));
  }

  @Override
  public void onReconnect() {
    reconnected.set(true);
  }

  @Override
  public void onError(RpcException reason) {
    error = reason;
  }

  private void enqueue(EventBatch batch) {
    try {
      queue.put(batch);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while enqueuing events", e);
    }
  }

  /// Whether the watch has reconnected since the last call.
  boolean pollReconnect() {
    return reconnected.getAndSet(false);
  }

  /// Returns the next events, or none after a progress notification or a short timeout.
  List<Event> poll() throws InterruptedException {
    EventBatch batch = queue.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
    if (batch != null) {
      revision = Math.max(revision, batch.revision());
      return batch.events();
    }
    RpcException reason = error;
    if (reason == null) {
      return List.of();
    }
    if (reason.code() == Status.Code.OUT_OF_RANGE) {
      throw new ResyncException("the source compacted events that had not yet been replicated");
    }
    throw reason;
  }

  /// The source revision up to which [#poll] has returned all events.
  long revision() {
    return revision;
  }

  /// Unblocks the listener if it is waiting on the queue. Must be called after the watcher is
  /// closed.
  void discard() {
    queue.clear();
  }
}
