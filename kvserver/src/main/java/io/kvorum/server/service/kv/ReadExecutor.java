package io.kvorum.server.service.kv;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.mvcc.rocks.ReadLimit;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ResponseMemoryLimiter;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.pipeline.ServiceContext.Pools;
import io.kvorum.server.pipeline.UnexpectedFailures;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.pipeline.admission.MemoryBudget;
import io.kvorum.server.pipeline.admission.MemoryBudget.Reservation;
import io.kvorum.server.pipeline.admission.MemoryBudget.Size;
import io.kvorum.server.pipeline.admission.SnapshotPins;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;

/// Runs reads on the read [Pools]. Each read pins a snapshot of the store, and finds the size of
/// its response before building it.
///
/// ```
///  size it (small pool) ──over its limit──▶ size it again (bulk pool)
///        ├─small, or there is spare memory─▶ build it at once
///        ├─in key order────────────────────▶ send it piece by piece (StreamedResponse)
///        └─must be built on the heap───────▶ wait for the budget, and then build it
/// ```
///
/// A read's cost cannot be predicted from the request, so every read starts on the small pool.
///
/// The snapshot stays pinned until the response is fully built, so a second pass sees the same
/// key-values as the sizing pass. [SnapshotPins] bounds for how long.
final class ReadExecutor {
  /// Enough for a page of 500 small keys and its count.
  private static final ReadLimit SMALL_READ_LIMIT =
      new ReadLimit(ReadLimit.Tier.DISK, 3_000, 512 << 10, 256);

  private final AccessControl access;
  private final Pools pools;
  private final MemoryBudget budget;
  private final SnapshotPins pins;
  private final ReadBufferPool buffers;

  /// @param buffers holds scanned key-values until they are sent
  ReadExecutor(ServiceContext context, ReadBufferPool buffers) {
    this.access = context.access();
    this.pools = context.pools();
    this.budget = context.readBudget();
    this.pins = context.snapshotPins();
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
      boolean isHandedOver = false;
      try {
        limit.ifPresent(pinnedRead.txn()::setLimit);
        SizedResponse<RespT> read = sizer.apply(pinnedRead);
        pinnedRead.txn().clearLimit();
        if (canSkipReservation(read.size())) {
          reply.send(read.builder().get());
        } else {
          sendLarge(reply, pinnedRead, read);
          isHandedOver = true;
        }
      } catch (ReadLimit.ExceededException e) {
        execute(pools.bulkReads(), Optional.empty());
      } finally {
        if (!isHandedOver) {
          pinnedRead.close();
        }
      }
    }
  }

  /// A client that exceeds its share needs a reservation even for small responses.
  private static boolean canSkipReservation(Size size) {
    return size.bytes() == 0
        || (size.bytes() < ResponseMemoryLimiter.LARGE_RESPONSE_BYTES
            && size.heapBytes() <= PinnedRead.SMALL_RESPONSE_BYTES
            && CallAccount.current().connection().canAllocate(size.bytes()));
  }

  /// Takes over `pinnedRead`, unless it throws.
  private <RespT> void sendLarge(
      Reply<RespT> reply, PinnedRead pinnedRead, SizedResponse<RespT> read) {
    CallAccount call = CallAccount.current();
    Size size = read.size();
    if (size.bytes() > Integer.MAX_VALUE) {
      throw GrpcErrors.readResponseTooLarge(size.bytes()).asRuntimeException();
    }
    Optional<Reservation> spare = budget.tryReserveSpare(call, size, reply::preempt);
    if (spare.isPresent()) {
      new BufferedResponse<>(reply, pinnedRead, read).sendWith(spare.get());
    } else if (size.heapBytes() == 0 && reply.canSendPieces()) {
      pinnedRead.hold(pins.add(call, reply::preempt));
      stream(reply, pinnedRead, read.builder().get());
    } else if (size.bytes() > budget.limit().bytes()) {
      throw GrpcErrors.exceedsReadBudget(size.bytes(), budget.limit().bytes()).asRuntimeException();
    } else if (!size.fitsIn(budget.limit())) {
      throw GrpcErrors.exceedsReadBudget(size.heapBytes(), budget.limit().heapBytes())
          .asRuntimeException();
    } else {
      pinnedRead.hold(pins.add(call, reply::preempt));
      new BufferedResponse<>(reply, pinnedRead, read).awaitMemory();
    }
  }

  /// @param response needs no heap, so it is [ResponsePayload.Encoded]
  @SuppressWarnings("unchecked") // the placeholder has the same type as the response
  private <RespT> void stream(Reply<RespT> reply, PinnedRead pinnedRead, RespT response) {
    LargeResponse bytes = ((ResponsePayload.Encoded<?>) response).bytes();
    reply.onClose(pinnedRead::close);
    reply.begin((RespT) new ResponsePayload.Encoded<>(bytes.placeholder()));
    new StreamedResponse(reply, pinnedRead, bytes, budget, pools.streamedReads()).start();
  }

  /// Runs one step of a read and fails the call if the step is rejected.
  static void runOrFail(Reply<?> reply, Runnable step) {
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

  /// A large response that is built whole, into the transport's buffers. The snapshot and the heap
  /// are released once it has been built, and the buffers once the call has also closed. Either can
  /// happen first.
  private final class BufferedResponse<RespT> {
    private final Context context = Context.current();
    private final Reply<RespT> reply;
    private final PinnedRead pinnedRead;
    private final SizedResponse<RespT> read;
    private final CompletableFuture<Void> built = new CompletableFuture<>();

    BufferedResponse(Reply<RespT> reply, PinnedRead pinnedRead, SizedResponse<RespT> read) {
      this.reply = reply;
      this.pinnedRead = pinnedRead;
      this.read = read;
    }

    void sendWith(Reservation granted) {
      releaseOnClose(granted);
      if (read.size().bytes() <= PinnedRead.SMALL_RESPONSE_BYTES) {
        send();
      } else {
        scheduleSend();
      }
    }

    void awaitMemory() {
      releaseOnClose(
          budget.reserve(CallAccount.current(), read.size(), this::scheduleSend, reply::preempt));
    }

    private void releaseOnClose(Reservation reservation) {
      var unused = built.thenRun(() -> reservation.shrinkTo(Size.ofBuffers(read.size().bytes())));
      reply.onClose(
          () -> {
            pinnedRead.close();
            pinnedRead.afterRelease(reservation::release);
          });
    }

    /// Can run on whichever thread has released the memory.
    private void scheduleSend() {
      try {
        context.run(() -> pools.bulkReads().execute(this::send));
      } catch (RejectedExecutionException e) {
        pinnedRead.close();
        reply.fail(GrpcErrors.STOPPED);
      }
    }

    private void send() {
      try (pinnedRead) {
        runOrFail(reply, () -> pinnedRead.use(() -> reply.send(read.builder().get())));
      }
      built.complete(null);
    }
  }
}
