package io.kvorum.server.pipeline;

import io.kvorum.server.transport.net.CallStream;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/// Ends a call that holds resources for a client that has not made any progress for a minute
/// (decision 13). A single byte counts as progress, so this only cleans up after clients that are
/// gone or stuck. Clients that are merely slow are limited by the memory budgets instead.
///
/// A call can stall only while it waits for its client, either to send the rest of a request, or to
/// read a response that pins spare memory or a snapshot. It never stalls while it waits for the
/// member, or with only a few small responses queued.
///
/// Confined to the call's event loop.
final class StallDetector {
  private final CallStream stream;
  private final BooleanSupplier lacksRequest;
  private final Runnable onStalled;
  private long lastPosition = -1;
  private Duration stalledFor = Duration.ZERO;

  /// @param lacksRequest whether the call takes a single request, and does not have it yet
  StallDetector(CallStream stream, BooleanSupplier lacksRequest, Runnable onStalled) {
    this.stream = stream;
    this.lacksRequest = lacksRequest;
    this.onStalled = onStalled;
  }

  /// Called every [CallStream#TICK_INTERVAL].
  void tick() {
    if (!isWaitingForClient()) {
      lastPosition = -1;
      return;
    }
    long position = stream.position();
    stalledFor =
        position == lastPosition ? stalledFor.plus(CallStream.TICK_INTERVAL) : Duration.ZERO;
    lastPosition = position;
    if (stalledFor.compareTo(CallStream.STALL_TIMEOUT) >= 0) {
      onStalled.run();
    }
  }

  private boolean isWaitingForClient() {
    return switch (stream.waitingFor()) {
      case NOTHING -> lacksRequest.getAsBoolean();
      case MEMORY -> false;
      case REST_OF_REQUEST -> true;
      case READER -> stream.account().isPinning();
    };
  }
}
