package io.kvorum.admin.inspect;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.ResponseMemoryLimiter;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.pipeline.UnexpectedFailures;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.pipeline.admission.MemoryBudget;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;

/// Runs a [StoreScan] and sends its responses (decision 26).
///
/// ```
/// read index ──▶ step (bulk pool) ──▶ send (event loop) ──last step──▶ done
///                  ▲                    │
///                  └── client is ready ─┘
/// ```
///
/// The caller is authenticated once, so the scan survives the expiry of its token, but each step
/// checks its permissions again. Confined to the call's event loop, except for [#runStep].
final class ScanStream<T> {
  /// The number of keys of the maximum size for which a step reserves memory, in addition to its
  /// response. They are the last item of the response, the position at which to resume, and the end
  /// of a page. The reservation covers them until the step has returned to the event loop, where
  /// they can be charged to the client.
  private static final int EXTRA_KEYS_PER_STEP = 3;

  private final ServiceContext context;
  private final Function<ReadTxn, RevisionResolver> resolvers;
  private final StoreScan<T> scan;
  private final ServerCallStreamObserver<T> call;
  private final long extraKeyBytes;
  private final Executor loop;
  private final Context credentials;
  private final ResponseMemoryLimiter memory;
  private final CallAccount account = CallAccount.current();

  private long chargedBytes;
  private boolean isWaiting = true; // for the read index or a step
  private boolean isDone;

  ScanStream(
      ServiceContext context,
      Function<ReadTxn, RevisionResolver> resolvers,
      StoreScan<T> scan,
      ServerCallStreamObserver<T> call,
      int maxKeyBytes) {
    this.context = context;
    this.resolvers = resolvers;
    this.scan = scan;
    this.call = call;
    this.extraKeyBytes = (long) EXTRA_KEYS_PER_STEP * maxKeyBytes;
    this.loop = context.loops().current();
    this.credentials = context.access().longLivedContext();
    this.memory = new ResponseMemoryLimiter(context.readBudget(), loop, this::advance);
  }

  /// Starts the scan. Must be called from the call's handler.
  void start() {
    call.setOnCancelHandler(this::onClose);
    call.setOnCloseHandler(this::onClose);
    call.setOnReadyHandler(this::advance);
    if (chargeState()) {
      context.reads().runLinearizable(this::resume, this::fail);
    }
  }

  /// Charges any growth of the scan's state to the client. If that exceeds the client's share,
  /// fails the call and returns false.
  private boolean chargeState() {
    long growthBytes = scan.retainedBytes() - chargedBytes;
    if (growthBytes <= 0) {
      return true;
    }
    if (!account.tryCharge(growthBytes)) {
      fail(GrpcErrors.TOO_MANY_REQUESTS);
      return false;
    }
    chargedBytes += growthBytes;
    return true;
  }

  private void resume() {
    isWaiting = false;
    advance();
  }

  /// Starts the next step, provided that the client is ready for a response and that there is
  /// memory for one. This is called again whenever either may have changed.
  private void advance() {
    if (isWaiting || isDone || !call.isReady()) {
      return;
    }
    memory.onDrained();
    long bytes = scan.maxResponseBytes() + extraKeyBytes;
    if (!memory.tryAcquire(new MemoryBudget.Size(bytes, bytes))) {
      return;
    }
    isWaiting = true;
    try {
      credentials.run(() -> context.pools().bulkReads().execute(this::runStep));
    } catch (RejectedExecutionException e) {
      fail(GrpcErrors.STOPPED);
    }
  }

  private void runStep() {
    if (call.isCancelled()) {
      return;
    }
    try (ReadTxn txn = context.access().pinHistory()) {
      RevisionResolver resolver = resolvers.apply(txn);
      try {
        StoreScan.Step<T> step =
            scan.next(
                new StoreScan.View(
                    txn,
                    context.access().readableParts(txn, scan.range()),
                    context.headers().at(txn.currentRevision()),
                    resolver));
        loop.execute(() -> commit(step));
      } catch (RevisionOutOfRangeException e) {
        throw resolver.unavailable(e.requestedRevision());
      }
    } catch (StatusRuntimeException e) {
      loop.execute(() -> fail(e.getStatus()));
    } catch (RuntimeException | StackOverflowError e) {
      Status status = UnexpectedFailures.toStatus(e);
      loop.execute(() -> fail(status));
    }
  }

  private void commit(StoreScan.Step<T> step) {
    if (!isDone && (step.isLast() || chargeState())) {
      credentials.run(() -> scan.commit(step, this::send, this::fail));
    }
  }

  private void send(StoreScan.Step<T> step) {
    if (isDone) {
      return;
    }
    step.response().ifPresent(call::onNext);
    if (step.isLast()) {
      isDone = true;
      call.onCompleted();
    } else {
      resume();
    }
  }

  private void fail(Status status) {
    if (!isDone) {
      isDone = true;
      call.onError(status.asRuntimeException());
    }
  }

  private void onClose() {
    isDone = true;
    memory.release();
  }
}
