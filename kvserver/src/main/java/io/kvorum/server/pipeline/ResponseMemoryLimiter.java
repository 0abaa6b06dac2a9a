package io.kvorum.server.pipeline;

import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.pipeline.admission.ConnectionAccount;
import io.kvorum.server.pipeline.admission.MemoryBudget;
import io.kvorum.server.pipeline.admission.MemoryBudget.Reservation;
import io.kvorum.server.pipeline.admission.MemoryBudget.Size;
import io.kvorum.server.transport.net.CallStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Reserves memory for one stream's large responses (decision 13). gRPC buffers a response until
/// the client reads it, so streams share a [MemoryBudget] that keeps them from starving other
/// requests of memory.
///
/// An event loop cannot block, so a stream asks before it builds a response, and asks again when it
/// is resumed:
///
/// ```
/// idle ──tryAcquire──▶ waiting ──▶ granted ──tryAcquire──▶ in use ──onDrained──▶ idle
/// ```
///
/// For example, a stream calls [#tryAcquire] for 1 MiB while the budget is full. That queues a
/// reservation and returns false. When the memory is granted, `resumeAction` runs, and the stream
/// calls [#tryAcquire] again, which now returns true. The stream sends its response, and calls
/// [#onDrained] once that has been written. If memory is available, the first call already returns
/// true.
///
/// Confined to the call's event loop.
public final class ResponseMemoryLimiter {
  /// gRPC's per-call `onReady` threshold. Smaller responses bypass the budget.
  public static final long LARGE_RESPONSE_BYTES = 32 << 10;

  /// How many times a stream postpones a small response after client memory has come under
  /// pressure. An event for thousands of streams is thus not buffered for all of them at once.
  /// After that, and until the pressure ends, only a slow consumer that is over its share keeps
  /// waiting.
  private static final int MAX_DEFERRALS = 5;

  private static final Duration DEFERRAL_DELAY = Duration.ofMillis(10);

  /// A connection with a smaller backlog is not considered a slow consumer.
  private static final long SLOW_CONSUMER_BYTES = 256 << 10;

  /// Granted memory is released if the stream does not use it within this time. The response that
  /// the stream was waiting to send may no longer exist, for example because its watcher was
  /// canceled.
  private static final Duration UNUSED_GRANT_TIMEOUT = Duration.ofSeconds(1);

  private final CallAccount account = CallAccount.current();
  private final Optional<CallStream> stream = StreamResetTracer.currentStream();
  private final MemoryBudget budget;
  private final Executor loop;
  private final Runnable resumeAction;
  private final Runnable preemptCall = StreamResetTracer.preemptAction();
  private @Nullable ReservationHandle handle; // null unless a reservation is pending or granted

  private int deferrals;
  private boolean isDeferred;

  /// Creates a limiter for the call that is being started on the current thread.
  ///
  /// @param resumeAction invoked when the call should recheck whether it can send more
  public ResponseMemoryLimiter(MemoryBudget budget, Executor loop, Runnable resumeAction) {
    this.budget = budget;
    this.loop = loop;
    this.resumeAction = resumeAction;
  }

  /// Acquires memory for the next response. Returns false if the call must wait.
  public boolean tryAcquire(Size size) {
    Size needed = size.atMost(budget.limit());
    if (handle == null || handle.isInUse || !needed.fitsIn(handle.size)) {
      release();
      handle = new ReservationHandle(needed);
    }
    handle.isInUse = handle.isGranted;
    if (handle.isInUse) {
      loop.execute(resumeAction); // gRPC does not call onReady unless the response is buffered
    }
    return handle.isInUse;
  }

  /// Acquires network buffers for the next response if they are [spare][MemoryBudget#spare]. If
  /// not, the call does not wait.
  public boolean tryAcquireSpare(long responseBytes) {
    Size size = Size.ofBuffers(responseBytes);
    Optional<Reservation> spare = budget.tryReserveSpare(account, size, preemptCall);
    if (spare.isPresent()) {
      release();
      handle = new ReservationHandle(size, spare.get());
      loop.execute(resumeAction);
    }
    return spare.isPresent();
  }

  /// Like [#tryAcquire], but the caller takes over the reservation, and must release it.
  public Optional<Reservation> tryTake(Size size) {
    if (!tryAcquire(size) || handle == null) {
      return Optional.empty();
    }
    Reservation reservation = handle.reservation;
    handle = null;
    return Optional.of(reservation);
  }

  /// Releases the memory that the response has turned out not to need.
  public void shrinkTo(Size size) {
    if (handle != null) {
      handle.reservation.shrinkTo(size);
    }
  }

  /// Like [#tryAcquire], for a response below [#LARGE_RESPONSE_BYTES], which is charged to the
  /// connection. Applying backpressure here keeps a slow consumer from being evicted.
  public boolean tryAcquireSmall(long responseBytes) {
    ConnectionAccount connection = account.connection();
    if (!connection.isUnderPressure() || stream.isEmpty()) {
      deferrals = 0;
      return true;
    }
    if (deferrals == MAX_DEFERRALS
        && (connection.bufferBytes() < SLOW_CONSUMER_BYTES
            || connection.canAllocate(responseBytes))) {
      return true;
    }
    deferrals = Math.min(deferrals + 1, MAX_DEFERRALS);
    isDeferred = true;
    stream
        .get()
        .schedule(
            DEFERRAL_DELAY,
            () -> {
              isDeferred = false;
              loop.execute(resumeAction);
            });
    return false;
  }

  public boolean isWaiting() {
    return isDeferred || (handle != null && !handle.isGranted);
  }

  /// Called when all responses so far have been written to the network.
  public void onDrained() {
    if (handle != null && handle.isInUse) {
      release();
    }
  }

  /// Releases the memory, or cancels a pending reservation.
  public void release() {
    if (handle != null) {
      handle.reservation.release();
      handle = null;
    }
  }

  /// The reservation for one response. Its callbacks can run on any thread.
  private final class ReservationHandle {
    private final Size size;
    private final Reservation reservation;
    private volatile boolean isGranted;
    private boolean isInUse;

    ReservationHandle(Size size) {
      this.size = size;
      this.reservation =
          budget.reserve(account, size, this::onGranted, () -> loop.execute(this::onPreempted));
    }

    ReservationHandle(Size size, Reservation granted) {
      this.size = size;
      this.reservation = granted;
      this.isGranted = true;
      this.isInUse = true;
    }

    private void onGranted() {
      isGranted = true;
      loop.execute(
          () -> {
            resumeAction.run();
            if (isUnused()) {
              stream.ifPresent(it -> it.schedule(UNUSED_GRANT_TIMEOUT, this::releaseIfUnused));
            }
          });
    }

    private boolean isUnused() {
      return equals(handle) && !isInUse;
    }

    private void releaseIfUnused() {
      if (isUnused()) {
        release();
      }
    }

    private void onPreempted() {
      releaseIfUnused();
      if (isInUse) {
        preemptCall.run();
      }
    }
  }
}
