package io.kvorum.client.core;

import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.grpc.SynchronizationContext.ScheduledHandle;
import io.kvorum.client.core.RpcException.Outcome;
import io.kvorum.proto.etcd.ResponseHeader;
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
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// Watches keys. All watches share one stream. If the stream fails, each watch resumes after the
/// last revision it received, so listeners see no gaps or duplicates.
public final class WatchClient {
  private static final WatchRequest PROGRESS_REQUEST =
      WatchRequest.newBuilder()
          .setProgressRequest(WatchProgressRequest.getDefaultInstance())
          .build();

  private final ClientContext clientContext;
  private final boolean tracksProgress;
  private final boolean retriesDenials;
  private final SynchronizationContext syncContext;
  private final ReconnectingStream<WatchRequest, WatchResponse> stream;

  // Confined to `syncContext`.
  private final Set<ClientWatcher> watchers = new LinkedHashSet<>();

  /// Watchers with a pending create request on the current stream. The server responds in this
  /// order.
  private final Deque<ClientWatcher> pendingCreates = new ArrayDeque<>();

  private final Map<Long, ClientWatcher> watchersById = new HashMap<>();

  /// Whether the server has created a watch on the current stream.
  private boolean hasCreatedWatch;

  /// Whether the current stream's progress notifications can overtake its events.
  private boolean isProgressUnordered;

  /// @param tracksProgress whether the client calls [#requestProgress] periodically
  /// @param retriesDenials see [RpcClient.Builder#retryDeniedWatches]
  record Options(boolean tracksProgress, boolean retriesDenials) {}

  WatchClient(ClientContext clientContext, SynchronizationContext syncContext, Options options) {
    this.tracksProgress = options.tracksProgress();
    this.retriesDenials = options.retriesDenials();
    this.clientContext = clientContext;
    this.syncContext = syncContext;
    this.stream =
        new ReconnectingStream<>(
            clientContext, WatchGrpc.getWatchMethod(), new WatchResponseListener(), syncContext);
  }

  /// Starts a watch. Without a start revision, it starts after the revision returned by
  /// [ClientWatcher#created].
  public ClientWatcher watch(WatchSpec spec, WatchObserver listener) {
    return watch(spec, listener, clientContext.executor());
  }

  /// Like [#watch(WatchSpec, WatchObserver)], but calls `listener` on `executor`.
  public ClientWatcher watch(WatchSpec spec, WatchObserver listener, Executor executor) {
    ClientWatcher watcher =
        new ClientWatcher(
            this, executor, tracksProgress ? spec.withProgressNotify() : spec, listener);
    syncContext.execute(() -> {
      if (clientContext.endpointPool().isClosed()) {
        watcher.fail(clientClosed());
        return;
      }
      watchers.add(watcher);
      resume(watcher);
    });
    return watcher;
  }

  /// Requests a progress notification for every watch. The server sends one only if all watches are
  /// synced; otherwise, try again later.
  public void requestProgress() {
    syncContext.execute(() -> stream.send(PROGRESS_REQUEST));
  }

  void close() {
    syncContext.execute(() -> {
      stream.close();
      List.copyOf(watchers).forEach(watcher -> watcher.fail(clientClosed()));
    });
  }

  private static RpcException clientClosed() {
    return new RpcException(
        Outcome.NOT_APPLIED, Status.CANCELLED.withDescription(RpcException.CLIENT_CLOSED));
  }

  /// Runs a task that completes a future.
  void dispatch(Runnable task) {
    clientContext.executor().execute(task);
  }

  /// Runs a task that accesses watcher state.
  void runInSyncContext(Runnable task) {
    syncContext.execute(task);
  }

  boolean retriesDenials() {
    return retriesDenials;
  }

  /// Runs a task that accesses watcher state, after the backoff for that many failures.
  ScheduledHandle afterBackoff(int failures, Runnable task) {
    long delayNanos =
        clientContext.retryPolicy().delayNanos(failures, 1, ThreadLocalRandom.current());
    return syncContext.schedule(task, delayNanos, TimeUnit.NANOSECONDS, clientContext.scheduler());
  }

  /// Starts the watcher on the server, as soon as there is a stream.
  void resume(ClientWatcher watcher) {
    if (stream.isOpen()) {
      create(watcher);
    } else {
      stream.open();
    }
  }

