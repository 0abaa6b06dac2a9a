package io.kvorum.server.pipeline;

import io.grpc.Status;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.pipeline.admission.ConnectionAccount;
import io.kvorum.server.pipeline.admission.ReadBudget;
import io.kvorum.server.transport.net.CallStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Reserves memory for one stream's large responses (decision 13). gRPC buffers a response until
/// the client reads it, so streams share a budget that keeps them from starving other requests of
/// memory.
///
/// ```
/// idle ──tryAcquire──▶ waiting ──▶ granted ──tryAcquire──▶ in use ──onDrained──▶ idle
/// ```
///
/// Confined to the call's event loop.
public final class ResponseMemoryLimiter {
  /// gRPC's per-call `onReady` threshold. Smaller responses bypass the budget.
  private static final long LARGE_RESPONSE_BYTES = 32 << 10;

  /// Under memory pressure, a small response is deferred up to this many times, which staggers the
  /// fan-out of an event to thousands of streams.
  private static final int MAX_DEFERRALS = 5;

  private static final Duration DEFERRAL_DELAY = Duration.ofMillis(10);

  /// A connection with a smaller backlog is not considered a slow consumer.
  private static final long SLOW_CONSUMER_BYTES = 256 << 10;

  private final CallAccount account = CallAccount.current();
  private final Optional<CallStream> stream = StreamResetTracer.currentStream();
  private final ReadBudget budget;
  private final Executor loop;
  private final Runnable resumeAction;
  private final Consumer<Status> errorHandler;
  private final Runnable abortCall = StreamResetTracer.resetAction();
  private @Nullable ReservationHandle handle; // null unless a reservation is pending or granted

  private int deferrals;
  private boolean isDeferred;

  /// Creates a limiter for the call that is being started on the current thread.
  ///
  /// @param resumeAction invoked when the call should recheck whether it can send more
  /// @param errorHandler closes the call if its reservation is rejected
  public ResponseMemoryLimiter(
      ReadBudget budget, Executor loop, Runnable resumeAction, Consumer<Status> errorHandler) {
    this.budget = budget;
    this.loop = loop;
    this.resumeAction = resumeAction;
    this.errorHandler = errorHandler;
  }

  /// Acquires memory for the next response. Returns false if the call must wait.
  public boolean tryAcquire(long responseBytes) {
    return responseBytes < LARGE_RESPONSE_BYTES
        ? tryAcquireSmall(responseBytes)
        : tryAcquireLarge(responseBytes, 0);
  }

  /// Like [#tryAcquire], for a response that waits on the heap until the event loop sends it.
  public boolean tryAcquireOnHeap(long responseBytes) {
    return tryAcquireLarge(responseBytes, Math.min(responseBytes, budget.heapLimitBytes()));
  }

  private boolean tryAcquireLarge(long responseBytes, long heapBytes) {
    long bytes = Math.min(responseBytes, budget.budgetBytes());
    if (handle == null || handle.isInUse || handle.bytes < bytes) {
      release();
      handle = new ReservationHandle(bytes, heapBytes);
    }
    handle.isInUse = handle.isGranted;
    if (handle.isInUse) {
      loop.execute(resumeAction); // gRPC does not call onReady unless the response is buffered
    }
    return handle.isInUse;
  }

  /// Small responses are charged to the connection. Applying backpressure here keeps a slow
  /// consumer from being evicted.
  private boolean tryAcquireSmall(long responseBytes) {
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
  private final class ReservationHandle implements ReadBudget.Callback {
    private final long bytes;
    private final ReadBudget.Reservation reservation;
    private volatile boolean isGranted;
    private boolean isInUse;

    ReservationHandle(long bytes, long heapBytes) {
      this.bytes = bytes;
      this.reservation = budget.reserve(account, new ReadBudget.Size(bytes, heapBytes), this);
    }

    @Override
    public void onGranted(ReadBudget.Reservation grantedReservation) {
      isGranted = true;
      loop.execute(resumeAction);
    }

    @Override
    public void onRejected(ReadBudget.RejectionCause rejectionCause) {
      loop.execute(() -> errorHandler.accept(GrpcErrors.TOO_MANY_REQUESTS));
    }

    @Override
    public void onPreempted() {
      loop.execute(this::preempt);
    }

    private void preempt() {
      if (equals(handle) && budget.waitingCount() > 0) {
        if (isInUse) {
          abortCall.run(); // the call releases the memory when it closes
        } else {
          release(); // for example, the watcher was canceled while waiting
        }
      }
    }
  }
}
