package io.kvorum.server.pipeline.admission;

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
/// It sits in front of a FIFO pipeline such as the Raft log. This keeps the pipeline short: a
/// client's backlog queues here instead, where it does not block other clients. A queued operation
/// keeps its call's memory charged, so the [ClientBudget] bounds the queue.
///
/// An operation is rejected only when it is about to miss its deadline, so a burst or a stall costs
/// nothing but time. If that happens, its connection sends more than the member can process. In
/// FIFO order, every one of its operations would then wait for almost its whole timeout. Its newest
/// ones go first instead, until its backlog is gone. As many succeed, but they do so at once. This
/// is adaptive LIFO (Maurer, "Fail at Scale", ACM Queue, 2015).
///
/// Thread-safe. Operations are started without the lock held.
public final class FairLimiter {
  /// The last 1/n of a call's time is left for executing it. One that started later would use
  /// capacity and still time out, and its client would not know whether it took effect.
  private static final int EXECUTION_DIVISOR = 10;

  private static final Comparator<FairQueue<Waiter>.Entry> BY_EXPIRY =
      (one, other) ->
          one.item().expiryNanos() == other.item().expiryNanos()
              ? Long.compare(one.item().sequence(), other.item().sequence())
              : Long.signum(one.item().expiryNanos() - other.item().expiryNanos());

  /// Keeps the differences between expiry times from overflowing.
  private static final long MAX_NANOS = Long.MAX_VALUE / 4;

  private final long maxWaitNanos;
  private final LongSupplier nanoClock;
  private final LongSupplier costPerTick;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final FairQueue<Waiter> queue = new FairQueue<>();

  /// The entries of `queue`.
  @GuardedBy("lock")
  private final NavigableSet<FairQueue<Waiter>.Entry> byExpiry = new TreeSet<>(BY_EXPIRY);

  @GuardedBy("lock")
  private long lastSequence;

  @GuardedBy("lock")
  private long capacity;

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

  /// Admits the next operations of a throttled limiter, within a new capacity.
  public void tick(long newCapacity) {
    synchronized (lock) {
      capacity = newCapacity;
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
      if (queue.isEmpty() || !hasRoom()) {
        return null;
      }
      if (nanoClock.getAsLong() - byExpiry.getFirst().item().expiryNanos() >= 0) {
        FairQueue<Waiter>.Entry late = byExpiry.removeFirst();
        queue.reverse(late);
        queue.remove(late);
        return new Decision(late.item(), false);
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
