package io.kvorum.server.grpc.call;

import io.kvorum.proto.command.LogCommand;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.FairLimiter;
import io.kvorum.server.command.ApplyResult;
import io.kvorum.server.command.CommandTraits;
import io.kvorum.server.command.Requester;
import io.kvorum.server.propose.ProposalFailure;
import io.kvorum.server.propose.Proposals;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/// Decides whose command enters the log next (decision 39).
///
/// The log is first in, first out, so it is kept short: only a limited cost is in flight, and the
/// rest waits here in fair order. Commands that keep leases and the cluster alive, small writes and
/// bulk writes each have their own queue and their own capacity.
///
/// Costs are in bytes. Work that does not depend on the size of a command counts as the number of
/// bytes that take about as long to replicate and apply. Thread-safe.
public final class WriteAdmission implements Writes.Commands {
  private static final long COMMAND_COST = 8 << 10;
  private static final long OPERATION_COST = 2 << 10;

  /// A compare over a range may scan the whole store.
  private static final long RANGE_COMPARE_COST = 256 << 10;

  private static final long MAX_SMALL_COST = 128 << 10;

  /// About 500 commands: enough to fill every sync of the log, and a few milliseconds to apply.
  private static final long CAPACITY = 4 << 20;

  private final Writes.Commands log;
  private final FairLimiter liveness;
  private final FairLimiter small;
  private final FairLimiter bulk;

  public WriteAdmission(Writes.Commands log, Duration requestTimeout, LongSupplier nanoClock) {
    this.log = log;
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
    long cost = COMMAND_COST + command.build().getSerializedSize() + workOf(command.getTxn());
    FairLimiter queue = cost > MAX_SMALL_COST ? bulk : isForLiveness(command) ? liveness : small;
    queue.submit(
        CallAccount.current(), cost, new Write(queue, cost, requester, command, loop, callback));
  }

  private static boolean isForLiveness(LogCommand.Builder command) {
    return command.hasLeaseGrant()
        || CommandTraits.of(command.getCommandCase()).priority() == CommandTraits.Priority.RESERVED;
  }

  private static long workOf(TxnRequest outermost) {
    long cost = 0;
    Deque<TxnRequest> nested = new ArrayDeque<>(0);
    for (TxnRequest txn = outermost; txn != null; txn = nested.poll()) {
      for (Compare compare : txn.getCompareList()) {
        cost += compare.getRangeEnd().isEmpty() ? OPERATION_COST : RANGE_COMPARE_COST;
      }
      for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
        for (RequestOp operation : branch) {
          cost += OPERATION_COST;
          if (operation.hasRequestTxn()) {
            nested.add(operation.getRequestTxn());
          }
        }
      }
    }
    return cost;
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
