package io.kvorum.server.response;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.server.response.ResponseStream.MessageSize;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/// Sends all messages of one call, by pulling pieces from its sources, one source after another.
///
/// The next piece is read once the socket has taken half of the previous one. Reading thus overlaps
/// with sending, and stops when the client's window closes. No thread waits for the client.
///
/// A call that uses a sender must send nothing past it, because gRPC has a queue of its own.
/// Confined to the call's event loop.
public final class ResponseSender {
  /// The sender is ready while less than this is unsent, as gRPC would be.
  private static final int READY_BYTES = 32 << 10;

  private final ResponseStream stream;
  private final Runnable sendPlaceholder;
  private final Consumer<Status> closeCall;
  private final Runnable onReady;
  private final Queue<ResponseSource> sources = new ArrayDeque<>(1);
  private @Nullable Piece filling; // null unless the first source is reading
  private @Nullable Status finalStatus; // null unless the call ends after the sources
  private long unsentBytes;
  private long readThresholdBytes = Long.MAX_VALUE; // the most unsent bytes for the next read
  private long missingBytes; // of the message that has begun
  private boolean isPulling;
  private boolean isResumePending;
  private boolean isReadyAwaited;
  private boolean isClosed;

  /// @param sendPlaceholder sends any message on the call; see [ResponseStream]
  /// @param closeCall ends the call with a status
  /// @param onReady runs when the sender may have become [ready][#isReady], but never within
  ///   [#send]
  public ResponseSender(
      ResponseStream stream,
      Runnable sendPlaceholder,
      Consumer<Status> closeCall,
      Runnable onReady) {
    this.stream = stream;
    this.sendPlaceholder = sendPlaceholder;
    this.closeCall = closeCall;
    this.onReady = onReady;
  }

  /// Returns whether another source can be added without piling up behind the others. If not,
  /// `onReady` runs once it can.
  ///
  /// Small pieces are charged to the connection. While client memory is short, a call therefore has
  /// only one at a time, so that a connection with many streams is not closed for being slow.
  public boolean isReady() {
    boolean isReady =
        sources.isEmpty()
            && finalStatus == null
            && !isClosed
            && (unsentBytes == 0
                || (unsentBytes < READY_BYTES && !stream.account().connection().isUnderPressure()));
    isReadyAwaited |= !isReady;
    return isReady;
  }

  /// Runs `onReady` if it is due, and returns whether it was.
  private boolean reportReadiness() {
    if (!isReadyAwaited || !isReady()) {
      return false;
    }
    isReadyAwaited = false;
    onReady.run();
    return true;
  }

  /// Sends a source's messages after those of the earlier ones, and then closes it.
  public void send(ResponseSource source) {
    if (isClosed || finalStatus != null) {
      source.close();
    } else {
      sources.add(source);
      pull();
    }
  }

  /// Ends the call after the messages of all sources so far.
  public void finish(Status status) {
    if (finalStatus == null) {
      finalStatus = status;
      pull();
    }
  }

  /// Closes the sources. Must be called when the call has ended. What has been written stays in
  /// memory until the transport has sent or discarded it.
  public void close() {
    isClosed = true;
    if (filling != null) {
      filling.cancel();
    }
    while (!sources.isEmpty()) {
      sources.remove().close();
    }
  }

  private void pull() {
    if (isPulling) {
      return;
    }
    isPulling = true;
    try {
      while (canRead()) {
        read(sources.element());
      }
    } finally {
      isPulling = false;
    }
    if (sources.isEmpty() && finalStatus != null) {
      end(finalStatus);
    }
  }

  private boolean canRead() {
    return !sources.isEmpty() && filling == null && unsentBytes <= readThresholdBytes;
  }

