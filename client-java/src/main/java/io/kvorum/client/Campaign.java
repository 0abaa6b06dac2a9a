package io.kvorum.client;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.coordination.Contender;
import io.kvorum.client.core.coordination.LockHandle;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The implementation of [Leadership]. The thread `kvorum-campaign` waits in the queue and
/// supervises one [Term] after another. It never runs application code.
final class Campaign implements Leadership, ClientRuntime.Resource {
  private static final System.Logger log = System.getLogger(Leadership.class.getName());

  private static final Set<Reason> STOPPING =
      EnumSet.of(Reason.INTERRUPTED, Reason.CLOSED, Reason.PERMIT_LOST);

  /// A chain of causes can be circular.
  private static final int MAX_CAUSES = 16;

  /// What runs during a term.
  @FunctionalInterface
  interface Work {
    /// Runs on a thread of its own.
    ///
    /// @param revoked completes when the term has ended, after the thread has been interrupted
    void run(Permit leadership, CompletableFuture<?> revoked) throws Exception;
  }

  private enum TaskResult {
    /// It returned during its term.
    FINISHED,
    FAILED,
    /// It exited because its term had ended.
    STOPPED
  }

  private final Coordinator coordinator;
  private final ClientRuntime runtime;
  private final Contender candidate;
  private final String name;
  private final Work work;
  private final Thread thread = daemon(this::run, "kvorum-campaign");
  private final Termination termination;
  private final CompletableFuture<Boolean> exited = new CompletableFuture<>();
  private volatile boolean stopping;

  /// Why the candidate is not in the queue, unless it is.
  private volatile @Nullable ClientException lastFailure;

  /// The term whose task might be running.
  private volatile @Nullable Term term;

  Campaign(Coordinator coordinator, Contender candidate, Work work) {
    this.coordinator = coordinator;
    this.runtime = coordinator.runtime();
    this.candidate = candidate;
    this.name = candidate.name().toStringUtf8();
    this.work = work;
    this.termination = new Termination(runtime.callbacks());
  }

  static Work notifying(LeadershipListener listener) {
    return (leadership, revoked) -> {
      try {
        listener.onElected(leadership);
        var unused = revoked.join();
      } finally {
        var unused = Thread.interrupted(); // it was meant for onElected
        listener.onRevoked();
      }
    };
  }

