package io.kvorum.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Limits the total cost of the operations in flight, and admits waiting ones fairly.
///
/// It sits in front of a FIFO pipeline such as the Raft log. The pipeline then stays short, and a
/// client's backlog waits here, where other clients can overtake it. A waiting operation keeps its
/// call's memory charged, so the [ClientBudget] bounds the queue.
///
/// Thread-safe. Operations are started without the lock held.
public final class FairLimiter {
  private final long capacity;
  private final long maxWaitNanos;
  private final LongSupplier nanoClock;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final FairQueue<Waiter> queue = new FairQueue<>();

  @GuardedBy("lock")
  private long inFlight;

  /// An operation that needs capacity. Exactly one of its methods is called, on any thread.
  public interface Operation {
    /// Starts the operation. It must call [FairLimiter#release] when it ends, but not from within
    /// this method.
    void start();

    /// The operation has waited too long, or its call has ended.
    void reject();
  }

  private record Waiter(CallAccount call, long cost, Operation operation, long sinceNanos) {}

  /// @param capacity operations are admitted while those in flight cost less than this, so even the
  ///   most expensive one gets its turn
  /// @param maxWait an operation that has waited this long when its turn comes is rejected
  public FairLimiter(long capacity, Duration maxWait, LongSupplier nanoClock) {
    this.capacity = capacity;
    this.maxWaitNanos = maxWait.toNanos();
    this.nanoClock = nanoClock;
  }

  /// Starts an operation on behalf of `call`, at once if there is capacity.
  public void submit(CallAccount call, long cost, Operation operation) {
    synchronized (lock) {
      if (inFlight >= capacity || !queue.isEmpty()) {
        call.retain();
        queue.add(call.client(), new Waiter(call, cost, operation, nanoClock.getAsLong()));
        return;
      }
      inFlight += cost;
    }
    operation.start();
  }

  /// Returns the capacity of an operation that has ended, and starts those that now fit.
  public void release(long cost) {
    for (Turn turn = nextTurn(cost); turn != null; turn = nextTurn(0)) {
      if (turn.isAdmitted()) {
        turn.waiter().operation().start();
      } else {
        turn.waiter().operation().reject();
      }
      turn.waiter().call().release();
    }
  }

  private record Turn(Waiter waiter, boolean isAdmitted) {}

  private @Nullable Turn nextTurn(long releasedCost) {
    synchronized (lock) {
      inFlight -= releasedCost;
      if (inFlight >= capacity || queue.isEmpty()) {
        return null;
      }
      FairQueue<Waiter>.Entry next = queue.take();
      Waiter waiter = next.item();
      boolean isAdmitted =
          !waiter.call().hasEnded() && nanoClock.getAsLong() - waiter.sinceNanos() < maxWaitNanos;
      long cost = isAdmitted ? waiter.cost() : 0;
      inFlight += cost;
      queue.complete(next, cost);
      return new Turn(waiter, isAdmitted);
    }
  }
}
