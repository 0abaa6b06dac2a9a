package io.kvorum.server.grpc.range;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionRefused;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.server.grpc.call.AccessControl;
import io.kvorum.server.grpc.call.GrpcErrors;
import io.kvorum.server.grpc.call.ReadBudget;
import io.kvorum.server.grpc.call.ReadBudget.Refusal;
import io.kvorum.server.grpc.call.ReadBudget.Reservation;
import io.kvorum.server.grpc.call.Reply;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/// Runs reads on the threads `range-n`. Each read pins one state of the store. Before it makes a
/// large answer, it reserves memory for it.
///
/// ```
///   size the answer ─small──────────────────────────▶ answer
///         └─large──▶ wait for budget ─granted──▶ make and send ──▶ sent or call ended: release
///                          └─refused, too long──▶ RESOURCE_EXHAUSTED
/// ```
///
/// The state stays pinned until the last byte of the answer has been made. A second pass over the
/// data therefore finds the same pairs as the sizing, even if a compaction has run. The budget
/// limits how long a state stays pinned.
public final class LargeReads {
  private final AccessControl access;
  private final Executor threads;
  private final ReadBudget budget;
  private final PairBuffers buffers;

  /// @param threads the threads `range-n`
  /// @param buffers hold the pairs that were found until they are sent
  public LargeReads(
      AccessControl access, Executor threads, ReadBudget budget, PairBuffers buffers) {
    this.access = access;
    this.threads = threads;
    this.budget = budget;
    this.buffers = buffers;
  }

  /// A read whose answer has a known size.
  ///
  /// @param bytes the memory that the answer needs while it is made and sent
  /// @param isMadeAtOnce whether all of this memory is needed at the same time, no matter how fast
  ///   the client reads
  /// @param make makes the answer from the pinned state, on a thread `range-n`
  record Sized<M>(long bytes, boolean isMadeAtOnce, Supplier<Answer<M>> make) {}

  /// Pins the newest state for a short read on the calling thread; see [AccessControl#pin].
  ReadTxn pin(RangeRequest request) {
    return access.pin(request);
  }

  /// Pins the newest state and answers a range or a transaction from it, if the caller may read
  /// that. `sizing` determines the size of the answer.
  <M> void answer(
      MessageLite request, Reply<Answer<M>> reply, Function<PinnedRead, Sized<M>> sizing) {
    execute(reply, () -> size(() -> access.pin(request), reply, sizing));
  }

  /// Like [#answer], for pairs that belong to the answer to a command.
  <M> void answerApplied(Reply<Answer<M>> reply, Function<PinnedRead, Sized<M>> sizing) {
    execute(reply, () -> size(access::pinForAnswer, reply, sizing));
  }

  private void execute(Reply<?> reply, Runnable task) {
    try {
      threads.execute(task);
    } catch (RejectedExecutionException _) {
      reply.fail(GrpcErrors.TOO_MANY_REQUESTS);
    }
  }

  private <M> void size(
      Supplier<ReadTxn> pin, Reply<Answer<M>> reply, Function<PinnedRead, Sized<M>> sizing) {
    if (reply.isCancelled()) {
      return;
    }
    ReadTxn state;
    try {
      state = pin.get();
    } catch (StatusRuntimeException refused) {
      reply.fail(refused.getStatus());
      return;
    }
    PinnedRead pinned = new PinnedRead(state, new KeptPairs(buffers), reply::isCancelled);
    LargeRead<M> large = null;
    try {
      Sized<M> read = sizing.apply(pinned);
      if (read.bytes() <= PinnedRead.SMALL_ANSWER_BYTES) {
        reply.send(read.make().get());
      } else if (read.bytes() > Integer.MAX_VALUE) {
        reply.fail(GrpcErrors.answerTooLarge(read.bytes()));
      } else {
        large = new LargeRead<>(reply, pinned, read);
      }
    } catch (RevisionRefused refused) {
      reply.fail(GrpcErrors.statusOf(refused));
    } catch (StatusRuntimeException refused) {
      reply.fail(refused.getStatus());
    } catch (CallGone _) {
      // Nobody waits for the answer.
    } finally {
      if (large == null) {
        pinned.close();
      }
    }
    if (large != null) {
      large.begin();
    }
  }

  /// One large answer, from the reservation of its memory to the end of its call. The pinned state
  /// is closed when nothing more of the answer will be made. The memory is released when the call
  /// has also ended. These events occur on different threads, so each thread learns from `state`
  /// which of the two it must do.
  private final class LargeRead<M> implements ReadBudget.Holder {
    private enum State {
      WAITING,
      SENDING,
      /// The call ended while the answer was being made. The thread that makes it releases the
      /// memory.
      ENDED_WHILE_SENDING,
      /// Nothing more will be made: the transport has the whole answer, or the call has failed or
      /// ended.
      SENT
    }

    private final Reply<Answer<M>> reply;
    private final PinnedRead pinned;
    private final Sized<M> read;
    private final boolean isSliced;
    private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);

    LargeRead(Reply<Answer<M>> reply, PinnedRead pinned, Sized<M> read) {
      this.reply = reply;
      this.pinned = pinned;
      this.read = read;
      this.isSliced = !read.isMadeAtOnce() && read.bytes() > budget.budgetBytes();
    }

    void begin() {
      Reservation reservation =
          isSliced
              ? budget.reserveForSlices(read.bytes(), this)
              : budget.reserve(read.bytes(), this);
      reply.whenEnded(() -> callEnded(reservation));
    }

    @Override
    public void granted(Reservation reservation) {
      try {
        threads.execute(() -> send(reservation));
      } catch (RejectedExecutionException _) {
        refuse(GrpcErrors.TOO_MANY_REQUESTS);
      }
    }

    @Override
    public void refused(Refusal refusal) {
      refuse(
          switch (refusal) {
            case QUEUE_FULL, WAITED_TOO_LONG -> GrpcErrors.TOO_MANY_REQUESTS;
            case NEVER_FITS -> GrpcErrors.beyondBudget(read.bytes(), budget.budgetBytes());
          });
    }

    @Override
    public void overdue() {
      reply.reset();
    }

    /// Fails the call before its answer is made. [#callEnded] then releases the memory.
    private void refuse(Status status) {
      if (state.compareAndSet(State.WAITING, State.SENT)) {
        pinned.close();
        reply.fail(status);
      }
    }

    private void send(Reservation reservation) {
      if (!state.compareAndSet(State.WAITING, State.SENDING)) {
        return;
      }
      try {
        Answer<M> answer = read.make().get();
        if (isSliced && answer instanceof Answer.Large<M>(var bytes)) {
          reply.sendWhileMade(new Answer.Large<>(bytes.announcement()), bytes::sendTo);
        } else {
          reply.send(answer);
        }
      } catch (RevisionRefused refused) {
        reply.fail(GrpcErrors.statusOf(refused));
      } catch (StatusRuntimeException refused) {
        reply.fail(refused.getStatus());
      } catch (CallGone _) {
        // Nobody waits for the answer.
      } finally {
        pinned.close();
        if (!state.compareAndSet(State.SENDING, State.SENT)) {
          reservation.release();
        }
      }
    }

    private void callEnded(Reservation reservation) {
      if (state.compareAndSet(State.WAITING, State.SENT)) {
        pinned.close();
      }
      if (!state.compareAndSet(State.SENDING, State.ENDED_WHILE_SENDING)) {
        reservation.release();
      }
    }
  }
}
