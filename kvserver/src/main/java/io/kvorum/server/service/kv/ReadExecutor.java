package io.kvorum.server.service.kv;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.mvcc.rocks.ReadLimit;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ServiceContext.Pools;
import io.kvorum.server.pipeline.UnexpectedFailures;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.pipeline.admission.ReadBudget;
import io.kvorum.server.pipeline.admission.ReadBudget.RejectionCause;
import io.kvorum.server.pipeline.admission.ReadBudget.Reservation;
import io.kvorum.server.pipeline.admission.ReadBudget.Size;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/// Runs reads on the read [Pools]. Each read pins a snapshot of the store and reserves memory
/// before building a large response.
///
/// ```
///  size it (small pool) ──over its limit──▶ size it again (bulk pool)
///        ├─small─▶ respond ◀───────────────────small─┤
///        └─large─▶ wait for the budget ◀───────large─┘
///                    ├─granted──▶ build and send (bulk pool) ─▶ sent or closed: release
///                    └─rejected─▶ RESOURCE_EXHAUSTED
/// ```
///
/// A read's cost cannot be predicted from the request, so every read starts on the small pool.
///
/// The snapshot stays pinned until the response is fully built, so a second pass sees the same
/// key-values as the sizing pass, even after a compaction. The budget bounds how long a snapshot
/// stays pinned.
final class ReadExecutor {
  /// Enough for a page of 500 small keys and its count.
  private static final ReadLimit SMALL_READ_LIMIT =
      new ReadLimit(ReadLimit.Tier.DISK, 3_000, 512 << 10, 256);

  private final AccessControl access;
  private final Pools pools;
  private final ReadBudget budget;
  private final ReadBufferPool buffers;

  /// @param buffers holds scanned key-values until they are sent
  ReadExecutor(AccessControl access, Pools pools, ReadBudget budget, ReadBufferPool buffers) {
    this.access = access;
    this.pools = pools;
    this.budget = budget;
    this.buffers = buffers;
  }

  /// A read whose response size is known.
  ///
  /// @param builder builds the response from the pinned snapshot
  record SizedResponse<RespT>(Size size, Supplier<RespT> builder) {}

  /// Pins the latest snapshot for a short read on the calling thread. See [AccessControl#pin].
  ReadTxn pin(RangeRequest request) {
    return access.pin(request);
  }

  /// Pins the latest snapshot, authorizes a range or transaction, and serves it. `sizer` computes
  /// the response size.
  <RespT> void submit(
      MessageLite request, Reply<RespT> reply, Function<PinnedRead, SizedResponse<RespT>> sizer) {
    new SizingTask<>(() -> access.pin(request), reply, sizer).start();
  }

  /// Like [#submit], but for a read that is already authorized or that `sizer` authorizes.
  <RespT> void submitAuthorized(
      Reply<RespT> reply, Function<PinnedRead, SizedResponse<RespT>> sizer) {
    new SizingTask<>(access::pinUnchecked, reply, sizer).start();
  }

  /// The sizing pass of one read.
  private final class SizingTask<RespT> {
    private final Supplier<ReadTxn> txnSupplier;
    private final Reply<RespT> reply;
    private final Function<PinnedRead, SizedResponse<RespT>> sizer;

    SizingTask(
        Supplier<ReadTxn> txnSupplier,
        Reply<RespT> reply,
        Function<PinnedRead, SizedResponse<RespT>> sizer) {
      this.txnSupplier = txnSupplier;
      this.reply = reply;
      this.sizer = sizer;
    }

    /// Starts the task unless the call has been canceled. A canceled request no longer counts
    /// against the memory budget, so it must not be queued.
    void start() {
      if (!reply.isCancelled()) {
        execute(pools.smallReads(), Optional.of(SMALL_READ_LIMIT));
      }
    }

    private void execute(Executor pool, Optional<ReadLimit> limit) {
      try {
        pool.execute(() -> runOrFail(reply, () -> run(limit)));
      } catch (RejectedExecutionException e) {
        reply.fail(GrpcErrors.STOPPED);
      }
    }

    private void run(Optional<ReadLimit> limit) {
      if (reply.isCancelled()) {
        return;
      }
      PinnedRead pinnedRead =
          new PinnedRead(txnSupplier.get(), new KeyValueBuffer(buffers), reply::isCancelled);
      LargeRead<RespT> large = null;
      try {
        limit.ifPresent(pinnedRead.txn()::setLimit);
        SizedResponse<RespT> read = sizer.apply(pinnedRead);
        pinnedRead.txn().clearLimit();
        if (canSkipReservation(read.size())) {
          reply.send(read.builder().get());
        } else if (read.size().bytes() > Integer.MAX_VALUE) {
          reply.fail(GrpcErrors.readResponseTooLarge(read.size().bytes()));
        } else {
          large = new LargeRead<>(reply, pinnedRead, read);
        }
      } catch (ReadLimit.ExceededException e) {
        execute(pools.bulkReads(), Optional.empty());
      } finally {
        if (large == null) {
          pinnedRead.close();
        }
      }
      if (large != null) {
        large.reserve();
      }
    }
  }

