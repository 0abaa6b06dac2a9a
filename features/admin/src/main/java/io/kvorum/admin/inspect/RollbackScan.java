package io.kvorum.admin.inspect;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.admin.inspect.RollbackPlanner.Plan;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.mvcc.StoredVersion;
import io.kvorum.mvcc.VersionReader;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RevisionSelector.SelectorCase;
import io.kvorum.proto.admin.RollbackAction;
import io.kvorum.proto.admin.RollbackAction.Result;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.RollbackSummary.State;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.pipeline.WriteExecutor.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Restores keys to their values at an earlier revision (spec/admin.md §4.4).
///
/// A rollback can cover more keys than fit in one log entry, and must not overwrite what clients
/// write while it runs. It is therefore a series of ordinary transactions, in which each write has
/// a *guard*: a comparison that the key's mod revision is still the expected one.
///
/// ```
/// find keys ──a transaction is full, or no keys remain──▶ prepare ──▶ commit ──▶ report
///     ▲                                                      ▲          │          │
///     │                                                      └─ a race ─┘          │
///     └────────────────────────────────────────────────────────────────────────────┘
/// ```
///
/// Finding keys only queues their names. Each transaction is then prepared from the latest state,
/// by having the [RollbackPlanner] plan its keys again. If it loses a race with a write, a lease
/// expiry, or a change of permissions, it has no effect, and preparing it again reveals the cause.
/// For example, if a client puts `b` just before the transaction for `a`, `b`, and `c` is applied,
/// the guard on `b` fails, and the next plan reports `b` as a conflict.
///
/// What a conflict does depends on the size of the rollback. If all keys fit in one transaction,
/// the rollback is *atomic*, and a conflict aborts it without any write. Otherwise, only the
/// conflicting key is left out.
///
/// The outcome of a transaction is sent before anything else can fail, so the totals are always
/// accurate. Every step renews a hold on the target revision, which keeps it in the undo window.
final class RollbackScan implements StoreScan<RollbackResponse> {
  private static final Step<RollbackResponse> NO_RESPONSE = new Step<>(Optional.empty(), false);

  private final RollbackRequest request;
  private final Selection selection;
  private final ServiceContext context;
  private final ChangedKeys keys = new ChangedKeys();
  private final RollbackQueue queue;

  /// The revisions to undo for each queued key, so that planning it again undoes the same ones.
  private final Map<ByteString, Selection.Interval> queuedChanges = new TreeMap<>(KEY_ORDER);

  private final RollbackReport report;

  private @Nullable RollbackPlanner planner; // null until the first step
  private @Nullable Batch prepared; // set between a step and its commit
  private long stepKeyBytes;

  /// A transaction, and the actions to report if it succeeds.
  private record Batch(TxnRequest txn, List<RollbackAction> actions) {}

  /// @throws io.grpc.StatusRuntimeException if the request is invalid
  RollbackScan(RollbackRequest request, ServiceContext context, RollbackQueue queue) {
    if (request.getTo().getSelectorCase() == SelectorCase.SELECTOR_NOT_SET) {
      throw StoreScan.invalid("the revision to return to is not provided");
    }
    StoreScan.checkLimit(request.getReportLimit());
    this.request = request;
    this.selection = new Selection(request.getSelector());
    this.context = context;
    this.queue = queue;
    this.report = new RollbackReport(request.getReportLimit());
  }

  @Override
  public KeyRange range() {
    return selection.span();
  }

  @Override
  public long retainedBytes() {
    return keys.heapBytes()
        + queue.heapBytes()
        + (prepared == null ? 0 : prepared.txn().getSerializedSize());
  }

  @Override
  public Step<RollbackResponse> next(View view) {
    if (planner == null) {
      planner = newPlanner(view.resolver());
    }
    context.store().undoWindow().hold(planner.targetRevision());
    if (planner.targetRevision() < view.resolver().oldest()) {
      return report.nextResponse(State.COMPACTED, view.header());
    }
    try {
      return keys.isDone() || queue.hasFullBatch()
          ? prepare(planner, view)
          : findKeys(planner, view);
    } catch (RevisionOutOfRangeException e) {
      return report.nextResponse(State.COMPACTED, view.header());
    }
  }

  private RollbackPlanner newPlanner(RevisionResolver resolver) {
    RevisionSelector.Builder baseSelector = RevisionSelector.newBuilder();
    if (request.getBaseRevision() != 0) {
      baseSelector.setRevision(request.getBaseRevision());
    }
    // The base comes first, so that an error names the revision that the user asked to undo.
    long base = resolver.resolve(baseSelector.build());
    long target = resolver.resolve(request.getTo());
    if (base < target) {
      throw StoreScan.invalid("the base revision precedes the revision to return to");
    }
    report.setRevisions(resolver.time(target), base);
    return new RollbackPlanner(
        context.access(), request, selection, new Selection.Interval(target, base));
  }

