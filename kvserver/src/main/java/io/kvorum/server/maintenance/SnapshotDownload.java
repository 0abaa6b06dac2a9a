package io.kvorum.server.maintenance;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.backup.StoreBackups;
import io.kvorum.proto.etcd.SnapshotResponse;
import io.kvorum.server.rpc.GrpcErrors;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Streams one backup to a client (etcd API: Maintenance.Snapshot, spec/snapshot-file.md §1).
///
/// A `backups-n` thread produces the backup in chunks, and the event loop sends each chunk when the
/// call is ready. A slow consumer blocks the producer thread. Confined to the call's event loop,
/// except for [Pieces].
final class SnapshotDownload {
  private static final Logger log = LoggerFactory.getLogger(SnapshotDownload.class);

  /// As in etcd.
  private static final int BLOB_BYTES = 32 << 10;

  /// The maximum number of queued chunks.
  private static final int MAX_PIECES = 4;

  private static final long PATIENCE_NANOS = Duration.ofMinutes(1).toNanos();

  private final ServerCallStreamObserver<SnapshotResponse> call;
  private final Executor loop;
  private final SnapshotDownloads downloads;
  private final long startNanos;
  private final Queue<Piece> waiting = new ArrayDeque<>();
  private final Semaphore room = new Semaphore(MAX_PIECES);
  private long movedNanos; // when the first queued chunk started waiting
  private volatile boolean ended;

  /// A batch of messages. The last chunk contains the digest.
  private record Piece(List<SnapshotResponse> messages, boolean isLast) {}

  SnapshotDownload(
      ServerCallStreamObserver<SnapshotResponse> call, Executor loop, SnapshotDownloads downloads) {
    this.call = call;
    this.loop = loop;
    this.downloads = downloads;
    this.startNanos = downloads.nowNanos();
    call.setOnCancelHandler(this::end);
    call.setOnReadyHandler(this::send);
  }

  void start() {
    try {
      downloads.threads().execute(new Pieces()::make);
    } catch (RejectedExecutionException e) {
      fail(GrpcErrors.STOPPED);
    }
  }

  private void add(Piece piece) {
    if (waiting.isEmpty()) {
      movedNanos = downloads.nowNanos();
    }
    waiting.add(piece);
    send();
  }

  private void send() {
    while (!ended && !waiting.isEmpty() && call.isReady()) {
      Piece piece = waiting.remove();
      room.release();
      movedNanos = downloads.nowNanos();
      piece.messages().forEach(call::onNext);
      if (piece.isLast()) {
        end();
        call.onCompleted();
      }
    }
  }

  /// Fails the download if it has made no progress within the timeout. Thread-safe.
  void endIfStuck() {
    loop.execute(
        () -> {
          if (!waiting.isEmpty() && downloads.nowNanos() - movedNanos > PATIENCE_NANOS) {
            fail(GrpcErrors.SNAPSHOT_NOT_READ);
          }
        });
  }

  private void fail(Status status) {
    if (!ended) {
      log.atWarn()
          .addKeyValue("error", status.getDescription())
          .log("failed to send database snapshot to client");
      end();
      call.onError(status.asRuntimeException());
    }
  }

  private void end() {
    if (!ended) {
      ended = true;
      waiting.clear();
      room.release(); // unblock the producer thread
      downloads.ended(this, downloads.nowNanos() - startNanos);
    }
  }

  /// Splits the backup into messages. Confined to a `backups-n` thread.
  private final class Pieces implements StoreBackups.Target {
    private final SnapshotResponse.Builder message = SnapshotResponse.newBuilder();

    void make() {
      try {
        ByteString digest = downloads.backups().sendTo(this);
        Piece last = new Piece(List.of(message.setBlob(digest).build()), true);
        loop.execute(() -> add(last));
      } catch (IOException e) {
        loop.execute(() -> fail(GrpcErrors.noSnapshot(e)));
      }
    }

    @Override
    public void check() throws IOException {
      if (ended) {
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
    public void take(ByteString bytes) throws IOException {
      List<SnapshotResponse> messages = new ArrayList<>();
      for (int start = 0; start < bytes.size(); start += BLOB_BYTES) {
        ByteString blob = bytes.substring(start, Math.min(bytes.size(), start + BLOB_BYTES));
        long rest = message.getRemainingBytes() - blob.size();
        messages.add(message.setRemainingBytes(rest).setBlob(blob).build());
      }
      try {
        room.acquire();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for the client");
      }
      loop.execute(() -> add(new Piece(messages, false)));
    }
  }
}
