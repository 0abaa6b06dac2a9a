package io.kvorum.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.common.Threads;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.repair.StoreRepair;
import io.kvorum.server.replacement.AutoReplace;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs a [Member], and starts a new one in its place after a failure for which there is a
/// [Recovery]. To the rest of the cluster, this is a crash and a restart (decision 60). Any other
/// failure is fatal.
///
/// The first start, with any recovery that it needs, runs on the caller's thread. Later ones run on
/// a `supervisor` thread, which exists only until the new member serves clients. Thread-safe.
final class Supervisor {
  private static final Logger log = LoggerFactory.getLogger(Supervisor.class);

  private final MemberConfig config;
  private final PortReservations ports;
  private final ServerHooks hooks;
  private final Consumer<Throwable> failureListener;
  private final Runnable removalListener;
  private final AutomaticActions actions = new AutomaticActions(Member.CLOCK);
  private final List<Recovery> recoveries;
  private final ThreadFactory threads = Threads.factory("supervisor");
  private final AtomicBoolean hasFailed = new AtomicBoolean();
  private final Object lock = new Object();

  @GuardedBy("lock")
  private boolean isStopping;

  /// The latest `supervisor` thread.
  @GuardedBy("lock")
  private @Nullable Thread thread;

  /// False while that thread closes a member, which an interrupt would cut short.
  @GuardedBy("lock")
  private boolean isInterruptible;

  /// The last member that started, which has been closed if a recovery is in progress.
  private volatile Member member;

  private record Failure(Throwable cause, Optional<Recovery> recovery) {}

  /// A started member, and its failure if it ever fails.
  private record Run(Member member, CompletableFuture<Failure> failure) {}

  /// Starts a member, and blocks until it is serving clients; see [Member#start].
  ///
  /// @param ports held until [#stop], so that a new member can bind the same ports
  /// @param failureListener called at most once, with a failure from which there is no recovery
  /// @param removalListener called at most once, when the member has been removed from its cluster
  Supervisor(
      MemberConfig config,
      PortReservations ports,
      ServerHooks hooks,
      Consumer<Throwable> failureListener,
      Runnable removalListener)
      throws StartupException {
    this.config = config;
    this.ports = ports;
    this.hooks = hooks;
    this.failureListener = failureListener;
    this.removalListener = removalListener;
    StoreRepair repair =
        new StoreRepair(config, hooks, actions, Member.CLOCK, InstantSource.system());
    this.recoveries =
        Stream.<Recovery>concat(
                Stream.of(new RepairRecovery(repair, Member.logOptions(config), removalListener)),
                AutoReplace.of(config, actions, Member.CLOCK)
                    .map(ReplacementRecovery::new)
                    .stream())
            .toList();
    Run first = startMember();
    this.member = first.member();
    watch(first);
  }

  /// Starts members until one serves clients, with a recovery after each one that fails.
  private Run startMember() throws StartupException {
    while (true) {
      CompletableFuture<Failure> reported = new CompletableFuture<>();
      Lifecycle lifecycle = new Lifecycle(cause -> onFailure(cause, reported), removalListener);
      try {
        return new Run(Member.start(config, hooks, actions, lifecycle), reported);
      } catch (StartupException | RuntimeException e) {
        Failure failure = reported.isDone() ? reported.join() : classify(e);
        if (failure.recovery().isEmpty() || Thread.currentThread().isInterrupted()) {
          throw e;
        }
        failure.recovery().get().prepare(failure.cause());
        recover(failure.recovery().get(), failure.cause());
      }
    }
  }

  /// Runs a recovery. If it fails in a way that calls for another one, that runs next: a repair can
  /// find that the log is damaged too, or that the peers reject the directory.
  private void recover(Recovery recovery, Throwable cause) throws StartupException {
    try {
      recovery.run(cause);
    } catch (StartupException e) {
      Optional<Recovery> next = classify(e).recovery().filter(other -> !other.equals(recovery));
      if (next.isEmpty() || Thread.currentThread().isInterrupted()) {
        throw e;
      }
      next.get().prepare(e);
      next.get().run(e);
    }
  }

  private void onFailure(Throwable cause, CompletableFuture<Failure> reported) {
    Failure failure = classify(cause);
    if (failure.recovery().isEmpty()) {
      reportFatal(cause);
    }
    reported.complete(failure);
  }

  private Failure classify(Throwable cause) {
    return new Failure(
        cause, recoveries.stream().filter(recovery -> recovery.appliesTo(cause)).findFirst());
  }

  private void reportFatal(Throwable cause) {
    if (hasFailed.compareAndSet(false, true)) {
      failureListener.accept(cause);
    }
  }

  private void watch(Run run) {
    var unused =
        run.failure()
            .thenAccept(
                failure ->
                    failure.recovery().ifPresent(recovery -> restartLater(recovery, failure)));
  }

  private void restartLater(Recovery recovery, Failure failure) {
    synchronized (lock) {
      if (!isStopping) {
        isInterruptible = false;
        thread = threads.newThread(() -> restart(recovery, failure.cause()));
        thread.start();
      }
    }
  }

  private void restart(Recovery recovery, Throwable cause) {
    try {
      try {
        recovery.prepare(cause);
      } finally {
        closeFailedMember();
      }
      synchronized (lock) {
        if (isStopping) {
          return;
        }
        isInterruptible = true;
      }
      recover(recovery, cause);
      Run next = startMember();
      member = next.member();
      watch(next);
    } catch (StartupException | RuntimeException | Error e) {
      if (!isStopping()) {
        reportFatal(e);
      }
    }
  }

  /// A damaged store can fail to close cleanly, but it still releases its resources.
  private void closeFailedMember() {
    try {
      member.crash();
    } catch (IllegalStateException e) {
      log.atWarn().setCause(e).log("failed member did not close cleanly");
    }
  }

  private boolean isStopping() {
    synchronized (lock) {
      return isStopping;
    }
  }

  /// Returns the running member or, during a recovery, the closed one that preceded it.
  Member member() {
    return member;
  }

  /// Aborts any recovery, which resumes at the next start, and then stops the member with `action`.
  /// Only the first call has an effect.
  void stop(Consumer<Member> action) {
    Thread last;
    synchronized (lock) {
      if (isStopping) {
        return;
      }
      isStopping = true;
      last = thread;
      if (last != null && isInterruptible) {
        last.interrupt();
      }
    }
    if (last != null) {
      Threads.joinUninterruptibly(last);
    }
    try (ports) {
      action.accept(member);
    }
  }
}
