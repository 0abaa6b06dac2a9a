package io.kvorum.server.service.maintenance;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.proto.etcd.SnapshotResponse;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.response.Piece;
import io.kvorum.server.response.ResponseSource;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Streams one backup to a client (etcd API: Maintenance.Snapshot, spec/snapshot-file.md §1).
///
/// A `backups-n` thread produces the backup in chunks, each of which becomes one piece. A slow
/// client blocks that thread. Until the first chunk, which takes a pass over the store, a client
/// that [supports them][HeartbeatSupport] receives heartbeats. Confined to the call's event loop,
/// except for [#start] and [ChunkProducer].
final class SnapshotDownload implements ResponseSource {
  private static final Logger log = LoggerFactory.getLogger(SnapshotDownload.class);

  /// The same size that etcd uses.
  private static final int BLOB_BYTES = 32 << 10;

  /// The maximum number of queued chunks.
  private static final int MAX_QUEUED_CHUNKS = 4;

  /// Well below the idle timeouts of proxies and load balancers.
  private static final long HEARTBEAT_SECONDS = 5;

  private final Executor loop;
  private final CallAccount account = CallAccount.current();
  private final OnlineBackupSource backups;
  private final Executor pool;
  private final Consumer<SnapshotDownload> onClosed;
  private final AtomicBoolean isStarted = new AtomicBoolean();
  private final Queue<Chunk> queue = new ArrayDeque<>();
  private final Semaphore permits = new Semaphore(MAX_QUEUED_CHUNKS);
  private final Future<?> heartbeats;
  private @Nullable Demand demand; // null unless the sender is waiting for a chunk
  private @Nullable Status failure;
  private volatile boolean closed;

  /// A batch of messages. The last chunk contains the digest.
  private record Chunk(List<SnapshotResponse> messages, boolean isLast) {}

  private record Demand(Piece piece, CompletableFuture<Boolean> hasMore) {}

  /// @param pool runs the producer
  /// @param heartbeat returns a message without a blob; empty if the client must not receive any
  /// @param onClosed runs once, however the download ends
  SnapshotDownload(
      Executor loop,
      OnlineBackupSource backups,
      Executor pool,
      ScheduledExecutorService timer,
      Optional<Supplier<SnapshotResponse>> heartbeat,
      Consumer<SnapshotDownload> onClosed) {
    this.loop = loop;
    this.backups = backups;
    this.pool = pool;
    this.onClosed = onClosed;
    this.heartbeats =
        heartbeat.isEmpty()
            ? CompletableFuture.completedFuture(null)
            : timer.scheduleWithFixedDelay(
                () -> loop.execute(() -> sendHeartbeat(heartbeat.get())),
                HEARTBEAT_SECONDS,
                HEARTBEAT_SECONDS,
                TimeUnit.SECONDS);
    account.pin(); // so that the call is ended if its client stalls
  }

  /// Starts the producer. Idempotent, and does not block.
  void start() {
    try {
      if (!isStarted.getAndSet(true)) {
        pool.execute(new ChunkProducer()::run);
      }
    } catch (RejectedExecutionException e) {
      loop.execute(() -> fail(GrpcErrors.STOPPED));
    }
  }

  @Override
  public CompletableFuture<Boolean> read(Piece piece) {
    Demand next = new Demand(piece, new CompletableFuture<>());
    demand = next;
    serve();
    return next.hasMore();
  }

  private void sendHeartbeat(Supplier<SnapshotResponse> heartbeat) {
    if (!heartbeats.isCancelled() && demand != null) {
      supply(demand, new Chunk(List.of(heartbeat.get()), false));
    }
  }

  private void add(Chunk chunk) {
    heartbeats.cancel(false);
    queue.add(chunk);
    serve();
  }

  private void fail(Status status) {
    if (!closed) {
      log.atWarn()
          .addKeyValue("error", status.getDescription())
          .log("failed to send database snapshot to client");
      failure = status;
      serve();
    }
  }

  private void serve() {
    if (demand != null && failure != null) {
      demand.hasMore().completeExceptionally(failure.asRuntimeException());
    } else if (demand != null && !queue.isEmpty()) {
      permits.release();
      supply(demand, queue.remove());
    }
  }

  private void supply(Demand served, Chunk chunk) {
    demand = null;
    try {
      chunk.messages().forEach(served.piece()::add);
      served.hasMore().complete(!chunk.isLast());
    } catch (StatusRuntimeException e) {
      served.hasMore().completeExceptionally(e);
    }
  }

  @Override
  public void close() {
    closed = true;
    demand = null;
    heartbeats.cancel(false);
    queue.clear();
    permits.release(); // unblock the producer thread
    account.unpin();
    onClosed.accept(this);
  }

  /// Splits the backup into messages. Confined to a `backups-n` thread.
  private final class ChunkProducer implements OnlineBackupSource.Target {
    private final SnapshotResponse.Builder message = SnapshotResponse.newBuilder();

    void run() {
      try {
        ByteString digest = backups.sendTo(this);
        Chunk last = new Chunk(List.of(message.setBlob(digest).build()), true);
        loop.execute(() -> add(last));
      } catch (IOException e) {
        loop.execute(() -> fail(GrpcErrors.snapshotFailed(e)));
      }
    }

    @Override
    public void checkAborted() throws IOException {
      if (closed) {
        throw new IOException("the snapshot download was canceled");
      }
    }

    @Override
    public void begin(long sizeBytes, String version) {
      message.setRemainingBytes(sizeBytes).setVersion(version);
      log.atInfo()
          .addKeyValue("total-bytes", sizeBytes)
          .addKeyValue("storage-version", version)
          .log("sending database snapshot to client");
    }

    @Override
    public void writeChunk(ByteString bytes) throws IOException {
      List<SnapshotResponse> messages = new ArrayList<>();
      for (int start = 0; start < bytes.size(); start += BLOB_BYTES) {
        ByteString blob = bytes.substring(start, Math.min(bytes.size(), start + BLOB_BYTES));
        long remaining = message.getRemainingBytes() - blob.size();
        messages.add(message.setRemainingBytes(remaining).setBlob(blob).build());
      }
      try {
        permits.acquire();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for the client");
      }
      loop.execute(() -> add(new Chunk(messages, false)));
    }
  }
}
