package io.kvorum.server.service.kv;

import io.grpc.Context;
import io.grpc.Status;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.rocks.ReadLimit;
import io.kvorum.server.admission.SnapshotPins;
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

  /// The heap that only this call's snapshot keeps.
  private static final int SNAPSHOT_BYTES = 4 << 10;

  /// How to build a response. If it exceeds the snapshot's [ReadLimit], it is called again.
  @FunctionalInterface
  interface Plan {
    /// Measures the response, and can encode its start ahead into the first piece.
    SegmentedMessage measure(Piece first);
  }

  @FunctionalInterface
  interface Planner {
    /// Decides what to read from the snapshot.
    Plan plan(ReadTxn txn, ReadScope scope);
  }

  private final Context call = Context.current();
  private final ResponseStream stream = ResponseStream.current();
  private final ServiceContext context;
  private final Supplier<ReadTxn> snapshots;
  private final Planner planner;
  private final SortSpace sortSpace;
  private final AtomicInteger users = new AtomicInteger(1); // the sender, and a running step
  private volatile boolean isClosed;

  // Only the current step uses these, and then whoever is the last user.
  private @Nullable ReadTxn txn;
  private SnapshotPins.@Nullable Pin pin;
  private @Nullable Plan plan;
  private @Nullable SegmentedMessage message;
  private long chargedBytes;

  private PinnedRead(ServiceContext context, Supplier<ReadTxn> snapshots, Planner planner) {
    this.context = context;
    this.snapshots = snapshots;
    this.planner = planner;
    this.sortSpace = new SortSpace(stream.account(), context.spills());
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
    try {
      Plan planned =
          plan == null ? planner.plan(snapshot, new ReadScope(this::checkOpen, sortSpace)) : plan;
      plan = planned;
      SegmentedMessage measured = planned.measure(first);
      message = measured;
      plan = null;
      snapshot.clearLimit();
      return fill(first, measured);
    } catch (ReadLimit.ExceededException e) {
      first.trim();
      hold(0);
      return step(context.pools().bulkReads(), () -> begin(first, Optional.empty()));
    }
  }

  private CompletableFuture<Boolean> fill(Piece piece, SegmentedMessage response) {
    boolean hasMore = response.writeNextTo(piece);
    if (hasMore) {
      hold(response.heapBytes() + (sortSpace.holdsSpareMemory() ? 0 : response.fixedBytes()));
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
    sortSpace.clear();
    stream.account().charge(-chargedBytes);
  }
}
