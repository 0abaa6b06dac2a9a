package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.pipeline.admission.MemoryBudget;
import io.kvorum.server.pipeline.admission.MemoryBudget.Reservation;
import io.kvorum.server.pipeline.admission.MemoryBudget.Size;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/// Sends a response piece by piece from its snapshot, as fast as the client reads it (decision 13).
///
/// ```
/// read a piece (pool) ──▶ write it (event loop) ──the last one──▶ complete the call
///        ▲                      │
///        └── it has been sent ──┘
/// ```
///
/// Between two pieces, the call holds nothing but its position, and no thread waits for it. A piece
/// is as large as the spare memory allows, so a lone client gets megabytes at a time, and each of
/// thousands of slow ones a few kilobytes. The response never has to wait for memory.
///
/// Its steps run on different threads, but never overlap. The call can close at any time.
final class StreamedResponse {
  /// Enough to hide the cost of a step, and to read the largest value only once.
  private static final int MAX_PIECE_BYTES = 2 << 20;

  /// A piece of this size needs no spare memory, because it is charged to the client. A value is
  /// read again for each piece that has a part of it, which makes much smaller ones too expensive.
  private static final int MIN_PIECE_BYTES = 8 << 10;

  /// The heap that only this call's snapshot keeps.
  private static final int SNAPSHOT_BYTES = 4 << 10;

  private final Context context = Context.current();
  private final CallAccount account = CallAccount.current();
  private final Reply<?> reply;
  private final PinnedRead snapshot;
  private final LargeResponse response;
  private final MemoryBudget budget;
  private final Executor pool;
  private long chargedBytes;

  /// @param reply has sent the [LargeResponse#placeholder] of `response`
  StreamedResponse(
      Reply<?> reply,
      PinnedRead snapshot,
      LargeResponse response,
      MemoryBudget budget,
      Executor pool) {
    this.reply = reply;
    this.snapshot = snapshot;
    this.response = response;
    this.budget = budget;
    this.pool = pool;
  }

  /// Starts sending. The caller must close the snapshot when the call closes.
  void start() {
    chargeState();
    scheduleNextPiece();
  }

  private void chargeState() {
    long bytes = SNAPSHOT_BYTES + MIN_PIECE_BYTES + response.heapBytes();
    account.charge(bytes - chargedBytes);
    chargedBytes = bytes;
  }

  private void scheduleNextPiece() {
    try {
      context.run(
          () ->
              pool.execute(
                  () -> ReadExecutor.runOrFail(reply, () -> snapshot.use(this::sendPiece))));
    } catch (RejectedExecutionException e) {
      reply.fail(GrpcErrors.STOPPED);
    }
  }

  private void sendPiece() {
    int wanted = Math.min(response.unreadBytes(), MAX_PIECE_BYTES);
    int spare = (int) Math.min(wanted, budget.spare(account).heapBytes());
    Optional<Reservation> reservation =
        spare > MIN_PIECE_BYTES
            ? budget.tryReserveSpare(account, Size.ofHeap(spare), reply::preempt)
            : Optional.empty();
    Runnable release = () -> reservation.ifPresent(Reservation::release);
    int length = reservation.isPresent() ? spare : Math.min(wanted, MIN_PIECE_BYTES);
    ByteString piece;
    try {
      piece = response.readPiece(length);
    } catch (RuntimeException e) {
      release.run();
      throw e;
    }
    chargeState();
    reply.sendPiece(
        piece,
        () -> {
          release.run();
          onPieceSent();
        },
        release);
  }

  private void onPieceSent() {
    if (response.unreadBytes() > 0) {
      scheduleNextPiece();
    } else {
      reply.complete();
    }
  }
}
