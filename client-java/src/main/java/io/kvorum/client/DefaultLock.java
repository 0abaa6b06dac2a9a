package io.kvorum.client;

import com.google.protobuf.ByteString;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.coordination.Contender;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;

/// The implementation of [DistributedLock]. Each thread takes its own position in the queue.
final class DefaultLock implements DistributedLock {
  record Owner(ByteString name, Thread thread) {}

  record Hold(Permit permit, long count) {}

  private final Coordinator coordinator;
  private final Contender contender;
  private final Map<Owner, Hold> holds;

  DefaultLock(Coordinator coordinator, Contender contender) {
    this.coordinator = coordinator;
    this.contender = contender;
    this.holds = coordinator.session().lockHolds();
  }

  @Override
  public void lock() {
    var unused = acquireUninterruptibly(Deadline.never());
  }

  @Override
  public void lockInterruptibly() throws InterruptedException {
    var unused = acquire(Deadline.never());
  }

  @Override
  public boolean tryLock() {
    return acquireUninterruptibly(Deadline.after(Duration.ZERO));
  }

  @Override
  public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
    return acquire(Deadline.after(Duration.ofNanos(unit.toNanos(time))));
  }

  /// An interrupt costs the caller its position in the queue.
  private boolean acquireUninterruptibly(Deadline deadline) {
    boolean wasInterrupted = false;
    try {
      while (true) {
        try {
          return acquire(deadline);
        } catch (InterruptedException e) {
          wasInterrupted = true;
        }
      }
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private boolean acquire(Deadline deadline) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    Hold hold = holds.get(owner());
    if (hold != null) {
      if (!hold.permit().isHeld()) {
        throw Failures.permitLost();
      }
      holds.put(owner(), new Hold(hold.permit(), hold.count() + 1));
      return true;
    }
    try {
      Optional<Permit> permit = coordinator.acquire(contender, deadline).map(coordinator::permit);
      permit.ifPresent(acquired -> holds.put(owner(), new Hold(acquired, 1)));
      return permit.isPresent();
    } catch (ClientException e) {
      if (e.reason() == Reason.INTERRUPTED && Thread.interrupted()) {
        throw (InterruptedException) new InterruptedException().initCause(e);
      }
      throw e;
    }
  }

  @Override
  public void unlock() {
    Hold hold = requireHold();
    if (hold.count() > 1) {
      holds.put(owner(), new Hold(hold.permit(), hold.count() - 1));
      return;
    }
    holds.remove(owner());
    boolean wasHeld = hold.permit().isHeld();
    hold.permit().close();
    if (!wasHeld) {
      throw Failures.permitLost();
    }
  }

  @Override
  public Permit permit() {
    return requireHold().permit();
  }

  @Override
  public boolean isHeldByCurrentThread() {
    Hold hold = holds.get(owner());
    return hold != null && hold.permit().isHeld();
  }

  @Override
  public Condition newCondition() {
    throw new UnsupportedOperationException("a distributed lock has no conditions");
  }

  private Owner owner() {
    return new Owner(contender.name(), Thread.currentThread());
  }

  private Hold requireHold() {
    Hold hold = holds.get(owner());
    if (hold == null) {
      throw new IllegalMonitorStateException(
          "this thread has not locked " + contender.name().toStringUtf8());
    }
    return hold;
  }
}
