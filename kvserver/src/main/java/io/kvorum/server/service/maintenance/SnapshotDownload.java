package io.kvorum.server.service.maintenance;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.proto.etcd.SnapshotResponse;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.admission.CallAccount;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Streams one backup to a client (etcd API: Maintenance.Snapshot, spec/snapshot-file.md §1).
///
/// A `backups-n` thread produces the backup in chunks, and the event loop sends each chunk when the
/// call is ready. A slow consumer blocks the producer thread. Confined to the call's event loop,
/// except for [#start] and [ChunkProducer].
final class SnapshotDownload {
  private static final Logger log = LoggerFactory.getLogger(SnapshotDownload.class);

  /// The same size that etcd uses.
  private static final int BLOB_BYTES = 32 << 10;

  /// The maximum number of queued chunks.
  private static final int MAX_QUEUED_CHUNKS = 4;

  private final ServerCallStreamObserver<SnapshotResponse> call;
  private final Executor loop;
  private final CallAccount account = CallAccount.current();
  private final OnlineBackupSource backups;
  private final Executor pool;
  private final Consumer<SnapshotDownload> onClosed;
  private final AtomicBoolean isStarted = new AtomicBoolean();
  private final Queue<Chunk> queue = new ArrayDeque<>();
  private final Semaphore permits = new Semaphore(MAX_QUEUED_CHUNKS);
  private volatile boolean closed;

  /// A batch of messages. The last chunk contains the digest.
  private record Chunk(List<SnapshotResponse> messages, boolean isLast) {}

  /// @param pool runs the producer
  /// @param onClosed runs once, however the download ends
  SnapshotDownload(
      ServerCallStreamObserver<SnapshotResponse> call,
      Executor loop,
      OnlineBackupSource backups,
      Executor pool,
      Consumer<SnapshotDownload> onClosed) {
    this.call = call;
    this.loop = loop;
    this.backups = backups;
    this.pool = pool;
    this.onClosed = onClosed;
    account.pin(); // so that the call is ended if its client stalls
    call.setOnCancelHandler(this::close);
    call.setOnReadyHandler(this::send);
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

  private void add(Chunk chunk) {
    queue.add(chunk);
    send();
  }

  private void send() {
    while (!closed && !queue.isEmpty() && call.isReady()) {
      Chunk chunk = queue.remove();
      permits.release();
      chunk.messages().forEach(call::onNext);
      if (chunk.isLast()) {
        close();
        call.onCompleted();
      }
    }
  }

  private void fail(Status status) {
    if (!closed) {
      log.atWarn()
          .addKeyValue("error", status.getDescription())
          .log("failed to send database snapshot to client");
      close();
      call.onError(status.asRuntimeException());
    }
  }

  private void close() {
    if (!closed) {
      closed = true;
      queue.clear();
      permits.release(); // unblock the producer thread
      account.unpin();
      onClosed.accept(this);
    }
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