  private Step<RollbackResponse> findKeys(RollbackPlanner planner, View view) {
    stepKeyBytes = 0;
    keys.advance(
        view.restrictedTo(selection.ranges()),
        planner.targetRevision(),
        key -> {
          planner.plan(key, view.txn()).ifPresent(this::enqueueOrSkip);
          stepKeyBytes += key.key().size();
          return stepKeyBytes < TARGET_RESPONSE_BYTES && selection.continuesStep();
        });
    return report.nextResponse(State.RUNNING, view.header());
  }

  /// Queues a key for a transaction, or reports it as skipped. A key with a conflict is queued too.
  /// Otherwise, conflicts could shrink a rollback to one transaction, and thereby make it atomic.
  private void enqueueOrSkip(Plan plan) {
    Result result = plan.action().getResult();
    if (result == Result.APPLIED || result == Result.CONFLICT) {
      queuedChanges.put(plan.action().getKey(), plan.changes());
      queue.add(plan.action().getKey(), plan.target().map(StoredVersion::valueSize).orElse(0));
    } else {
      report.add(plan.action());
    }
  }

  /// Plans the keys of the first queued transaction against the latest state, and leaves the
  /// transaction for [#commit] to submit. If there is nothing to write, it reports them at once.
  private Step<RollbackResponse> prepare(RollbackPlanner planner, View view) {
    VersionReader versions = view.txn().versions();
    List<Plan> plans = new ArrayList<>();
    for (ByteString key : queue.peek()) {
      planner
          .plan(versions.chain(key), requireNonNull(queuedChanges.get(key)), view.txn())
          .ifPresent(plans::add);
    }
    List<RollbackAction> actions = plans.stream().map(Plan::action).toList();
    if (!queue.isSplit()
        && actions.stream().anyMatch(action -> action.getResult() == Result.CONFLICT)) {
      actions.stream().filter(action -> action.getResult() != Result.APPLIED).forEach(report::add);
      report.markAtomic();
      return report.nextResponse(State.ABORTED, view.header());
    }
    List<Plan> writes =
        plans.stream().filter(plan -> plan.action().getResult() == Result.APPLIED).toList();
    if (writes.isEmpty() || request.getDryRun()) {
      return finishBatch(actions, view.header());
    }
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    writes.forEach(plan -> plan.addTo(txn));
    prepared = new Batch(txn.build(), actions);
    return NO_RESPONSE;
  }

  @Override
  public void commit(
      Step<RollbackResponse> step,
      Consumer<Step<RollbackResponse>> onSuccess,
      Consumer<Status> onFailure) {
    Batch batch = prepared;
    prepared = null;
    if (batch == null) {
      onSuccess.accept(step);
      return;
    }
    context
        .writes()
        .submit(
            LogCommand.newBuilder().setTxn(batch.txn()).setSizeChecked(true),
            outcome -> {
              switch (outcome) {
                case Outcome.Completed(ApplyResult.Applied applied) ->
                    onSuccess.accept(onApplied(batch, applied));
                case Outcome.Completed(ApplyResult.Rejected(var rejection)) -> {
                  if (isRace(rejection)) {
                    onSuccess.accept(retry());
                  } else {
                    onFailure.accept(GrpcErrors.toStatus(rejection));
                  }
                }
                case Outcome.Failed(var failure) -> onFailure.accept(toStatus(failure, batch));
              }
            });
  }

  private Step<RollbackResponse> onApplied(Batch batch, ApplyResult.Applied applied) {
    if (!((TxnResponse) applied.response()).getSucceeded()) {
      return retry();
    }
    report.addWrittenRevision(applied.revision());
    return finishBatch(batch.actions(), context.headers().at(applied.revision()));
  }

  /// Returns whether a transaction was rejected because a lease or the permissions have changed
  /// since it was planned, so that it should be planned again.
  private static boolean isRace(Rejection rejection) {
    return rejection instanceof Rejection.LeaseNotFound
        || rejection.equals(new Rejection.Auth(AuthError.PERMISSION_DENIED))
        || rejection.equals(new Rejection.Auth(AuthError.OLD_REVISION));
  }

  private Step<RollbackResponse> retry() {
    if (planner != null) {
      planner.clearCache();
    }
    return NO_RESPONSE;
  }

  private Step<RollbackResponse> finishBatch(List<RollbackAction> actions, ResponseHeader header) {
    actions.forEach(report::add);
    queue.peek().forEach(queuedChanges::remove);
    queue.pop();
    if (!queue.isSplit()) {
      report.markAtomic();
    }
    return report.nextResponse(
        keys.isDone() && queue.isEmpty() ? State.COMPLETE : State.RUNNING, header);
  }

  private static Status toStatus(ProposalFailure failure, Batch batch) {
    return switch (failure) {
      case ProposalFailure.NotApplied notApplied -> GrpcErrors.toStatus(failure);
      case ProposalFailure.Indeterminate indeterminate ->
          Status.UNAVAILABLE.withDescription(
              "kvorum: it is unknown whether %d more keys were rolled back: %s; repeat the rollback to finish it"
                  .formatted(batch.txn().getSuccessCount(), failure.description()));
    };
  }
}
