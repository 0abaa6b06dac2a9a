package io.kvorum.spring;

import static java.util.Objects.requireNonNull;

import io.kvorum.client.ClientException;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.Leadership;
import io.kvorum.client.LeadershipListener;
import io.kvorum.client.Permit;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.log.LogAccessor;
import org.springframework.util.ClassUtils;

/// This instance's candidacy in the election that `kvorum.election` names. The leader runs the
/// [LeaderOnly] methods. It campaigns while the application context is running. Thread-safe.
public final class LeaderElection implements SmartLifecycle {
  /// Not a `System.Logger`, whose default backend discards messages once the JVM starts to exit.
  private static final LogAccessor log = new LogAccessor(LeaderElection.class);

  private static final boolean HAS_TRANSACTIONS =
      ClassUtils.isPresent(
          "org.springframework.transaction.TransactionManager",
          LeaderElection.class.getClassLoader());

  /// Stops after the web server, but before the task scheduler waits for its running tasks.
  private static final int PHASE = DEFAULT_PHASE - 4096;

  @SuppressWarnings("ThreadLocalUsage") // One JVM can hold several application contexts.
  private final ThreadLocal<Term> termOfThread = new ThreadLocal<>();

  private final KvorumClient client;
  private final String name;
  private final String instance;
  private final Duration shutdownTimeout;
  private final List<Observer> observers;
  private volatile @Nullable Leadership leadership;
  private volatile @Nullable Term term;
  private volatile @Nullable Throwable failure;

  /// Learns of each term, on the term's thread.
  interface Observer {
    void onElected(String election, Term term);

    void onRevoked(String election, Term term);
  }

  LeaderElection(KvorumClient client, KvorumProperties properties, List<Observer> observers) {
    this.client = client;
    this.name = requireNonNull(properties.election());
    this.instance = properties.effectiveInstanceName();
    this.shutdownTimeout = properties.shutdownTimeout();
    this.observers = observers;
  }

  /// Whether this instance leads, as far as it can tell; see [Permit#isHeld].
  public boolean isLeader() {
    Term current = term;
    return current != null && current.isCurrent();
  }

  /// Returns the permit of the term in which the calling thread's [LeaderOnly] method started, even
  /// if that term has ended. Use it for fencing. Closing it ends the term.
  ///
  /// @throws IllegalStateException if the thread is not in such a method
  public Permit permit() {
    Term entered = termOfThread.get();
    if (entered == null) {
      throw new IllegalStateException("permit() must be called from a @LeaderOnly method");
    }
    return entered.permit();
  }

  /// Returns what has ended the campaign, or keeps it from joining the election.
  Optional<Throwable> failure() {
    return Optional.ofNullable(failure)
        .or(() -> Optional.ofNullable(leadership).flatMap(Leadership::failure));
  }

  /// Keeps [LeaderOnly] methods from committing after their term.
  void guardTransactions(ListableBeanFactory beans) {
    if (HAS_TRANSACTIONS) {
      Runnable check = () -> Optional.ofNullable(termOfThread.get()).ifPresent(Term::checkCurrent);
      new TransactionGuard(check).addToManagers(beans);
    }
  }

  void runIfLeader(MethodInvocation invocation) throws Throwable {
    if (termOfThread.get() != null) { // called by another @LeaderOnly method
      invocation.proceed();
      return;
    }
    String method = ClassUtils.getQualifiedMethodName(invocation.getMethod());
    Term current = term;
    if (current == null || !isRunning() || !current.enter(method)) {
      return;
    }
    termOfThread.set(current);
    try {
      if (HAS_TRANSACTIONS) { // the caller's, which commits after the thread has left the term
        new TransactionGuard(current::checkCurrent).addToCurrentTransaction();
      }
      invocation.proceed();
    } catch (InterruptedException | Term.EndedException | ClientException e) {
      if (current.isCurrent() || !isCausedByEndOfTerm(e)) {
        throw e;
      }
      log.warn(method + " was cut short by the end of its term: " + e);
    } finally {
      termOfThread.remove();
      current.leave();
    }
  }

  private static boolean isCausedByEndOfTerm(Exception e) {
    return !(e instanceof ClientException failure)
        || failure.reason() == Reason.INTERRUPTED
        || failure.reason() == Reason.PERMIT_LOST;
  }

  @Override
  public synchronized void start() {
    if (leadership == null) {
      failure = null;
      Leadership started = client.campaign(name, instance, new Terms());
      var unused = started.done().whenComplete((result, error) -> failure = error);
      leadership = started;
    }
  }

  /// Waits up to `kvorum.shutdown-timeout` for the running [LeaderOnly] methods, interrupts those
  /// that remain, and resigns once they have returned.
  @Override
  public synchronized void stop() {
    Leadership stopping = leadership;
    if (stopping == null) {
      return;
    }
    leadership = null;
    Term current = term;
    if (current != null) {
      current.awaitIdle(shutdownTimeout);
    }
    stopping.close();
  }

  @Override
  public boolean isRunning() {
    return leadership != null;
  }

  @Override
  public int getPhase() {
    return PHASE;
  }

  /// The client ends one term before it starts the next.
  private final class Terms implements LeadershipListener {
    private @Nullable Term own;

    @Override
    public void onElected(Permit permit) {
      Term started = new Term(permit);
      own = started;
      term = started;
      log.info(instance + " leads " + name + " with the token " + permit.fencingToken());
      observers.forEach(observer -> observer.onElected(name, started));
    }

    @Override
    public void onRevoked() {
      Term ended = own;
      if (ended == null) {
        return;
      }
      ended.end();
      log.info(instance + " no longer leads " + name);
      try {
        observers.forEach(observer -> observer.onRevoked(name, ended));
      } finally {
        ended.awaitInterrupted();
      }
    }
  }
}
