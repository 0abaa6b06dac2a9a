package io.kvorum.server.rpc;

import io.grpc.Context;
import io.kvorum.server.net.CallStream;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// Ends a call with a single request if the client stalls it: by never completing the request, or
/// by not reading the response. The time that the server itself takes is not limited, because a
/// `Lock` call may wait for hours.
///
/// Both get [CallStream#DEADLINE_TICKS]. Large responses have their own deadline in [ReadBudget].
///
/// Owned by the event loop of the call.
final class UnaryDeadline {
  private final CallStream stream;
  private final BooleanSupplier hasResponded;
  private final Runnable requestTimedOut;
  private final Optional<Context.CancellableContext> resettable = CallResets.ofCurrentCall();
  private boolean hasRequest;
  private int incompleteTicks;
  private int unreadTicks;

  /// Starts the deadline of the call that the current thread is opening.
  UnaryDeadline(CallStream stream, BooleanSupplier hasResponded, Runnable requestTimedOut) {
    this.stream = stream;
    this.hasResponded = hasResponded;
    this.requestTimedOut = requestTimedOut;
    stream.onTick(this::tick);
  }

  void requestArrived() {
    hasRequest = true;
  }

  private void tick() {
    if (hasResponded.getAsBoolean()) {
      if (!stream.account().connection().hasPrepaidBuffers()
          && ++unreadTicks == CallStream.DEADLINE_TICKS) {
        stream.reset();
        resettable.ifPresent(CallResets::reset);
      }
    } else if (!hasRequest && ++incompleteTicks == CallStream.DEADLINE_TICKS) {
      requestTimedOut.run();
    }
  }
}