  private static Thread daemon(Runnable task, String name) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }

  Leadership start() {
    runtime.register(this);
    thread.start();
    return this;
  }

  private void run() {
    ClientException failure = null;
    try {
      campaign();
    } catch (RuntimeException | Error e) {
      if (!stopping && !runtime.isClosed()) {
        failure = Failures.translate(e);
        log.log(Level.WARNING, "the campaign for " + name + " has ended", failure);
      }
    }
    runtime.unregister(this);
    termination.end(failure);
    exited.complete(true);
  }

  private void campaign() {
    int failures = 0;
    while (!stopping) {
      try {
        LockHandle elected =
            coordinator
                .acquire(candidate, Deadline.never(), () -> lastFailure = null)
                .orElseThrow();
        TaskResult result = new Term(elected).serve();
        if (result == TaskResult.FINISHED) {
          return;
        }
        failures = result == TaskResult.FAILED ? failures + 1 : 0;
      } catch (ClientException e) {
        if (!Failures.canHeal(e)) {
          throw e;
        }
        Level level = lastFailure == null ? Level.WARNING : Level.DEBUG;
        lastFailure = e;
        failures++;
        log.log(level, "failed to campaign for " + name + "; retrying", e);
      }
      if (failures > 0) {
        CompletableFuture<Void> backoff = new CompletableFuture<>();
        runtime.rpc().retryLater(failures, () -> backoff.complete(null));
        runtime.await(backoff, Outcome.NOT_APPLIED);
      }
    }
  }

  @Override
  public Optional<ClientException> failure() {
    return termination.hasEnded() ? Optional.empty() : Optional.ofNullable(lastFailure);
  }

  @Override
  public Optional<Permit> permit() {
    return Optional.ofNullable(term)
        .filter(current -> !current.ended.isDone())
        .map(current -> current.permit)
        .filter(Permit::isHeld);
  }

  @Override
  public CompletionStage<Void> done() {
    return termination.done();
  }

  /// Returns the term that this call has ended, if any.
  private @Nullable Term stop() {
    stopping = true;
    thread.interrupt();
    Term current = term;
    if (current != null) {
      current.ended.complete(true);
    }
    return current;
  }

  @Override
  public void close() {
    Term current = stop();
    if (current == null || !current.isTaskThread()) {
      ClientRuntime.awaitRelease(exited, coordinator.timeout());
    }
  }

  /// The session waits for the task, and then releases the leadership.
  @Override
  public CompletableFuture<?> onClientClose(ClientException reason) {
    stop();
    return CompletableFuture.completedFuture(true);
  }

  /// One term, with the thread that runs its task. Its waits ignore interrupts, so that a task
  /// never overlaps with the next one.
  private final class Term {
    private final LockHandle handle;
    private final Permit permit;
    private final Thread taskThread = daemon(this::runTask, "kvorum-leader");
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private final CompletableFuture<Boolean> revoked = new CompletableFuture<>();
    private final CompletableFuture<TaskResult> taskExited = new CompletableFuture<>();
    private final CompletableFuture<Boolean> resigned = new CompletableFuture<>();

    Term(LockHandle handle) {
      this.handle = handle;
      this.permit = new DefaultPermit(runtime, handle, coordinator.timeout(), this::end);
    }

    boolean isTaskThread() {
      return taskThread.equals(Thread.currentThread());
    }

    /// Ends the term, and returns what the calling thread can wait for.
    private CompletableFuture<?> end() {
      ended.complete(true);
      return isTaskThread() ? ended : resigned;
    }

    TaskResult serve() {
      term = this;
      try {
        if (stopping) { // it might have missed this term
          return TaskResult.STOPPED;
        }
        coordinator.session().delayCloseFor(taskThread, taskExited);
        taskThread.start();
        var unused = CompletableFuture.anyOf(ended, taskExited, handle.lost()).join();
        ended.complete(true);
        taskThread.interrupt();
        revoked.complete(true);
        return awaitTask();
      } finally {
        term = null;
        resign();
      }
    }

    private void runTask() {
      try {
        work.run(permit, revoked);
        taskExited.complete(isOver() ? TaskResult.STOPPED : TaskResult.FINISHED);
      } catch (Throwable e) {
        boolean isStopped = isOver() && isCausedByStopping(e);
        log.log(
            isStopped ? Level.DEBUG : Level.WARNING,
            "the leader's task for " + name + " failed",
            e);
        taskExited.complete(isStopped ? TaskResult.STOPPED : TaskResult.FAILED);
      }
    }

    private boolean isOver() {
      return ended.isDone() || !handle.isHeld() || runtime.isClosed();
    }

    private TaskResult awaitTask() {
      if (!completesWithin(taskExited, SharedSession.TASK_EXIT_TIMEOUT.toNanos())) {
        Throwable location = new Throwable("the task is here");
        location.setStackTrace(taskThread.getStackTrace());
        log.log(
            Level.WARNING,
            "the leader's task for "
                + name
                + " has ignored its interrupt, and can overlap with another leader's; no further"
                + " term starts here until it exits",
            location);
      }
      return taskExited.join();
    }

    /// If the client is closing, the session is about to end, which also completes `Permit.lost`.
    private void resign() {
      if (!runtime.isClosed()) {
        var unused = completesWithin(handle.release(), coordinator.timeout().toNanos());
      }
      resigned.complete(true);
    }
  }

  private boolean completesWithin(CompletableFuture<?> future, long nanos) {
    CompletableFuture<Boolean> completed = future.thenApply(result -> true);
    Future<?> timer =
        runtime.rpc().schedule(() -> completed.complete(false), Duration.ofNanos(nanos));
    return completed.whenComplete((result, failure) -> timer.cancel(false)).join();
  }

  /// Whether a task threw `failure` because it was interrupted or its permit or client is gone.
  private static boolean isCausedByStopping(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .anyMatch(cause ->
            cause instanceof InterruptedException
                || (cause instanceof ClientException e && STOPPING.contains(e.reason())));
  }
}