  /// A client that exceeds its share needs a reservation even for small responses.
  private static boolean canSkipReservation(Size size) {
    return size.bytes() == 0
        || (Math.max(size.bytes(), size.heapBytes()) <= PinnedRead.SMALL_RESPONSE_BYTES
            && CallAccount.current().connection().canAllocate(size.bytes()));
  }

  /// Runs one step of a read and fails the call if the step is rejected.
  private static void runOrFail(Reply<?> reply, Runnable step) {
    try {
      step.run();
    } catch (RevisionOutOfRangeException refused) {
      reply.fail(GrpcErrors.toStatus(refused));
    } catch (StatusRuntimeException refused) {
      reply.fail(refused.getStatus());
    } catch (CallClosedException e) {
      // The call is closed, so there is nothing to send.
    } catch (RuntimeException | StackOverflowError e) {
      reply.fail(UnexpectedFailures.toStatus(e));
    }
  }

  /// Tracks a large response from reservation until its call closes. The snapshot is released when
  /// building finishes, and the memory once the call has also closed. These events occur on
  /// different threads, which coordinate through `state`.
  private final class LargeRead<RespT> implements ReadBudget.Callback {
    private enum State {
      WAITING,
      SENDING,
      /// The call closed while the response was being built. The building thread releases the
      /// memory.
      CLOSED_WHILE_SENDING,
      /// The send has finished: the transport has the full response, or the call has failed or
      /// closed.
      SENT
    }

    private final Context context = Context.current();
    private final Reply<RespT> reply;
    private final PinnedRead pinnedRead;
    private final SizedResponse<RespT> read;
    private final boolean isStreamed;
    private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);

    LargeRead(Reply<RespT> reply, PinnedRead pinnedRead, SizedResponse<RespT> read) {
      this.reply = reply;
      this.pinnedRead = pinnedRead;
      this.read = read;
      this.isStreamed = budget.isStreamed(read.size());
    }

    void reserve() {
      Reservation reservation = budget.reserve(CallAccount.current(), read.size(), this);
      reply.onClose(() -> onCallClosed(reservation));
    }

    /// Runs on whichever thread released the memory.
    @Override
    public void onGranted(Reservation reservation) {
      Executor pool = isStreamed ? pools.streamedReads() : pools.bulkReads();
      try {
        context.run(() -> pool.execute(() -> send(reservation)));
      } catch (RejectedExecutionException e) {
        reject(GrpcErrors.STOPPED);
      }
    }

    @Override
    public void onRejected(RejectionCause rejectionCause) {
      reject(
          switch (rejectionCause) {
            case RejectionCause.Overloaded() -> GrpcErrors.TOO_MANY_REQUESTS;
            case RejectionCause.TooLarge(long bytes, long limit) ->
                GrpcErrors.exceedsReadBudget(bytes, limit);
          });
    }

    @Override
    public void onPreempted() {
      reply.reset();
    }

    /// Fails the call before its response is built. [#onCallClosed] then releases the memory.
    private void reject(Status status) {
      if (state.compareAndSet(State.WAITING, State.SENT)) {
        pinnedRead.close();
        reply.fail(status);
      }
    }

    private void send(Reservation reservation) {
      if (!state.compareAndSet(State.WAITING, State.SENDING)) {
        return;
      }
      try {
        runOrFail(reply, this::respond);
      } finally {
        pinnedRead.close();
        if (!state.compareAndSet(State.SENDING, State.SENT)) {
          reservation.release();
        }
      }
    }

    @SuppressWarnings("unchecked") // the placeholder has the same type as the response
    private void respond() {
      RespT response = read.builder().get();
      if (isStreamed && response instanceof ResponsePayload.Encoded<?>(var bytes)) {
        reply.sendStreamed(
            (RespT) new ResponsePayload.Encoded<>(bytes.placeholder()), bytes::sendTo);
      } else {
        reply.send(response);
      }
    }

    private void onCallClosed(Reservation reservation) {
      if (state.compareAndSet(State.WAITING, State.SENT)) {
        pinnedRead.close();
      }
      if (!state.compareAndSet(State.SENDING, State.CLOSED_WHILE_SENDING)) {
        reservation.release();
      }
    }
  }
}
