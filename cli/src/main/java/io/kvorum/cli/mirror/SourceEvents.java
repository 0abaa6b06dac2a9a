package io.kvorum.cli.mirror;

import io.grpc.Status;
import io.kvorum.client.ClientException;
import io.kvorum.client.WatchListener;
import io.kvorum.proto.mvcc.Event;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Hands the events of the source over to the thread that copies them. If that thread is slower
/// than the source, the client's thread waits, and the client pauses the watch.
final class SourceEvents implements WatchListener {
  private static final int WAIT_MILLIS = 100;

  /// Events, and the revision up to which there are no others.
  private record Arrival(List<Event> events, long revision) {}

  private final BlockingQueue<Arrival> queue = new ArrayBlockingQueue<>(1);
  private final AtomicBoolean reconnected = new AtomicBoolean();
  private volatile @Nullable ClientException end;

  /// Owned by the thread that copies.
  private long revision;

  /// @param revision the one before the first that is watched
  SourceEvents(long revision) {
    this.revision = revision;
  }

  @Override
  public void onEvents(List<Event> events) {
    handOver(new Arrival(events, events.getLast().getKv().getModRevision()));
  }

  @Override
  public void onProgress(long reached) {
    handOver(new Arrival(List.of(), reached));
  }

  @Override
  public void onReconnect() {
    reconnected.set(true);
  }

  /// Whether the watch has reconnected since the last call.
  boolean pollReconnect() {
    return reconnected.getAndSet(false);
  }

  private void handOver(Arrival arrival) {
    try {
      queue.put(arrival);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted with events that were not copied", e);
    }
  }

  @Override
  public void onError(ClientException reason) {
    end = reason;
  }

  /// Takes the next events. There are none if the source only reports progress, or if nothing
  /// arrives within a moment.
  List<Event> next() throws InterruptedException {
    Arrival next = queue.poll(WAIT_MILLIS, TimeUnit.MILLISECONDS);
    if (next != null) {
      revision = Math.max(revision, next.revision());
      return next.events();
    }
    ClientException reason = end;
    if (reason == null) {
      return List.of();
    }
    if (reason.code() == Status.Code.OUT_OF_RANGE) {
      throw new ResyncException(
          "changes have been compacted at the source before they were copied");
    }
    throw reason;
  }

  /// The revision of the source up to which all events have been taken.
  long revision() {
    return revision;
  }

  /// Lets a thread of the client go on that still waits. Call this after closing the watcher.
  void discard() {
    queue.clear();
  }
}