  private void read(ResponseSource source) {
    Piece piece = new Piece(stream);
    filling = piece;
    CompletableFuture<Boolean> hasMore;
    try {
      hasMore = source.read(piece);
    } catch (StatusRuntimeException e) {
      hasMore = CompletableFuture.failedFuture(e);
    }
    CompletableFuture<Boolean> result = compress(piece, hasMore);
    if (result.isDone()) {
      onRead(piece, result);
    } else {
      var unused =
          result.whenCompleteAsync(
              (value, failure) -> {
                onRead(piece, result);
                resume();
              },
              stream.loop());
    }
  }

  /// Compresses the piece once it has been filled, if the client has asked for that.
  private CompletableFuture<Boolean> compress(Piece piece, CompletableFuture<Boolean> hasMore) {
    Optional<Executor> pool = stream.compressionPool();
    if (pool.isEmpty()) {
      return hasMore;
    }
    return hasMore.thenApplyAsync(
        more -> {
          if (!stream.account().isFinished()) {
            piece.compress();
          }
          return more;
        },
        pool.get());
  }

  private void onRead(Piece piece, CompletableFuture<Boolean> hasMore) {
    filling = null;
    if (isClosed) {
      piece.release();
    } else if (hasMore.isCompletedExceptionally()) {
      piece.release();
      fail(Status.fromThrowable(hasMore.handle((value, failure) -> failure).join()));
    } else {
      long pieceBytes = write(piece);
      readThresholdBytes = hasMore.join() ? pieceBytes / 2 : Long.MAX_VALUE;
      if (!hasMore.join() && !isClosed) {
        sources.remove().close();
      }
    }
  }

  /// In the middle of a message, grpc-go would replace the status with an error that is not
  /// retried. The client is made to retry instead, and gets the status then if its cause persists.
  private void fail(Status status) {
    if (missingBytes > 0) {
      close();
      stream.preempt();
    } else {
      end(stream.toClientStatus(status));
    }
  }

  private void end(Status status) {
    if (!isClosed) {
      close();
      closeCall.accept(status);
    }
  }

  /// Returns the size of the piece.
  private long write(Piece piece) {
    piece.trim();
    Unsent unsent = new Unsent(piece);
    long pieceBytes = 0;
    for (Iterator<Piece.Part> parts = piece.parts().iterator(); parts.hasNext(); ) {
      Piece.Part part = parts.next();
      if (part.beginsMessage()
          && !stream.announce(
              new MessageSize(part.messageBytes(), part.keyValues()), sendPlaceholder)) {
        end(Status.OK); // the interceptor that has dropped the message decides the status
        break;
      }
      int bytes = part.sizeBytes();
      missingBytes +=
          (part.beginsMessage() ? (long) Piece.PREFIX_BYTES + part.messageBytes() : 0) - bytes;
      pieceBytes += bytes;
      unsent.add(bytes);
      parts.remove();
      stream.write(part, unsent);
    }
    unsent.onAllAdded();
    return pieceBytes;
  }

  private void resume() {
    isResumePending = false;
    pull();
    var unused = reportReadiness();
  }

  /// Counts what the transport still has of one piece.
  private final class Unsent implements IntConsumer {
    private final Piece piece;
    private long bytes = 1; // keeps the piece until all of its parts have been added

    Unsent(Piece piece) {
      this.piece = piece;
    }

    void add(int partBytes) {
      bytes += partBytes;
      unsentBytes += partBytes;
    }

    void onAllAdded() {
      subtract(1);
    }

    /// The transport calls this while it is flushing. Reading gets a task of its own, or a fast
    /// client would keep the event loop. Readiness is reported at once, because the time from then
    /// until a watch stream's turn is part of the delay that throttles writes.
    @Override
    public void accept(int sentBytes) {
      unsentBytes -= sentBytes;
      subtract(sentBytes);
      if (!reportReadiness() && !isResumePending && canRead()) {
        isResumePending = true;
        stream.loop().execute(ResponseSender.this::resume);
      }
    }

    private void subtract(long sentBytes) {
      bytes -= sentBytes;
      if (bytes == 0) {
        piece.release();
      }
    }
  }
}
