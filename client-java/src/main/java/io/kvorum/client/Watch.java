package io.kvorum.client;

import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.kvorum.client.ClientException.Outcome;
import io.kvorum.proto.etcd.WatchCancelRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchProgressRequest;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Watches keys. All watches share one stream. If the stream fails, each watch resumes after the
/// last revision it received, so listeners see no gaps or duplicates.
public final class Watch {
  private final Resources resources;
  private final SynchronizationContext turns;
  private final ResumingStream<WatchRequest, WatchResponse> stream;

  // Confined to `turns`.
  private final Set<Watcher> watchers = new LinkedHashSet<>();

  /// Watchers with a pending create request on the current stream. The server responds in this
  /// order.
  private final Deque<Watcher> creating = new ArrayDeque<>();

  private final Map<Long, Watcher> byId = new HashMap<>();

  Watch(Resources resources, SynchronizationContext turns) {
    this.resources = resources;
    this.turns = turns;
    this.stream =
        new ResumingStream<>(resources, WatchGrpc.getWatchMethod(), new Responses(), turns);
  }

  /// Starts a watch. Without a start revision, it starts after the revision returned by
  /// [Watcher#created].
  public Watcher watch(WatchSpec spec, WatchListener listener) {
    Watcher watcher = new Watcher(this, resources.executor(), spec, listener);
    turns.execute(
        () -> {
          watchers.add(watcher);
          if (stream.isOpen()) {
            create(watcher);
          } else {
            stream.open();
          }
        });
    return watcher;
  }

  /// Requests a progress notification for every watch. The server sends one only if all watches are
  /// synced; otherwise, try again later.
  public void requestProgress() {
    WatchRequest request =
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();
    turns.execute(() -> stream.send(request));
  }

  void close() {
    turns.execute(
        () -> {
          List.copyOf(watchers).forEach(Watcher::end);
          stream.close();
        });
  }

  /// Runs a task that accesses watcher state.
  void inTurn(Runnable task) {
    turns.execute(task);
  }

  /// Sends a create request for the watcher, starting at its next revision.
  void create(Watcher watcher) {
    if (stream.isOpen()) {
      creating.add(watcher);
      stream.send(WatchRequest.newBuilder().setCreateRequest(watcher.createRequest()).build());
    }
  }

  /// Cancels the watcher on the server. Responses still in flight are ignored.
  void pause(Watcher watcher) {
    if (byId.values().remove(watcher)) {
      cancel(watcher.id());
    }
  }

  void forget(Watcher watcher) {
    watchers.remove(watcher);
    pause(watcher);
    stream.closeIfNotNeeded();
    if (!stream.isOpen()) {
      forgetStream();
    }
  }

  private void cancel(long id) {
    stream.send(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
            .build());
  }

  private void forgetStream() {
    creating.clear();
    byId.clear();
  }

  private final class Responses implements ResumingStream.Owner<WatchResponse> {
    @Override
    public boolean needsStream() {
      return !watchers.isEmpty();
    }

    @Override
    public void opened() {
      for (Watcher watcher : watchers) {
        if (!watcher.isPaused()) {
          create(watcher);
        }
      }
    }

    @Override
    public void received(WatchResponse response) {
      if (response.getCreated()) {
        created(response);
      } else if (response.getWatchId() == -1) {
        List.copyOf(byId.values()).forEach(watcher -> watcher.progressed(response.getHeader()));
      } else {
        Watcher watcher = byId.get(response.getWatchId());
        if (watcher == null) {
          return; // paused or closed while this response was in flight
        }
        if (response.getCanceled()) {
          canceled(watcher, response);
        } else if (response.getEventsCount() == 0) {
          watcher.progressed(response.getHeader());
        } else {
          watcher.received(response);
        }
      }
    }

    private void created(WatchResponse response) {
      Watcher watcher = creating.poll();
      if (watcher == null) {
        return;
      }
      if (response.getCanceled()) {
        refused(watcher, response);
      } else if (!watchers.contains(watcher)) {
        cancel(response.getWatchId());
      } else {
        byId.put(response.getWatchId(), watcher);
        watcher.created(response.getWatchId(), response.getHeader().getRevision());
      }
    }

    /// After a compaction, the server retains the watch ID until the client cancels it, which
    /// `fail` does.
    private void canceled(Watcher watcher, WatchResponse response) {
      if (response.getCompactRevision() == 0) {
        refused(watcher, response);
      } else {
        watcher.fail(new CompactedException(response));
      }
    }

    private void refused(Watcher watcher, WatchResponse response) {
      Status reason = Status.CANCELLED.withDescription(response.getCancelReason());
      if (!stream.abandonIfLoggedOut(reason)) {
        watcher.fail(new ClientException(Outcome.NOT_DONE, reason));
      }
    }

    @Override
    public void broken() {
      forgetStream();
      watchers.forEach(Watcher::disconnected);
    }

    @Override
    public void refused(ClientException reason) {
      forgetStream();
      new ArrayList<>(watchers).forEach(watcher -> watcher.fail(reason));
    }
  }
}
