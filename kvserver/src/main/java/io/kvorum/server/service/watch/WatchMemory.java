package io.kvorum.server.service.watch;

import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.admission.Purpose;
import io.kvorum.server.admission.Reservation;
import io.kvorum.server.transport.net.CallStream;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Gets the memory for one watch stream's next events (decision 13).
///
/// The stream does not keep events while it waits, but reads them again from the history. So it
/// cannot simply be called back with its memory. It asks, and asks again when it is resumed. For
/// example, [#tryTake] for 1 MiB queues a reservation and returns empty. When that is granted,
/// `resume` runs, and the stream calls [#tryTake] again, which now returns it.
///
/// Confined to the call's event loop.
final class WatchMemory {
  /// How many times a stream postpones a small response after client memory has come under
  /// pressure. An event for thousands of streams is thus not buffered for all of them at once.
  /// After that, and until the pressure ends, only a slow consumer that is over its share keeps
  /// waiting.
  private static final int MAX_DEFERRALS = 5;

  private static final Duration DEFERRAL_DELAY = Duration.ofMillis(10);

  /// A connection with a smaller backlog is not considered a slow consumer.
  private static final long SLOW_CONSUMER_BYTES = 256 << 10;

  /// Granted memory is released if the stream does not take it within this time. The response that
  /// it was waiting to send may no longer exist, for example because its watcher was canceled.
  private static final Duration UNUSED_GRANT_TIMEOUT = Duration.ofSeconds(1);

  private final CallStream stream;
  private final Runnable resume;
  private @Nullable Request request; // null unless a reservation is pending, or not taken yet
  private int deferrals;
  private boolean isDeferred;

  /// @param resume runs when the stream should check whether it can send more
  WatchMemory(CallStream stream, Runnable resume) {
    this.stream = stream;
    this.resume = resume;
  }

  /// Returns a reservation, which the caller must release, or empty if the stream must wait.
  Optional<Reservation> tryTake(long bytes) {
    if (request == null || request.bytes < bytes) {
      release();
      request = new Request(bytes);
    }
    Request pending = request;
    if (!pending.isGranted) {
      pending.isAwaited = true;
      return Optional.empty();
    }
    request = null;
    pending.isTaken = true;
    return Optional.of(pending.reservation);
  }

  /// Returns whether a small response, which is charged to the connection, can be sent now. Making
  /// a slow consumer wait keeps it from being evicted.
  boolean canSendSmall(long bytes) {
    ConnectionAccount connection = stream.account().connection();
    if (!connection.isUnderPressure()) {
      deferrals = 0;
      return true;
    }
    if (deferrals == MAX_DEFERRALS
        && (connection.bufferBytes() < SLOW_CONSUMER_BYTES || connection.canAllocate(bytes))) {
      return true;
    }
    deferrals = Math.min(deferrals + 1, MAX_DEFERRALS);
    isDeferred = true;
    stream.schedule(
        DEFERRAL_DELAY,
        () -> {
          isDeferred = false;
          stream.loop().execute(resume);
        });
    return false;
  }

  boolean isWaiting() {
    return isDeferred || (request != null && !request.isGranted);
  }

  /// Gives up the reservation that has not been taken.
  void release() {
    if (request != null) {
      request.reservation.release();
      request = null;
    }
  }

  private final class Request {
    private final long bytes;
    private final Reservation reservation;
    private volatile boolean isGranted;
    private boolean isAwaited;
    private boolean isTaken;

    Request(long bytes) {
      this.bytes = bytes;
      this.reservation =
          stream
              .account()
              .reserve(
                  Purpose.RESPONSE,
                  bytes,
                  this::onGranted,
                  () -> stream.loop().execute(this::onPreempted));
    }

    /// Runs on any thread.
    private void onGranted() {
      isGranted = true;
      stream.loop().execute(this::offer);
    }

    private void offer() {
      if (isAwaited) {
        resume.run();
        stream.schedule(UNUSED_GRANT_TIMEOUT, this::releaseUnlessTaken);
      }
    }

    private void releaseUnlessTaken() {
      if (equals(request)) {
        release();
      }
    }

    private void onPreempted() {
      releaseUnlessTaken();
      if (isTaken) {
        stream.preempt();
      }
    }
  }
}
