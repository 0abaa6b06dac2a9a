package io.kvorum.client.core;

import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.grpc.SynchronizationContext.ScheduledHandle;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Runs all of a client's keep-alives on one stream.
final class LeaseRenewer {
  private static final Status CLOSED = Status.CANCELLED.withDescription(RpcException.CLIENT_CLOSED);

  private final ClientContext clientContext;
  private final SynchronizationContext syncContext;
  private final ReconnectingStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream;

  /// Active keep-alives by lease ID. Confined to `syncContext`.
  private final Map<Long, KeepAlive> keepAlives = new LinkedHashMap<>();

  LeaseRenewer(ClientContext clientContext, SynchronizationContext syncContext) {
    this.clientContext = clientContext;
    this.syncContext = syncContext;
    this.stream =
        new ReconnectingStream<>(
            clientContext,
            LeaseGrpc.getLeaseKeepAliveMethod(),
            new KeepAliveListener(),
            syncContext);
  }

  /// Starts renewing a lease whose TTL began at or after `startNanos`.
  KeepAlive start(long id, Duration ttl, long startNanos) {
    KeepAlive keepAlive = new KeepAlive(this, id, ttl, startNanos);
    syncContext.execute(() -> {
      if (clientContext.endpointPool().isClosed()) {
        keepAlive.markLost(CLOSED);
        return;
      }
      KeepAlive previous = keepAlives.put(id, keepAlive);
      if (previous != null) {
        previous.stop();
      }
      if (stream.isOpen()) {
        keepAlive.sendRequest(System.nanoTime());
      } else {
        keepAlive.onDisconnect(System.nanoTime());
        stream.open();
      }
    });
    return keepAlive;
  }

  void close() {
    syncContext.execute(() -> {
      List.copyOf(keepAlives.values()).forEach(keepAlive -> keepAlive.markLost(CLOSED));
      stream.close();
    });
  }

  void runInSyncContext(Runnable task) {
    syncContext.execute(task);
  }

  /// Runs a task that might call application code.
  void dispatch(Runnable task) {
    clientContext.executor().execute(task);
  }

  ScheduledHandle schedule(Runnable task, long delayNanos) {
    return syncContext.schedule(task, delayNanos, TimeUnit.NANOSECONDS, clientContext.scheduler());
  }

  /// Sends a keep-alive request if the stream is open, and returns whether it is.
  boolean send(long id) {
    stream.send(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    return stream.isOpen();
  }

  void abandonStream() {
    stream.abandon();
  }

  void unregister(KeepAlive keepAlive) {
    keepAlives.remove(keepAlive.id(), keepAlive);
    stream.closeIfUnused();
  }

  private final class KeepAliveListener
      implements ReconnectingStream.Listener<LeaseKeepAliveResponse> {
    @Override
    public boolean needsStream() {
      return !keepAlives.isEmpty();
    }

    @Override
    public void onOpen() {
      long nowNanos = System.nanoTime();
      keepAlives.values().forEach(keepAlive -> keepAlive.sendRequest(nowNanos));
    }

    @Override
    public void onMessage(LeaseKeepAliveResponse response) {
      KeepAlive keepAlive = keepAlives.get(response.getID());
      if (keepAlive != null) {
        keepAlive.onResponse(response.getTTL(), System.nanoTime());
      }
    }

    @Override
    public void onDisconnect(RpcException cause) {
      long nowNanos = System.nanoTime();
      keepAlives.values().forEach(keepAlive -> keepAlive.onStreamFailure(nowNanos));
    }

    @Override
    public void onFatalError(RpcException reason) {
      Status status =
          reason
              .code()
              .toStatus()
              .withDescription(reason.getMessage())
              .withCause(reason.getCause());
      List.copyOf(keepAlives.values()).forEach(keepAlive -> keepAlive.markLost(status));
    }
  }
}
