package io.kvorum.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Context;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Limits the total cost of in-flight operations and admits queued ones fairly.
///
/// **The problem.** A pipeline such as the Raft log is FIFO. If one client could put its whole
/// backlog into it, every other client would wait behind that backlog.
///
/// **The idea.** The limiter sits in front of the pipeline, and keeps it short. Operations beyond
/// its capacity wait in a [FairQueue], where other clients can overtake them. A queued operation
/// keeps its call's memory charged, so the [MemoryLedger] bounds the queue. The limiter can also be
/// *throttled*, which limits the cost that it admits between two calls of [#tick].
///
/// An operation is rejected only if it has waited until it is about to miss its deadline, so a
/// burst or a stall costs nothing but time. The limiter checks for such operations at every tick
/// and every release.
///
/// A rejection shows that the connection sends more than the member can process. In FIFO order,
/// each of its operations would then wait for almost its whole timeout. So its newest ones go first
/// instead, until its backlog is gone. This is adaptive LIFO (Maurer, "Fail at Scale", ACM Queue,
/// 2015).
///
/// **An example.** A client sends 2,000 writes per second with a timeout of five seconds, and the
/// member can process 1,000. The queue grows until the oldest write has waited 4.5 seconds, and is
/// rejected. In either order, half of the writes fail from then on. But in FIFO order, the other
/// half would take 4.5 seconds each, and in LIFO order they hardly wait.
///
/// Thread-safe. Operations are started without the lock held.
public final class FairLimiter {
  /// The last 1/n of a call's timeout is reserved for executing it. An operation that started later
  /// would use capacity and still time out, and its client would not know whether it took effect.
  /// Setting aside much more would reject operations after a stall that they could have survived.
  private static final int EXECUTION_DIVISOR = 10;

  private static final Comparator<FairQueue<Waiter>.Entry> BY_EXPIRY =
      (one, other) ->
          one.item().expiryNanos() == other.item().expiryNanos()
              ? Long.compare(one.item().sequence(), other.item().sequence())
              : Long.signum(one.item().expiryNanos() - other.item().expiryNanos());

  /// Keeps the differences between expiry times from overflowing.
  private static final long MAX_NANOS = Long.MAX_VALUE / 4;

  private final long capacity;
  private final long maxWaitNanos;
  private final LongSupplier nanoClock;
  private final LongSupplier costPerTick;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final FairQueue<Waiter> queue = new FairQueue<>();

  /// The entries of `queue`, ordered by the time at which they expire.
  @GuardedBy("lock")
  private final NavigableSet<FairQueue<Waiter>.Entry> byExpiry = new TreeSet<>(BY_EXPIRY);

  @GuardedBy("lock")
  private long lastSequence;

  @GuardedBy("lock")
  private long inFlight;

  @GuardedBy("lock")
  private long costSinceTick;

  /// An operation that needs capacity. Exactly one of its methods is called, from an arbitrary
  /// thread.
  public interface Operation {
    /// Starts the operation, which must call [FairLimiter#release] on completion, but not from
    /// within this method.
    void start();

    /// Called if the operation timed out in the queue or its call has already finished.
    void reject();
  }

  private record Waiter(
      CallAccount call, long cost, Operation operation, long expiryNanos, long sequence) {}

  /// @param capacity operations are admitted while the in-flight cost is below this, so even the
  ///   most expensive one eventually runs
  /// @param maxWait how long an operation can wait if its call has no deadline
  public FairLimiter(long capacity, Duration maxWait, LongSupplier nanoClock) {
    this(capacity, maxWait, nanoClock, () -> Long.MAX_VALUE);
  }

  /// @param costPerTick the current limit on the cost that is admitted between two [ticks][#tick]
  public FairLimiter(
      long capacity, Duration maxWait, LongSupplier nanoClock, LongSupplier costPerTick) {
    this.costPerTick = costPerTick;
    this.capacity = capacity;
    this.maxWaitNanos = maxWait.toNanos();
    this.nanoClock = nanoClock;
  }

  /// Starts an operation on behalf of `call`, immediately if there is capacity.
  public void submit(CallAccount call, long cost, Operation operation) {
    boolean isAdmitted;
    boolean isThrottled;
    synchronized (lock) {
      isAdmitted = queue.isEmpty() && hasRoom();
      isThrottled = !isAdmitted && inFlight < capacity && !hasRoom();
      if (isAdmitted) {
        admit(cost);
      } else {
        call.retain();
        long expiryNanos = nanoClock.getAsLong() + maxWaitNanos();
        Waiter waiter = new Waiter(call, cost, operation, expiryNanos, ++lastSequence);
        byExpiry.add(queue.add(call.client(), waiter));
      }
    }
    if (isAdmitted) {
      operation.start();
    } else if (isThrottled) {
      call.connection().recordRefusal(Refusals.Reason.THROTTLED);
    }
  }

  @GuardedBy("lock")
  private boolean hasRoom() {
    return inFlight < capacity && costSinceTick < costPerTick.getAsLong();
  }

  @GuardedBy("lock")
  private void admit(long cost) {
    inFlight += cost;
    costSinceTick += cost;
  }

  /// Begins a new interval of the throttle, and starts the queued operations that now fit.
  public void tick() {
    synchronized (lock) {
      costSinceTick = 0;
    }
    release(0);
  }

  private long maxWaitNanos() {
    Deadline deadline = Context.current().getDeadline();
    if (deadline == null) {
      return maxWaitNanos;
    }
    long remainingNanos = Math.clamp(deadline.timeRemaining(TimeUnit.NANOSECONDS), 0, MAX_NANOS);
    return remainingNanos - remainingNanos / EXECUTION_DIVISOR;
  }

  /// Releases the capacity of a completed operation and starts queued ones that now fit.
  public void release(long cost) {
    for (Decision decision = dequeue(cost); decision != null; decision = dequeue(0)) {
      if (decision.isAdmitted()) {
        decision.waiter().operation().start();
      } else {
        decision.waiter().operation().reject();
      }
      decision.waiter().call().release();
    }
  }

  private record Decision(Waiter waiter, boolean isAdmitted) {}

  private @Nullable Decision dequeue(long releasedCost) {
    synchronized (lock) {
      inFlight -= releasedCost;
      if (queue.isEmpty()) {
        return null;
      }
      if (nanoClock.getAsLong() - byExpiry.getFirst().item().expiryNanos() >= 0) {
        FairQueue<Waiter>.Entry late = byExpiry.removeFirst();
        queue.reverse(late);
        queue.remove(late);
        return new Decision(late.item(), false);
      }
      if (!hasRoom()) {
        return null;
      }
      FairQueue<Waiter>.Entry next = queue.take();
      byExpiry.remove(next);
      Waiter waiter = next.item();
      boolean isAdmitted = !waiter.call().isFinished();
      long cost = isAdmitted ? waiter.cost() : 0;
      admit(cost);
      queue.complete(next, cost);
      return new Decision(waiter, isAdmitted);
    }
  }
}
