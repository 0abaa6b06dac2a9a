package io.kvorum.server.pipeline;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandTraits;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.kv.CompareEvaluator;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.pipeline.admission.FairLimiter;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// Admission control for proposals (decision 13).
///
/// The Raft log is FIFO, so this class bounds the total cost in flight and holds the remaining
/// commands in fair queues. Liveness-critical commands (leases and cluster maintenance), small
/// writes and bulk writes each have a separate queue and capacity. The last two are throttled while
/// this member is behind in getting committed changes to its watchers.
///
/// Costs are in bytes. Work that is independent of a command's size is expressed as the number of
/// bytes that would take about as long to replicate and apply. Thread-safe.
final class WriteAdmissionController implements WriteExecutor.Submitter {
  private static final long COMMAND_COST = 8 << 10;
  private static final long OPERATION_COST = 2 << 10;

  private static final long MAX_SMALL_COST = 128 << 10;

  /// About 500 commands: enough to fill every fsync batch, yet only a few milliseconds to apply.
  private static final long CAPACITY = 4 << 20;

  /// A transaction that compares large ranges can scan the entire store, so only one is admitted at
  /// a time.
  private static final long LARGE_COMPARE_COST = CAPACITY;

  /// A large range delete is slow only the first time; repeating it skips the tombstones.
  private static final long LARGE_DELETE_COST = CAPACITY / 16;

  /// A put with `ignore_value` rewrites a stored value of unknown size.
  private static final long IGNORE_VALUE_COST = CAPACITY / 16;

  /// A value compare reads and decompresses a stored value of unknown size.
  private static final long VALUE_COMPARE_COST = CAPACITY / 128;

  /// From this delay on, writes are limited to one [#CAPACITY] per tick. Each further step halves
  /// that, down to a floor of about 320 small writes per second. The floor must exceed an ordinary
  /// load, because a member that is merely cold reaches it too, and would build up a backlog.
  private static final long DELAY_THRESHOLD_NANOS = Duration.ofMillis(50).toNanos();

  private static final long DELAY_PER_HALVING_NANOS = Duration.ofMillis(25).toNanos();
  private static final int MAX_HALVINGS = 4;
  private static final long MIN_SMALL_WRITE_CAPACITY = CAPACITY / 8;
  private static final double CAPACITY_GROWTH_FACTOR = 1.03;

  private final WriteExecutor.Submitter delegate;
  private final Predicate<List<RangeQuery>> smallRangeCheck;
  private final FairLimiter livenessLimiter;
  private final FairLimiter smallWriteLimiter;
  private final FairLimiter bulkWriteLimiter;
  private long smallWriteCapacity = CAPACITY; // confined to the timer

  /// @param smallRangeCheck tests whether the ranges contain only a few keys
  /// @param delayNanos how long committed changes have been waiting to be applied and dispatched
  WriteAdmissionController(
      WriteExecutor.Submitter delegate,
      Predicate<List<RangeQuery>> smallRangeCheck,
      LongSupplier delayNanos,
      Duration requestTimeout,
      LongSupplier nanoClock) {
    this.delegate = delegate;
    this.smallRangeCheck = smallRangeCheck;
    LongSupplier rate = () -> costPerTick(delayNanos.getAsLong());
    this.livenessLimiter = new FairLimiter(CAPACITY, requestTimeout, nanoClock);
    this.smallWriteLimiter = new FairLimiter(CAPACITY, requestTimeout, nanoClock, rate);
    this.bulkWriteLimiter = new FairLimiter(CAPACITY, requestTimeout, nanoClock, rate);
  }

  @Override
  public void submit(
      Principal principal,
      LogCommand.Builder command,
      Executor loop,
      ProposalTracker.Callback callback) {
    if (principal instanceof Principal.ProposingMember) {
      delegate.submit(principal, command, loop, callback);
      return;
    }
    long cost = COMMAND_COST + command.build().getSerializedSize() + applyCost(command);
    FairLimiter limiter =
        cost > MAX_SMALL_COST
            ? bulkWriteLimiter
            : isLivenessCritical(command) ? livenessLimiter : smallWriteLimiter;
    limiter.submit(
        CallAccount.current(),
        cost,
        new PendingWrite(limiter, cost, principal, command, loop, callback));
  }

  private static long costPerTick(long delayNanos) {
    double halvings = (double) (delayNanos - DELAY_THRESHOLD_NANOS) / DELAY_PER_HALVING_NANOS;
    return halvings < 0
        ? Long.MAX_VALUE
        : (long) (CAPACITY / StrictMath.pow(2, Math.min(MAX_HALVINGS, halvings)));
  }

