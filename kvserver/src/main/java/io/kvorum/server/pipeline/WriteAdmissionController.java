package io.kvorum.server.pipeline;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Deadline;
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
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.FairLimiter;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// Admission control for proposals (decision 13). Thread-safe.
///
/// **The problem.** The Raft log is FIFO, so one client's backlog of writes would delay everyone's,
/// including the lease grants and revocations that others depend on. And a member can commit writes
/// faster than it can apply them and send their events, so its watchers would fall ever further
/// behind.
///
/// **Fairness.** Only a bounded cost is in flight, and the remaining commands wait in a
/// [FairLimiter]. Liveness-critical commands (leases and cluster maintenance), small writes, and
/// bulk writes each have a limiter of their own. Costs are in bytes. Work that is independent of a
/// command's size is expressed as the number of bytes that would take about as long to replicate
/// and apply. The member's own commands bypass all of this.
///
/// **Throttling.** The member's *delay* is how long committed changes wait to be applied and sent
/// to watchers. It limits the rate of small writes and of bulk writes, but not of the
/// liveness-critical commands. Slowing the writes lowers the delay, so the rate settles at what the
/// member can sustain.
///
/// **An example.** A small put costs a little over 8 KiB, and there are ten ticks per second:
///
/// ```
/// delay            cost per tick  small puts per second
/// below 50 ms      unlimited      unlimited
/// 50 ms            4 MiB          about 5,000
/// 100 ms           1 MiB          about 1,300
/// 150 ms or more   256 KiB        about 320
/// ```
///
/// If the watchers can keep up with only 1,300 puts per second, the delay settles near 100 ms, and
/// the excess waits in the limiter.
final class WriteAdmissionController implements WriteExecutor.Submitter {
  /// The fixed cost of any command. It bounds the number of tiny commands in flight.
  private static final long COMMAND_COST = 8 << 10;

  /// The cost of each compare and operation in a transaction.
  private static final long OPERATION_COST = 2 << 10;

  /// A command that costs more is a bulk write, whatever its type. With a much higher value, a few
  /// commands could fill the capacity for small writes.
  private static final long MAX_SMALL_COST = 128 << 10;

  /// The cost that each limiter allows in flight, which is about 500 small commands. Much less
  /// would leave fsync batches partly empty, and lower the throughput. Much more would move the
  /// backlog into the log, where other clients cannot overtake it.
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

  /// The delay at which throttling begins, with one [#CAPACITY] per tick. A much lower threshold
  /// would throttle after every brief pause, and a much higher one would let watchers lag by that
  /// much under overload.
  private static final long DELAY_THRESHOLD_NANOS = Duration.ofMillis(50).toNanos();

  /// Each further delay of this length halves the rate. A much shorter step would make the rate
  /// swing between its extremes, and a much longer one would let the delay grow further before the
  /// throttle takes hold.
  private static final long DELAY_PER_HALVING_NANOS = Duration.ofMillis(25).toNanos();

  /// Sets the floor of the rate, at about 320 small writes per second. The floor must exceed an
  /// ordinary load, because a member that has just started, and has not warmed up yet, reaches it
  /// too, and would otherwise build up a backlog.
  private static final int MAX_HALVINGS = 4;

  private final WriteExecutor.Submitter delegate;
  private final Predicate<List<RangeQuery>> smallRangeCheck;
  private final FairLimiter livenessLimiter;
  private final FairLimiter smallWriteLimiter;
  private final FairLimiter bulkWriteLimiter;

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

  /// Returns the cost that a throttled limiter may admit per tick at the given delay.
  private static long costPerTick(long delayNanos) {
    double halvings = (double) (delayNanos - DELAY_THRESHOLD_NANOS) / DELAY_PER_HALVING_NANOS;
    return halvings < 0
        ? Long.MAX_VALUE
        : (long) (CAPACITY / StrictMath.pow(2, Math.min(MAX_HALVINGS, halvings)));
  }

  /// Begins a new interval of the throttle. Called ten times per second.
  void tick() {
    smallWriteLimiter.tick();
    bulkWriteLimiter.tick();
  }

  private static boolean isLivenessCritical(LogCommand.Builder command) {
    return command.hasLeaseGrant()
        || CommandTraits.of(command.getCommandCase()).priority() == CommandTraits.Priority.RESERVED;
  }

  /// Estimates the work of applying a command that its size does not reflect.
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

    @Override
    public boolean isWithinDeadline() {
      Deadline deadline = callContext.getDeadline();
      return deadline != null && !deadline.isExpired();
    }
  }
}
