package io.kvorum.server.pipeline;

import io.grpc.Context;
import io.grpc.Status;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.LinearizableReads.Requirement;
import io.kvorum.replica.read.ReadFailure;
import io.kvorum.replica.state.ServingState;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.transport.net.EventLoops;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Waits for a read index, then runs the read on the call's event loop and in its gRPC context.
public final class ReadIndexBarrier {
  private final LinearizableReads.Barrier barrier;
  private final ServingState servingState;
  private final EventLoops loops;

  public ReadIndexBarrier(
      LinearizableReads.Barrier barrier, ServingState servingState, EventLoops loops) {
    this.barrier = barrier;
    this.servingState = servingState;
    this.loops = loops;
  }

  /// Runs `read` once this member has applied every entry committed before this method was called.
  /// If the wait fails, the call is closed with the error.
  public void runLinearizable(Reply<?> reply, Runnable read) {
    runLinearizable(
        () -> {
          if (!reply.isCancelled()) {
            read.run();
          }
        },
        reply::fail);
  }

  public void runLinearizable(Runnable read, Consumer<Status> errorHandler) {
    if (servingState.isLearner()) {
      errorHandler.accept(GrpcErrors.NOT_SUPPORTED_FOR_LEARNER);
      return;
    }
    whenCaughtUp(read, errorHandler);
  }

  /// Like [#runLinearizable(Runnable, Consumer)], but also runs on a learner.
  void whenCaughtUp(Runnable read, Consumer<Status> errorHandler) {
    Context callContext = Context.current();
    CallAccount account = CallAccount.current();
    account.retain(); // the request stays in memory even if the call is canceled
    Executor loop = loops.current();
    barrier.whenReady(
        loop,
        Requirement.APPLIED,
        new LinearizableReads.Callback() {
          @Override
          public void onReadReady() {
            account.release();
            callContext.run(read);
          }

          @Override
          public void onFailure(ReadFailure reason) {
            if (reason == ReadFailure.APPLIER_STALLED && isWithinDeadline(callContext)) {
              barrier.whenReady(loop, Requirement.APPLIED, this);
            } else {
              account.release();
              errorHandler.accept(GrpcErrors.toStatus(reason));
            }
          }
        });
  }

  /// A call without a deadline does not outwait a stall, or a hung member would hold it forever
  /// (decision 9). gRPC cancels the context when the deadline passes.
  private static boolean isWithinDeadline(Context callContext) {
    return callContext.getDeadline() != null && !callContext.isCancelled();
  }
}
