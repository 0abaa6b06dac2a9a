package io.kvorum.server.pipeline.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Context;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Limits the total cost of in-flight operations and admits queued ones fairly.
///
/// It sits in front of a FIFO pipeline such as the Raft log. This keeps the pipeline short: a
/// client's backlog queues here instead, where it does not block other clients. A queued operation
/// keeps its call's memory charged, so the [ClientBudget] bounds the queue.
///
/// Thread-safe. Operations are started without the lock held.
public final class FairLimiter {

  private final long maxWaitNanos;
  private final LongSupplier nanoClock;
  private final LongSupplier costPerTick;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final FairQueue<Waiter> queue = new FairQueue<>();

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

  private record Waiter(CallAccount call, long cost, Operation operation, long expiryNanos) {}

  /// @param capacity operations are admitted while the in-flight cost is below this, so even the
  ///   most expensive one eventually runs
  /// @param maxWait an operation that has waited this long by the time it is dequeued is rejected,
  ///   as is one that has used up half of the time until its call's deadline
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
    synchronized (lock) {
      if (!queue.isEmpty() || !hasRoom()) {
        call.retain();
        queue.add(
            call.client(),
            new Waiter(call, cost, operation, nanoClock.getAsLong() + maxWaitNanos()));
        return;
      }
      admit(cost);
    }
    operation.start();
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

  /// An operation that started just before its call's deadline would use capacity, and still fail.
  /// Under a lasting overload, all of them would.
  private long maxWaitNanos() {
    Deadline deadline = Context.current().getDeadline();
    return deadline == null
        ? maxWaitNanos
        : Math.min(maxWaitNanos, deadline.timeRemaining(TimeUnit.NANOSECONDS) / 2);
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
      FairQueue<Waiter>.Entry next = queue.take();
      Waiter waiter = next.item();
      long nowNanos = nanoClock.getAsLong();
      CallAccount call = waiter.call();
      boolean isAdmitted =
          !call.isFinished() && !call.tryShed(nowNanos) && nowNanos - waiter.expiryNanos() < 0;
      long cost = isAdmitted ? waiter.cost() : 0;
      admit(cost);
      queue.complete(next, cost);
      return new Decision(waiter, isAdmitted);
    }
  }
}
