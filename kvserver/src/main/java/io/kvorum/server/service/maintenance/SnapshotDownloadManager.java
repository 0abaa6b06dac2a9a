package io.kvorum.server.service.maintenance;

import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.proto.etcd.SnapshotResponse;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.transport.net.EventLoops;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Streams backups of the store to clients. Concurrency is limited, because each download holds a
/// thread and a checkpoint for as long as the client takes to read it. Thread-safe.
final class SnapshotDownloadManager {
  private static final int MAX_CONCURRENT_DOWNLOADS = 2;

  private final OnlineBackupSource backups;
  private final Executor executor;
  private final EventLoops loops;
  private final LongSupplier nanoClock;
  private final LongConsumer durationRecorder;
  private final Semaphore permits = new Semaphore(MAX_CONCURRENT_DOWNLOADS);
  private final Set<SnapshotDownload> activeDownloads = ConcurrentHashMap.newKeySet();

  /// @param executor runs the producers, one thread per download
  /// @param durationRecorder receives the duration of each download in nanoseconds
  SnapshotDownloadManager(
      OnlineBackupSource backups,
      Executor executor,
      EventLoops loops,
      LongSupplier nanoClock,
      LongConsumer durationRecorder) {
    this.backups = backups;
    this.executor = executor;
    this.loops = loops;
    this.nanoClock = nanoClock;
    this.durationRecorder = durationRecorder;
  }

  /// Serves a call. Must be called on the call's event loop.
  void start(ServerCallStreamObserver<SnapshotResponse> call) {
    if (!permits.tryAcquire()) {
      call.onError(GrpcErrors.TOO_MANY_SNAPSHOTS.asRuntimeException());
      return;
    }
    Executor loop = Context.currentContextExecutor(loops.current());
    SnapshotDownload download = new SnapshotDownload(call, loop, this);
    activeDownloads.add(download);
    download.start();
  }

  OnlineBackupSource backups() {
    return backups;
  }

  Executor executor() {
    return executor;
  }

  long nowNanos() {
    return nanoClock.getAsLong();
  }

  void onClosed(SnapshotDownload download, long nanos) {
    activeDownloads.remove(download);
    permits.release();
    durationRecorder.accept(nanos);
  }

  /// Fails stalled downloads. Called about once per second.
  void tick() {
    activeDownloads.forEach(SnapshotDownload::failIfStalled);
  }
}
