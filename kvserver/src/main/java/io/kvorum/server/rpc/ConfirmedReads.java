package io.kvorum.server.rpc;

import io.grpc.Context;
import io.grpc.Status;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.LinearizableReads.Need;
import io.kvorum.replica.read.ReadFailure;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.net.EventLoops;
import java.util.function.Consumer;

/// Waits for a read index, then runs the read on the call's event loop and in its gRPC context.
public final class ConfirmedReads {
  private final LinearizableReads.Gate gate;
  private final MemberStanding standing;
  private final EventLoops loops;

  public ConfirmedReads(LinearizableReads.Gate gate, MemberStanding standing, EventLoops loops) {
    this.gate = gate;
    this.standing = standing;
    this.loops = loops;
  }

  /// Runs `read` once this member has applied every entry committed before this method was called.
  /// If the wait fails, the call is closed with the error.
  public void whenConfirmed(Reply<?> reply, Runnable read) {
    whenConfirmed(
        () -> {
          if (!reply.isCancelled()) {
            read.run();
          }
        },
        reply::fail);
  }

  public void whenConfirmed(Runnable read, Consumer<Status> failure) {
    if (standing.isLearner()) {
      failure.accept(GrpcErrors.NOT_FOR_LEARNERS);
      return;
    }
    Context call = Context.current();
    CallAccount account = CallAccount.current();
    account.retain(); // the request stays in memory even if the call is cancelled
    gate.whenReady(
        loops.current(),
        Need.EFFECT,
        new LinearizableReads.Callback() {
          @Override
          public void ready() {
            account.release();
            call.run(read);
          }

          @Override
          public void failed(ReadFailure reason) {
            account.release();
            failure.accept(GrpcErrors.statusOf(reason));
          }
        });
  }
}
