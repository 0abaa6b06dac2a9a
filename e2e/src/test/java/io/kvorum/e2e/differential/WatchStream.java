package io.kvorum.e2e.differential;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.kvorum.proto.etcd.WatchCancelRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchProgressRequest;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A watch stream to one server. Routes each response to its request or watcher.
///
/// The fields are guarded by the [WatchLog] lock. Requests are sent from the script's thread.
final class WatchStream implements ClientResponseObserver<WatchRequest, WatchResponse> {
  private record PendingCreate(
      Command.WatchCreate command, CompletableFuture<RpcResult> response) {}

  private final WatchLog log;
  private final ServerIdentity identity;
  private final LeaseAliases aliases;
  private final Queue<PendingCreate> pendingCreates = new ArrayDeque<>();
  private final Map<Long, CompletableFuture<RpcResult>> cancellations = new HashMap<>();
  private final NavigableMap<Long, RecordedWatcher> watchers = new TreeMap<>();
  private final List<String> violations = new ArrayList<>();
  private @Nullable CompletableFuture<RpcResult> progress;
  private long fragmentedWatchId = NO_FRAGMENTS;
  private boolean abandoned;
  private @Nullable ClientCallStreamObserver<WatchRequest> requests;

  private static final long NO_FRAGMENTS = Long.MIN_VALUE;

  WatchStream(
      WatchGrpc.WatchStub watch, WatchLog log, ServerIdentity identity, LeaseAliases aliases) {
    this.log = log;
    this.identity = identity;
    this.aliases = aliases;
    var _ = watch.watch(this);
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<WatchRequest> call) {
    requests = call;
  }

  private void send(WatchRequest request) {
    if (requests == null) {
      throw new IllegalStateException("stream not started");
    }
    requests.onNext(request);
  }

  CompletableFuture<RpcResult> create(Command.WatchCreate command) {
    CompletableFuture<RpcResult> response = new CompletableFuture<>();
    log.locked(() -> pendingCreates.add(new PendingCreate(command, response)));
    send(WatchRequest.newBuilder().setCreateRequest(command.request()).build());
    return response;
  }

  /// Cancels a watcher. The server does not respond if the ID is not in use.
  CompletableFuture<RpcResult> cancel(long watchId) {
    CompletableFuture<RpcResult> response = new CompletableFuture<>();
    log.locked(() -> {
      if (watchers.containsKey(watchId)) {
        cancellations.put(watchId, response);
      } else {
        response.complete(new RpcResult.NoResponse());
      }
    });
    send(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(watchId))
            .build());
    return response;
  }

  CompletableFuture<RpcResult> progress() {
    CompletableFuture<RpcResult> response = new CompletableFuture<>();
    log.locked(() -> progress = response);
    send(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
    return response;
  }

  void halfClose() {
    if (requests != null) {
      requests.onCompleted();
    }
  }

  void abandon() {
    log.locked(() -> abandoned = true);
    if (requests != null) {
      requests.cancel("the script opens a new stream", null);
    }
  }

  NavigableMap<Long, RecordedWatcher> watchers() {
    return watchers;
  }

  RecordedWatcher watcher(long watchId) {
    return Optional.ofNullable(watchers.get(watchId)).orElseThrow();
  }

  List<String> violations() {
    return violations;
  }

  @Override
  public void onNext(WatchResponse raw) {
    WatchResponse response = identity.masked(aliases.toScript(raw));
    log.locked(() -> dispatch(response));
  }

  private void dispatch(WatchResponse response) {
    if (fragmentedWatchId != NO_FRAGMENTS && response.getWatchId() != fragmentedWatchId) {
      violations.add("a response between two fragments: " + response);
    }
    fragmentedWatchId = response.getFragment() ? response.getWatchId() : NO_FRAGMENTS;
    RecordedWatcher watcher = watchers.get(response.getWatchId());
    if (response.getCreated()) {
      onCreated(response);
    } else if (response.getWatchId() == -1 && response.getEventsCount() == 0 && progress != null) {
      progress.complete(new RpcResult.Success(response));
      progress = null;
    } else if (watcher == null) {
      violations.add("a response for no watcher: " + response);
    } else if (response.getCompactRevision() != 0) {
      watcher.canceled(response);
    } else if (response.getCanceled()) {
      onCanceled(response);
    } else {
      watcher.events(response);
    }
  }

  private void onCreated(WatchResponse response) {
    PendingCreate pendingCreate = pendingCreates.poll();
    if (pendingCreate == null) {
      violations.add("a creation that was not asked for: " + response);
      return;
    }
    if (!response.getCanceled()) {
      watchers.put(response.getWatchId(), new RecordedWatcher(pendingCreate.command(), response));
    }
    pendingCreate.response().complete(new RpcResult.Success(response));
  }

  private void onCanceled(WatchResponse response) {
    CompletableFuture<RpcResult> future = cancellations.remove(response.getWatchId());
    if (future == null) {
      violations.add("a cancellation that was not asked for: " + response);
      return;
    }
    RecordedWatcher watcher = watchers.remove(response.getWatchId());
    if (watcher != null) {
      violations.addAll(watcher.violations());
    }
    future.complete(new RpcResult.Success(response));
  }

  @Override
  public void onError(Throwable cause) {
    log.locked(() -> onStreamFailed(Status.fromThrowable(cause).toString()));
  }

  @Override
  public void onCompleted() {
    log.locked(() -> onStreamFailed("ended by the server"));
  }

  private void onStreamFailed(String reason) {
    if (!abandoned) {
      violations.add("stream broken: " + reason);
    }
    RpcResult rpcResult = new RpcResult.Failed(Status.Code.UNAVAILABLE, "watch stream: " + reason);
    pendingCreates.forEach(pendingCreate -> pendingCreate.response().complete(rpcResult));
    cancellations.values().forEach(cancellation -> cancellation.complete(rpcResult));
  }
}
