package io.kvorum.server.rpc;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandTraits;
import io.kvorum.replica.command.Requester;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.Proposals;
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

/// Admission control for proposals (decision 39).
///
/// The Raft log is FIFO, so this class bounds the total cost in flight and holds the remaining
/// commands in fair queues. Liveness-critical commands (leases and cluster upkeep), small writes
/// and bulk writes each have a separate queue and capacity.
///
/// Costs are in bytes. Work that is independent of a command's size is expressed as the number of
/// bytes that would take about as long to replicate and apply. Thread-safe.
public final class WriteAdmission implements Writes.Commands {
  private static final long COMMAND_COST = 8 << 10;
  private static final long OPERATION_COST = 2 << 10;

  private static final long MAX_SMALL_COST = 128 << 10;

  /// About 500 commands: enough to fill every fsync batch, yet only a few milliseconds to apply.
  private static final long CAPACITY = 4 << 20;

  /// A transaction that compares large ranges can scan the entire store, so only one is admitted at
  /// a time.
  private static final long LONG_COMPARE_COST = CAPACITY;

  /// A large range delete is slow only the first time. Repeats skip the tombstones.
  private static final long LONG_DELETE_COST = CAPACITY / 16;

  /// A put with `ignore_value` rewrites a stored value of unknown size.
  private static final long KEPT_VALUE_COST = CAPACITY / 16;

  private final Writes.Commands log;
  private final Predicate<List<KeyRange>> areShort;
  private final FairLimiter liveness;
  private final FairLimiter small;
  private final FairLimiter bulk;

  /// @param areShort tests whether the ranges contain only a few keys
  public WriteAdmission(
      Writes.Commands log,
      Predicate<List<KeyRange>> areShort,
      Duration requestTimeout,
      LongSupplier nanoClock) {
    this.log = log;
    this.areShort = areShort;
    this.liveness = new FairLimiter(CAPACITY, requestTimeout, nanoClock);
    this.small = new FairLimiter(CAPACITY, requestTimeout, nanoClock);
    this.bulk = new FairLimiter(CAPACITY, requestTimeout, nanoClock);
  }

  @Override
  public void submit(
      Requester requester, LogCommand.Builder command, Executor loop, Proposals.Callback callback) {
    if (requester instanceof Requester.ProposingMember) {
      log.submit(requester, command, loop, callback);
      return;
    }
    long cost = COMMAND_COST + command.build().getSerializedSize() + workOf(command);
    FairLimiter queue = cost > MAX_SMALL_COST ? bulk : isForLiveness(command) ? liveness : small;
    queue.submit(
        CallAccount.current(), cost, new Write(queue, cost, requester, command, loop, callback));
  }

  private static boolean isForLiveness(LogCommand.Builder command) {
    return command.hasLeaseGrant()
        || CommandTraits.of(command.getCommandCase()).priority() == CommandTraits.Priority.RESERVED;
  }

  private long workOf(LogCommand.Builder command) {
    if (command.hasTxn()) {
      return workOf(command.getTxn());
    }
    if (command.getPut().getIgnoreValue()) {
      return KEPT_VALUE_COST;
    }
    DeleteRangeRequest delete = command.getDeleteRange();
    return delete.getRangeEnd().isEmpty()
        ? 0
        : costIfLong(List.of(KeyRange.of(delete.getKey(), delete.getRangeEnd())), LONG_DELETE_COST);
  }

  private long workOf(TxnRequest outermost) {
    long operations = 0;
    long keptValues = 0;
    List<KeyRange> compared = new ArrayList<>();
    List<KeyRange> deleted = new ArrayList<>();
    Deque<TxnRequest> nested = new ArrayDeque<>(0);
    for (TxnRequest txn = outermost; txn != null; txn = nested.poll()) {
      operations += txn.getCompareCount() + txn.getSuccessCount() + txn.getFailureCount();
      for (Compare compare : txn.getCompareList()) {
        addIfRange(compared, compare.getKey(), compare.getRangeEnd());
      }
      for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
        for (RequestOp operation : branch) {
          DeleteRangeRequest delete = operation.getRequestDeleteRange();
          addIfRange(deleted, delete.getKey(), delete.getRangeEnd());
          if (operation.getRequestPut().getIgnoreValue()) {
            keptValues++;
          }
          if (operation.hasRequestTxn()) {
            nested.add(operation.getRequestTxn());
          }
        }
      }
    }
    return operations * OPERATION_COST
        + keptValues * KEPT_VALUE_COST
        + costIfLong(compared, LONG_COMPARE_COST)
        + costIfLong(deleted, deleted.size() * LONG_DELETE_COST);
  }

  private static void addIfRange(List<KeyRange> ranges, ByteString key, ByteString rangeEnd) {
    if (!rangeEnd.isEmpty()) {
      ranges.add(KeyRange.of(key, rangeEnd));
    }
  }

  private long costIfLong(List<KeyRange> ranges, long cost) {
    return ranges.isEmpty() || areShort.test(ranges) ? 0 : cost;
  }

  private final class Write implements FairLimiter.Operation, Proposals.Callback {
    private final FairLimiter queue;
    private final long cost;
    private final Requester requester;
    private final LogCommand.Builder command;
    private final Executor loop;
    private final Proposals.Callback callback;

    Write(
        FairLimiter queue,
        long cost,
        Requester requester,
        LogCommand.Builder command,
        Executor loop,
        Proposals.Callback callback) {
      this.queue = queue;
      this.cost = cost;
      this.requester = requester;
      this.command = command;
      this.loop = loop;
      this.callback = callback;
    }

    @Override
    public void start() {
      log.submit(requester, command, loop, this);
    }

    @Override
    public void reject() {
      loop.execute(() -> callback.failed(new ProposalFailure.TooManyRequests()));
    }

    @Override
    public void applied(ApplyResult result) {
      queue.release(cost);
      callback.applied(result);
    }

    @Override
    public void failed(ProposalFailure failure) {
      queue.release(cost);
      callback.failed(failure);
    }
  }
}
