package io.kvorum.server.pipeline;

import io.grpc.Context;
import io.kvorum.server.transport.net.CallStream;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// Times out a single-request call whose client never finishes sending the request or does not read
/// the response. Server-side processing time is not limited, because a `Lock` call can wait for
/// hours.
///
/// Each phase times out after [CallStream#DEADLINE_TICKS] ticks. Large responses have a separate
/// deadline in [ReadBudget].
///
/// Confined to the call's event loop.
final class UnaryDeadline {
  private final CallStream stream;
  private final BooleanSupplier hasResponded;
  private final Runnable onRequestTimeout;
  private final Optional<Context.CancellableContext> cancellableContext =
      StreamResetTracer.currentContext();
  private boolean hasRequest;
  private int requestWaitTicks;
  private int responseWaitTicks;

  /// Starts the deadline for the current call.
  UnaryDeadline(CallStream stream, BooleanSupplier hasResponded, Runnable onRequestTimeout) {
    this.stream = stream;
    this.hasResponded = hasResponded;
    this.onRequestTimeout = onRequestTimeout;
    stream.onTick(this::tick);
  }

  void onRequestReceived() {
    hasRequest = true;
  }

  private void tick() {
    if (hasResponded.getAsBoolean()) {
      if (!stream.account().connection().hasReservedBuffers()
          && ++responseWaitTicks == CallStream.DEADLINE_TICKS) {
        stream.reset();
        cancellableContext.ifPresent(StreamResetTracer::reset);
      }
    } else if (!hasRequest && ++requestWaitTicks == CallStream.DEADLINE_TICKS) {
      onRequestTimeout.run();
    }
  }
}
