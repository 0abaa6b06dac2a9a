package io.kvorum.server.grpc.call;

import io.grpc.Context;
import io.kvorum.server.transport.CallStream;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;

/// Ends a call with a single request if the client stalls it: by never completing the request, or
/// by not reading the response. The time that the server itself takes is not limited, because a
/// `Lock` call may wait for hours.
///
/// One timer serves both deadlines, so an unread response is dropped after one to two periods of
/// [CallStream#REQUEST_DEADLINE]. Large responses have their own deadline in [ReadBudget].
///
/// Owned by the event loop of the call.
final class UnaryDeadline {
  private final CallStream stream;
  private final BooleanSupplier hasResponded;
  private final Runnable requestTimedOut;
  private final Optional<Context.CancellableContext> resettable = CallResets.ofCurrentCall();
  private Future<?> timer;
  private boolean hasRequest;
  private boolean wasUnread;

  /// Starts the deadline of the call that the current thread is opening.
  UnaryDeadline(CallStream stream, BooleanSupplier hasResponded, Runnable requestTimedOut) {
    this.stream = stream;
    this.hasResponded = hasResponded;
    this.requestTimedOut = requestTimedOut;
    this.timer = stream.after(CallStream.REQUEST_DEADLINE, this::check);
  }

  void requestArrived() {
    hasRequest = true;
  }

  /// The call has ended.
  void cancel() {
    timer.cancel(false);
  }

  private void check() {
    timer = stream.after(CallStream.REQUEST_DEADLINE, this::check);
    boolean isUnread =
        hasResponded.getAsBoolean() && !stream.account().connection().hasPrepaidBuffers();
    if (isUnread && wasUnread) {
      cancel();
      stream.reset();
      resettable.ifPresent(CallResets::reset);
    } else if (!hasRequest) {
      requestTimedOut.run();
    }
    wasUnread = isUnread;
  }
}
