package io.kvorum.server.grpc.call;

import io.grpc.Context;
import io.grpc.Status;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.read.LinearizableReads;
import io.kvorum.server.read.LinearizableReads.Need;
import io.kvorum.server.read.ReadFailure;
import io.kvorum.server.transport.EventLoops;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Waits until a read is linearizable, then runs it on the event loop and in the context of its
/// call.
public final class ConfirmedReads {
  private final LinearizableReads.Gate gate;
  private final MemberStanding standing;
  private final EventLoops loops;

  public ConfirmedReads(LinearizableReads.Gate gate, MemberStanding standing, EventLoops loops) {
    this.gate = gate;
    this.standing = standing;
    this.loops = loops;
  }

  /// Runs `read` once this member has applied all entries that were committed before this method
  /// was called. If that fails, the call ends with the error.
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
    whenConfirmed(Need.EFFECT, ignored -> read.run(), failure);
  }

  /// Runs a read at an earlier revision. Such a read need not wait until all committed entries are
  /// applied, only until it is certain that they leave earlier revisions readable. `read` receives
  /// the lowest revision that the header of the answer may have.
  public void whenPastConfirmed(Reply<?> reply, LongConsumer read) {
    whenConfirmed(
        Need.PAST,
        revision -> {
          if (!reply.isCancelled()) {
            read.accept(revision);
          }
        },
        reply::fail);
  }

  private void whenConfirmed(Need need, LongConsumer read, Consumer<Status> failure) {
    if (standing.isLearner()) {
      failure.accept(GrpcErrors.NOT_FOR_LEARNERS);
      return;
    }
    Context call = Context.current();
    CallAccount account = CallAccount.current();
    account.retain(); // the request stays in memory even if the call is cancelled
    gate.whenReady(
        loops.current(),
        need,
        new LinearizableReads.Callback() {
          @Override
          public void ready() {
            pastReady(0);
          }

          @Override
          public void pastReady(long revision) {
            account.release();
            call.run(() -> read.accept(revision));
          }

          @Override
          public void failed(ReadFailure reason) {
            account.release();
            failure.accept(GrpcErrors.statusOf(reason));
          }
        });
  }
}