  /// Like a congestion window, the capacity halves while the applier lags, and grows back slowly.
  void tick(long applyDelayNanos) {
    double factor = applyDelayNanos < DELAY_THRESHOLD_NANOS ? CAPACITY_GROWTH_FACTOR : 0.5;
    smallWriteCapacity =
        Math.clamp((long) (factor * smallWriteCapacity), MIN_SMALL_WRITE_CAPACITY, CAPACITY);
    smallWriteLimiter.tick(smallWriteCapacity);
    bulkWriteLimiter.tick(CAPACITY);
  }

  private static boolean isLivenessCritical(LogCommand.Builder command) {
    return command.hasLeaseGrant()
        || CommandTraits.of(command.getCommandCase()).priority() == CommandTraits.Priority.RESERVED;
  }

  private long applyCost(LogCommand.Builder command) {
    if (command.hasTxn()) {
      return applyCost(command.getTxn());
    }
    if (command.getPut().getIgnoreValue()) {
      return IGNORE_VALUE_COST;
    }
    DeleteRangeRequest delete = command.getDeleteRange();
    List<RangeQuery> ranges = new ArrayList<>();
    addIfRange(ranges, delete.getKey(), delete.getRangeEnd(), Projection.METADATA);
    return costIfLarge(ranges, LARGE_DELETE_COST);
  }

  private long applyCost(TxnRequest root) {
    long cost = 0;
    List<RangeQuery> compareRanges = new ArrayList<>();
    List<RangeQuery> deleteRanges = new ArrayList<>();
    Deque<TxnRequest> nestedTxns = new ArrayDeque<>(0);
    for (TxnRequest txn = root; txn != null; txn = nestedTxns.poll()) {
      int operations = txn.getCompareCount() + txn.getSuccessCount() + txn.getFailureCount();
      cost += operations * OPERATION_COST;
      for (Compare compare : txn.getCompareList()) {
        if (compare.getTarget() == Compare.CompareTarget.VALUE) {
          cost += VALUE_COMPARE_COST;
        }
        addIfRange(
            compareRanges,
            compare.getKey(),
            compare.getRangeEnd(),
            CompareEvaluator.projectionFor(List.of(compare)));
      }
      for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
        for (RequestOp operation : branch) {
          DeleteRangeRequest delete = operation.getRequestDeleteRange();
          addIfRange(deleteRanges, delete.getKey(), delete.getRangeEnd(), Projection.METADATA);
          if (operation.getRequestPut().getIgnoreValue()) {
            cost += IGNORE_VALUE_COST;
          }
          if (operation.hasRequestTxn()) {
            nestedTxns.add(operation.getRequestTxn());
          }
        }
      }
    }
    return cost
        + costIfLarge(compareRanges, LARGE_COMPARE_COST)
        + costIfLarge(deleteRanges, deleteRanges.size() * LARGE_DELETE_COST);
  }

  private static void addIfRange(
      List<RangeQuery> ranges, ByteString key, ByteString rangeEnd, Projection projection) {
    if (!rangeEnd.isEmpty()) {
      ranges.add(RangeQuery.all(KeyRange.of(key, rangeEnd)).withProjection(projection));
    }
  }

  private long costIfLarge(List<RangeQuery> ranges, long cost) {
    return ranges.isEmpty() || smallRangeCheck.test(ranges) ? 0 : cost;
  }

  private final class PendingWrite implements FairLimiter.Operation, ProposalTracker.Callback {
    private final FairLimiter limiter;
    private final long cost;
    private final Principal principal;
    private final LogCommand.Builder command;
    private final Executor loop;
    private final ProposalTracker.Callback callback;
    private final Context callContext = Context.current();

    PendingWrite(
        FairLimiter limiter,
        long cost,
        Principal principal,
        LogCommand.Builder command,
        Executor loop,
        ProposalTracker.Callback callback) {
      this.limiter = limiter;
      this.cost = cost;
      this.principal = principal;
      this.command = command;
      this.loop = loop;
      this.callback = callback;
    }

    @Override
    public void start() {
      callContext.run(() -> delegate.submit(principal, command, loop, this));
    }

    @Override
    public void reject() {
      loop.execute(() -> callback.onFailed(new ProposalFailure.TooManyRequests()));
    }

    @Override
    public void onApplied(ApplyResult result) {
      limiter.release(cost);
      callback.onApplied(result);
    }

    @Override
    public void onFailed(ProposalFailure failure) {
      limiter.release(cost);
      callback.onFailed(failure);
    }
  }
}
