package io.kvorum.server.service.kv;

import io.grpc.Context;
import io.grpc.Status;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.rocks.ReadLimit;
import io.kvorum.server.admission.Purpose;
import io.kvorum.server.admission.Reservation;
import io.kvorum.server.admission.SnapshotPins;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.ReadTask;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.response.Piece;
import io.kvorum.server.response.ResponseSource;
import io.kvorum.server.response.ResponseStream;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Produces one response from a snapshot of the store (decision 13).
///
/// A message begins with its length, so the first piece has to measure all of it. What fits into
/// spare memory is encoded on the way, which is usually everything. The rest is read from the same
/// snapshot for the later pieces. Between those, the call holds only a position.
///
/// The cost of a read cannot be told from its request. So it starts on a pool for small reads, and
/// if it exceeds the limit of that, continues on the pool for bulk reads from where it was.
///
/// Its steps run on different threads, but never overlap. It can be closed at any time.
final class PinnedRead implements ResponseSource {
  /// Enough for a page of 500 small keys and its count.
  private static final ReadLimit SMALL_READ_LIMIT =
      new ReadLimit(ReadLimit.Tier.DISK, 3_000, 512 << 10, 256);

  /// A response that takes up to this much heap to build does not wait for it.
  static final int SMALL_HEAP_BYTES = 32 << 10;

  /// The heap that only this call's snapshot keeps.
  private static final int SNAPSHOT_BYTES = 4 << 10;

  /// How to build a response. If a method exceeds the snapshot's [ReadLimit], it is called again.
  interface Plan {
    /// Returns the heap that the response needs until it has been sent.
    ///
    /// @param limitBytes the most that it can get
    long heapBytes(long limitBytes);

    /// Measures the response, and can encode its start ahead into the first piece.
    SegmentedMessage measure(Piece first);
  }

  @FunctionalInterface
  interface Planner {
    /// Decides what to read from the snapshot.
    ///
    /// @param checkOpen throws if the call has ended. A long read must run it regularly
    Plan plan(ReadTxn txn, Runnable checkOpen);
  }

  private final Context call = Context.current();
  private final ResponseStream stream = ResponseStream.current();
  private final ServiceContext context;
  private final Supplier<ReadTxn> snapshots;
  private final Planner planner;
  private final AtomicInteger users = new AtomicInteger(1); // the sender, and a running step
  private volatile boolean isClosed;
  private volatile @Nullable Reservation heap;

  // Only the current step uses these, and then whoever is the last user.
  private @Nullable ReadTxn txn;
  private SnapshotPins.@Nullable Pin pin;
  private @Nullable Plan plan;
  private @Nullable SegmentedMessage message;
  private long heapBytes = -1; // until it is known
  private long chargedBytes;

  private PinnedRead(ServiceContext context, Supplier<ReadTxn> snapshots, Planner planner) {
    this.context = context;
    this.snapshots = snapshots;
    this.planner = planner;
  }

  /// Returns a read whose first step pins a snapshot, so that it holds none while that is queued.
  static PinnedRead start(ServiceContext context, Supplier<ReadTxn> snapshots, Planner planner) {
    return new PinnedRead(context, snapshots, planner);
  }

  /// Returns a read that takes over a snapshot.
  static PinnedRead resume(ServiceContext context, ReadTxn txn, Planner planner) {
    PinnedRead read = new PinnedRead(context, () -> txn, planner);
    read.txn = txn;
    return read;
  }

  @Override
  public CompletableFuture<Boolean> read(Piece piece) {
    SegmentedMessage begun = message;
    return begun == null
        ? step(context.pools().smallReads(), () -> begin(piece, Optional.of(SMALL_READ_LIMIT)))
        : step(context.pools().streamedReads(), () -> fill(piece, begun));
  }

  private CompletableFuture<Boolean> begin(Piece first, Optional<ReadLimit> limit) {
    ReadTxn snapshot = txn == null ? snapshots.get() : txn;
    txn = snapshot;
    limit.ifPresentOrElse(snapshot::setLimit, snapshot::clearLimit);
    Supplier<CompletableFuture<Boolean>> continuation =
        () -> step(context.pools().bulkReads(), () -> begin(first, Optional.empty()));
    try {
      Plan planned = plan == null ? planner.plan(snapshot, this::checkOpen) : plan;
      plan = planned;
      if (heapBytes < 0) {
        heapBytes = planned.heapBytes(stream.account().reservableBytes(Purpose.RESPONSE));
        CompletableFuture<Void> reserved = reserveHeap();
        if (!reserved.isDone()) {
          hold(0);
          return reserved.thenCompose(granted -> continuation.get());
        }
      }
      SegmentedMessage measured = planned.measure(first);
      message = measured;
      plan = null;
      snapshot.clearLimit();
      return fill(first, measured);
    } catch (ReadLimit.ExceededException e) {
      first.trim();
      hold(0);
      return continuation.get();
    }
  }

  private CompletableFuture<Void> reserveHeap() {
    if (heapBytes <= SMALL_HEAP_BYTES) {
      return CompletableFuture.completedFuture(null);
    }
    long limitBytes = stream.account().reservableBytes(Purpose.RESPONSE);
    if (heapBytes > limitBytes) {
      throw GrpcErrors.exceedsReadBudget(heapBytes, limitBytes).asRuntimeException();
    }
    CompletableFuture<Void> granted = new CompletableFuture<>();
    heap =
        stream
            .account()
            .reserve(Purpose.RESPONSE, heapBytes, () -> granted.complete(null), stream::preempt);
    return granted;
  }

  private CompletableFuture<Boolean> fill(Piece piece, SegmentedMessage response) {
    boolean hasMore = response.writeNextTo(piece);
    if (hasMore) {
      hold(response.heapBytes() + (heap == null ? heapBytes + response.fixedBytes() : 0));
    }
    return CompletableFuture.completedFuture(hasMore);
  }

  /// Accounts for the snapshot and other state, before a wait that can be long.
  private void hold(long stateBytes) {
    if (pin == null) {
      pin = context.snapshotPins().add(stream.account(), stream::preempt);
    }
    stream.account().charge(SNAPSHOT_BYTES + stateBytes - chargedBytes);
    chargedBytes = SNAPSHOT_BYTES + stateBytes;
  }

  /// Runs a step on a pool, and keeps the snapshot open until it has returned.
  @SuppressWarnings("FutureReturnValueIgnored") // the nested future is unwrapped
  private CompletableFuture<Boolean> step(
      Executor pool, Supplier<CompletableFuture<Boolean>> body) {
    return ReadTask.submit(
            call,
            pool,
            () -> {
              if (users.getAndUpdate(count -> count == 0 ? 0 : count + 1) == 0) {
                throw Status.CANCELLED.asRuntimeException();
              }
              try {
                checkOpen();
                return body.get();
              } finally {
                release();
              }
            })
        .thenCompose(Function.identity());
  }

  private void checkOpen() {
    if (isClosed) {
      throw Status.CANCELLED.asRuntimeException();
    }
  }

  @Override
  public void close() {
    isClosed = true;
    release();
  }

  private void release() {
    if (users.decrementAndGet() > 0) {
      return;
    }
    plan = null;
    message = null;
    if (txn != null) {
      txn.close();
    }
    if (pin != null) {
      pin.release();
    }
    if (heap != null) {
      heap.release();
    }
  }
}
