package io.kvorum.server.rpc;

import io.grpc.Status;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.admission.ReadBudget;
import io.kvorum.server.net.CallStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The network memory for the large responses of one stream (decision 35). gRPC copies a response
/// into that memory, where it stays until the client has read it. Streams share a budget, so that
/// they cannot take the memory that other requests need.
///
/// ```
/// nothing ──take──▶ waiting ──▶ granted ──take──▶ in use ──sent──▶ nothing
/// ```
///
/// Owned by the event loop of the call.
public final class ResponseMemory {
  /// gRPC lets this much wait on each call, and reports when less than that is left. Smaller
  /// responses therefore take no part in the budget.
  private static final long LARGE_BYTES = 32 << 10;

  /// While the clients' memory is nearly used up, small responses are deferred this often, so that
  /// an event for thousands of streams goes out in waves.
  private static final int MAX_DEFERRALS = 5;

  private static final Duration DEFERRAL = Duration.ofMillis(10);

  /// With less than this left to read, a connection is not a slow consumer.
  private static final long BACKLOG_BYTES = 256 << 10;

  private final CallAccount account = CallAccount.current();
  private final Optional<CallStream> stream = CallResets.streamOfCurrentCall();
  private final ReadBudget budget;
  private final Executor loop;
  private final Runnable goOn;
  private final Consumer<Status> fail;
  private final Runnable cutOff = CallResets.cutOffOfCurrentCall();
  private @Nullable Claim claim; // null while the call neither has memory nor waits for it

  private int deferrals;
  private boolean isDeferred;

  /// Creates the memory of the call that the current thread is opening.
  ///
  /// @param goOn lets the call check whether its responses have left, and whether it can send more
  /// @param fail ends the call if the budget refuses it
  public ResponseMemory(ReadBudget budget, Executor loop, Runnable goOn, Consumer<Status> fail) {
    this.budget = budget;
    this.loop = loop;
    this.goOn = goOn;
    this.fail = fail;
  }

  /// Takes the memory for a response that is sent next. Returns false if the call has to wait.
  public boolean take(long responseBytes) {
    if (responseBytes < LARGE_BYTES) {
      return takeSmall(responseBytes);
    }
    long bytes = Math.min(responseBytes, budget.budgetBytes());
    if (claim == null || claim.isInUse || claim.bytes < bytes) {
      release();
      claim = new Claim(bytes);
    }
    claim.isInUse = claim.isGranted;
    if (claim.isInUse) {
      loop.execute(goOn); // gRPC reports nothing if the response does not have to wait
    }
    return claim.isInUse;
  }

  /// Small responses are charged to the connection. Waiting for room keeps a client that reads
  /// slowly from being evicted.
  private boolean takeSmall(long responseBytes) {
    ConnectionAccount connection = account.connection();
    if (!connection.isUnderPressure() || stream.isEmpty()) {
      deferrals = 0;
      return true;
    }
    if (deferrals == MAX_DEFERRALS
        && (connection.bufferBytes() < BACKLOG_BYTES || connection.admits(responseBytes))) {
      return true;
    }
    deferrals = Math.min(deferrals + 1, MAX_DEFERRALS);
    isDeferred = true;
    stream
        .get()
        .after(
            DEFERRAL,
            () -> {
              isDeferred = false;
              loop.execute(goOn);
            });
    return false;
  }

  public boolean isWaiting() {
    return isDeferred || (claim != null && !claim.isGranted);
  }

  /// The network has taken all responses so far.
  public void sent() {
    if (claim != null && claim.isInUse) {
      release();
    }
  }

  /// Returns the memory to the budget, or stops waiting for it.
  public void release() {
    if (claim != null) {
      claim.reservation.release();
      claim = null;
    }
  }

  /// The reservation for one response. The budget calls it on any thread.
  private final class Claim implements ReadBudget.Holder {
    private final long bytes;
    private final ReadBudget.Reservation reservation;
    private volatile boolean isGranted;
    private boolean isInUse;

    Claim(long bytes) {
      this.bytes = bytes;
      this.reservation = budget.reserve(account, new ReadBudget.Size(bytes, 0), this);
    }

    @Override
    public void granted(ReadBudget.Reservation granted) {
      isGranted = true;
      loop.execute(goOn);
    }

    @Override
    public void refused(ReadBudget.Refusal refusal) {
      loop.execute(() -> fail.accept(GrpcErrors.TOO_MANY_REQUESTS));
    }

    @Override
    public void overdue() {
      loop.execute(this::makeRoom);
    }

    private void makeRoom() {
      if (equals(claim) && budget.waitingCount() > 0) {
        if (isInUse) {
          cutOff.run(); // the call releases the memory when it has ended
        } else {
          release(); // for example, the watcher was cancelled while it waited
        }
      }
    }
  }
}
