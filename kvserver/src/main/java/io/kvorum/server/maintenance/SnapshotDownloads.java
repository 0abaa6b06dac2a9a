package io.kvorum.server.maintenance;

import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.backup.StoreBackups;
import io.kvorum.proto.etcd.SnapshotResponse;
import io.kvorum.server.net.EventLoops;
import io.kvorum.server.rpc.GrpcErrors;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Streams backups of the store to clients. Concurrency is limited, because each download holds a
/// thread and a checkpoint for as long as the client takes to read it. Thread-safe.
public final class SnapshotDownloads {
  private static final int MAX_OPEN = 2;

  private final StoreBackups backups;
  private final Executor threads;
  private final EventLoops loops;
  private final LongSupplier nanoClock;
  private final LongConsumer took;
  private final Semaphore places = new Semaphore(MAX_OPEN);
  private final Set<SnapshotDownload> open = ConcurrentHashMap.newKeySet();

  /// @param threads runs the producers, one thread per download
  /// @param took receives the duration of each download in nanoseconds
  public SnapshotDownloads(
      StoreBackups backups,
      Executor threads,
      EventLoops loops,
      LongSupplier nanoClock,
      LongConsumer took) {
    this.backups = backups;
    this.threads = threads;
    this.loops = loops;
    this.nanoClock = nanoClock;
    this.took = took;
  }

  /// Serves a call. Must be called on the call's event loop.
  void start(ServerCallStreamObserver<SnapshotResponse> call) {
    if (!places.tryAcquire()) {
      call.onError(GrpcErrors.TOO_MANY_SNAPSHOTS.asRuntimeException());
      return;
    }
    Executor loop = Context.currentContextExecutor(loops.current());
    SnapshotDownload download = new SnapshotDownload(call, loop, this);
    open.add(download);
    download.start();
  }

  StoreBackups backups() {
    return backups;
  }

  Executor threads() {
    return threads;
  }

  long nowNanos() {
    return nanoClock.getAsLong();
  }

  void ended(SnapshotDownload download, long nanos) {
    open.remove(download);
    places.release();
    took.accept(nanos);
  }

  /// Fails stalled downloads. Called about once per second.
  public void tick() {
    open.forEach(SnapshotDownload::endIfStuck);
  }
}