  /// Sends a create request for the watcher, starting at its next revision.
  private void create(ClientWatcher watcher) {
    if (stream.isOpen()) {
      pendingCreates.add(watcher);
      stream.send(WatchRequest.newBuilder().setCreateRequest(watcher.createRequest()).build());
    }
  }

  /// Cancels the watcher on the server. Responses still in flight are ignored.
  void pause(ClientWatcher watcher) {
    if (watchersById.remove(watcher.id(), watcher)) {
      cancel(watcher.id());
    }
  }

  void unregister(ClientWatcher watcher) {
    watchers.remove(watcher);
    pause(watcher);
    stream.closeIfUnused();
    if (!stream.isOpen()) {
      resetStreamState();
    }
  }

  private void cancel(long id) {
    stream.send(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
            .build());
  }

  private void resetStreamState() {
    pendingCreates.clear();
    watchersById.clear();
    hasCreatedWatch = false;
    isProgressUnordered = false;
  }

  private final class WatchResponseListener implements ReconnectingStream.Listener<WatchResponse> {
    @Override
    public boolean needsStream() {
      return !watchers.isEmpty();
    }

    @Override
    public void onOpen() {
      if (tracksProgress) {
        stream.send(PROGRESS_REQUEST); // see handleProgress
      }
      for (ClientWatcher watcher : watchers) {
        if (!watcher.isPaused()) {
          create(watcher);
        }
      }
    }

    @Override
    public void onMessage(WatchResponse response) {
      if (response.getCreated()) {
        handleCreated(response);
      } else if (response.getWatchId() == -1) {
        handleProgress(response.getHeader());
      } else {
        ClientWatcher watcher = watchersById.get(response.getWatchId());
        if (watcher == null) {
          return; // paused or closed while this response was in flight
        }
        if (response.getCanceled()) {
          handleCanceled(watcher, response);
        } else if (response.getEventsCount() == 0) {
          watcher.onProgress(response.getHeader());
        } else {
          watcher.onResponse(response);
        }
      }
    }

    /// Before 3.4.25 and 3.5.8, etcd responds to a progress request at once, even ahead of pending
    /// events. Such a server gives itself away by responding before there is any watch.
    private void handleProgress(ResponseHeader header) {
      isProgressUnordered |= !hasCreatedWatch;
      for (ClientWatcher watcher : List.copyOf(watchersById.values())) {
        if (!tracksProgress) {
          watcher.onProgress(header);
        } else if (isProgressUnordered) {
          watcher.onUnorderedProgress(header, System.nanoTime());
        } else {
          watcher.onPeriodicProgress(header);
        }
      }
    }

    private void handleCreated(WatchResponse response) {
      hasCreatedWatch = true;
      ClientWatcher watcher = pendingCreates.poll();
      if (watcher == null) {
        return;
      }
      if (response.getCanceled()) {
        onFatalError(watcher, response);
      } else if (!watchers.contains(watcher)) {
        cancel(response.getWatchId());
      } else {
        watchersById.put(response.getWatchId(), watcher);
        watcher.created(response.getWatchId(), response.getHeader().getRevision());
      }
    }

    /// After a compaction, the server retains the watch ID until the client cancels the watch,
    /// which `fail` does.
    private void handleCanceled(ClientWatcher watcher, WatchResponse response) {
      if (response.getCompactRevision() == 0) {
        onFatalError(watcher, response);
      } else {
        watcher.fail(new WatchCompactedException(response));
      }
    }

    private void onFatalError(ClientWatcher watcher, WatchResponse response) {
      Status reason = StatusClassifier.fromCancelReason(response.getCancelReason());
      if (!stream.abandonIfStaleToken(reason)) {
        watcher.reject(new RpcException(Outcome.NOT_APPLIED, reason));
      }
    }

    @Override
    public void onDisconnect(RpcException cause) {
      resetStreamState();
      watchers.forEach(watcher -> watcher.onDisconnect(cause));
    }

    @Override
    public void onFatalError(RpcException reason) {
      resetStreamState();
      new ArrayList<>(watchers).forEach(watcher -> watcher.reject(reason));
    }
  }
}
