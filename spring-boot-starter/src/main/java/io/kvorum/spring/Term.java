package io.kvorum.spring;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.kvorum.client.Permit;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.springframework.core.log.LogAccessor;

/// One period of leadership, and the [LeaderOnly] methods that are running in it. Thread-safe.
final class Term {
  private static final LogAccessor log = new LogAccessor(Term.class);
  private static final Duration INTERRUPT_GRACE = Duration.ofSeconds(2);

  private final Permit permit;

  /// The name of the method that each thread is running. Guarded by `this`, like the next field.
  private final Map<Thread, String> running = new HashMap<>();

  private boolean hasEnded;

  /// Vetoes the commit of a transaction that has outlasted its term.
  static final class EndedException extends IllegalStateException {
    EndedException() {
      super("the transaction is rolled back, because this instance no longer leads");
    }
  }

  Term(Permit permit) {
    this.permit = permit;
  }

  Permit permit() {
    return permit;
  }

  synchronized boolean isCurrent() {
    return !hasEnded && permit.isHeld();
  }

  void checkCurrent() {
    if (!isCurrent()) {
      throw new EndedException();
    }
  }

  /// Admits the calling thread, which must then [#leave], unless the term is over.
  synchronized boolean enter(String method) {
    if (!isCurrent()) {
      return false;
    }
    running.put(Thread.currentThread(), method);
    return true;
  }

  synchronized void leave() {
    running.remove(Thread.currentThread());
    if (hasEnded) {
      Thread.interrupted(); // the interrupt was meant for the method, not for its caller
    }
    notifyAll();
  }

  /// Admits no further methods, and interrupts the running ones.
  synchronized void end() {
    hasEnded = true;
    running.keySet().forEach(Thread::interrupt);
  }

  /// Waits until the interrupted methods have returned, and reports those that are slow to.
  synchronized void awaitInterrupted() {
    if (!awaitIdle(INTERRUPT_GRACE)) {
      running.forEach((thread, method) ->
          log.warn(
              method
                  + " is still running on the thread "
                  + thread.getName()
                  + ", although its term has ended and it was interrupted; it may overlap with"
                  + " the next leader"));
      awaitIdle(Duration.ofNanos(Long.MAX_VALUE));
    }
  }

  /// Waits uninterruptibly until no method is running, and returns false if `timeout` passes first.
  synchronized boolean awaitIdle(Duration timeout) {
    long startNanos = System.nanoTime();
    long remainingNanos = timeout.toNanos();
    boolean isInterrupted = false;
    while (!running.isEmpty() && remainingNanos > 0) {
      try {
        NANOSECONDS.timedWait(this, remainingNanos);
      } catch (InterruptedException e) {
        isInterrupted = true;
      }
      remainingNanos = timeout.toNanos() - (System.nanoTime() - startNanos);
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
    return running.isEmpty();
  }
}
