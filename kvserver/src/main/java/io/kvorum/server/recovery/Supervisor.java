package io.kvorum.server.recovery;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.common.DirectoryPin;
import io.kvorum.common.Threads;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.RollbackMarker;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.lifecycle.FailureKind;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.lifecycle.LifecycleEvent;
import io.kvorum.server.lifecycle.LifecycleEvent.MemberFailed;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.member.MemberResources;
import io.kvorum.server.member.StartupException;
import io.kvorum.server.member.bootstrap.StartupProgressLogger;
import io.kvorum.server.recovery.repair.StoreRepair;
import io.kvorum.server.recovery.replacement.AutoReplace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Starts a server's member, and starts a new one after every failure that can be recovered from.
/// To the rest of the cluster, that looks like a crash and a restart (decision 19).
///
/// The supervisor does not choose the recovery. It reports the failure to the [Lifecycle], and acts
/// on the [ServerState] that results:
///
/// * `Repairing`: [StoreRepair] replaces the damaged store.
/// * `Replacing`: [AutoReplace] has the cluster replace the member.
/// * `Failed`: there is no recovery, and the failure is reported to the owner of the server.
///
/// For example, if a read finds a corrupt file, the thread that hit it moves the server to
/// `Repairing`. A `supervisor` thread then marks the store as damaged, closes the member, waits for
/// the repair, and starts a new member on the same listeners.
///
/// The first start, with any recovery that it needs, runs on the caller's thread. Later ones run on
/// a `supervisor` thread, which exists only until the new member serves clients. Thread-safe.
public final class Supervisor<M extends Supervisor.Supervised> {
  private static final Logger log = LoggerFactory.getLogger(Supervisor.class);

  private static final long VOLUME_POLL_MILLIS = 100;

  private final MemberConfig config;
  private final Lifecycle lifecycle;
  private final Launcher<M> launcher;
  private final Optional<AutoReplace> autoReplace;
  private final Consumer<Throwable> failureListener;
  private final Runnable removalListener;
  private final StoreRepair repair;
  private final ThreadFactory threads = Threads.factory("supervisor");
  private final AtomicBoolean hasReportedFatal = new AtomicBoolean();
  private final Object lock = new Object();

  /// The latest `supervisor` thread.
  @GuardedBy("lock")
  private @Nullable Thread thread;

  /// Whether [#stop] may interrupt [#thread]. False while that thread is closing the failed member,
  /// because an interrupt would cut the closing short.
  @GuardedBy("lock")
  private boolean isInterruptible;

  /// The last member that started, which has been closed if a recovery is in progress.
  private volatile @Nullable M member;

  /// Identifies the data and log directories of the latest start. A recovery first checks that they
  /// are still in place, so that it cannot act on a volume that did not fail.
  private volatile DirectoryPin directories = new DirectoryPin();

  /// A running member.
  public interface Supervised {
    /// Stops the member as if its process had been killed, except that the listeners stay open.
    void crash();
  }

  /// Starts members.
  @FunctionalInterface
  public interface Launcher<M> {
    /// Blocks until a new member serves clients.
    ///
    /// @param onOpened receives the member's directories as soon as it has opened them
    M start(MemberResources resources, Consumer<DirectoryPin> onOpened) throws StartupException;
  }

  /// @param failureListener called at most once, with a failure from which there is no recovery
  /// @param removalListener called at most once, when the member has been removed from its cluster
  public Supervisor(
      MemberConfig config,
      Lifecycle lifecycle,
      Launcher<M> launcher,
      StoreRepair repair,
      Optional<AutoReplace> autoReplace,
      Consumer<Throwable> failureListener,
      Runnable removalListener) {
    this.config = config;
    this.lifecycle = lifecycle;
    this.launcher = launcher;
    this.repair = repair;
    this.autoReplace = autoReplace;
    this.failureListener = failureListener;
    this.removalListener = removalListener;
  }

  /// Starts the first member, and blocks until it is serving clients.
  public void start() throws StartupException {
    runUntilServing(Optional.empty());
  }

  /// Alternates between recoveries and starts, until a member serves or the server fails or stops.
  ///
  /// @param failure what the last member failed with, if there was one
  private void runUntilServing(Optional<Throwable> failure) throws StartupException {
    while (true) {
      MemberResources resources = new MemberResources(this::onFailure, this::onRemoval);
      try {
        if (failure.isPresent()) {
          recover(failure.get());
        }
        MemberConfig.Identity identity = config.identity();
        directories = DataDirectory.pin(identity.dataDirectory(), identity.logDirectory());
        member = launcher.start(resources, opened -> directories = opened);
        var unused = resources.failure().thenAccept(this::restartInBackground);
        return;
      } catch (StartupException | RuntimeException e) {
        if (!resources.hasFailed() && awaitNewVolumes(diagnose(e))) {
          failure = Optional.empty();
          continue;
        }
        // What a failed member throws is only a side effect of its failure.
        failure = Optional.of(resources.hasFailed() ? resources.failure().join() : e);
        ServerState state = resources.hasFailed() ? lifecycle.state() : lifecycle.on(toEvent(e));
        if (!isRecovering(state) || Thread.currentThread().isInterrupted()) {
          throw e;
        }
        markIfDamaged(failure.get());
      }
    }
  }

  /// Returns the real cause of a failure: a swapped volume if there is one, and otherwise `failure`
  /// itself. A swap makes files look lost or damaged, and recovering from that symptom would modify
  /// the newly mounted volume.
  private Throwable diagnose(Throwable failure) {
    return directories.findChange().<Throwable>map(change -> change).orElse(failure);
  }

  /// If a start or a recovery failed because a volume was swapped, blocks until the directories
  /// exist again, and returns true so that the caller starts over. Returns false at once for any
  /// other failure, or if the server is not going to start again.
  private boolean awaitNewVolumes(Throwable failure) throws StartupException {
    if (FailureKind.of(failure) != FailureKind.CHANGED_DIRECTORY
        || Thread.currentThread().isInterrupted()
        || !(lifecycle.on(new LifecycleEvent.DirectoryChanged()) instanceof ServerState.Checking)) {
      return false;
    }
    log.atWarn().addKeyValue("error", failure).log("a volume has changed; starting over");
    MemberConfig.Identity identity = config.identity();
    awaitDirectory(identity.dataDirectory());
    if (!identity.logDirectory().startsWith(identity.dataDirectory())) {
      awaitDirectory(identity.logDirectory());
    }
    return true;
  }

  /// Blocks until `directory` exists. An operator swaps a directory with two renames, such as `mv
  /// data old; mv new data`. If the member created `data` in between, the second command would move
  /// `new` into it.
  private void awaitDirectory(Path directory) throws StartupException {
    String step = directory + " to be put back or created";
    StartupProgressLogger wait = StartupProgressLogger.begin(step);
    try (wait) {
      while (Files.notExists(directory)) {
        lifecycle.on(new LifecycleEvent.StepStarted("its volumes: it is waiting for " + step));
        Thread.sleep(VOLUME_POLL_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("interrupted while waiting for " + step, e);
    }
  }

  private static boolean isRecovering(ServerState state) {
    return state instanceof ServerState.Repairing || state instanceof ServerState.Replacing;
  }

  /// Makes the data directory usable. This can wait indefinitely, but responds to an interrupt.
  private void recover(Throwable failure) throws StartupException {
    try {
      directories.check();
      ServerState state = lifecycle.state();
      if (state instanceof ServerState.Replacing) {
        autoReplace.orElseThrow().recover(failure);
      } else if (!(state instanceof ServerState.Repairing)) {
        throw new StartupException("stopped before the recovery", failure);
      } else if (repair.run(autoReplace) == StoreRepair.Outcome.REMOVED) {
        onRemoval();
        new CountDownLatch(1).await(); // like any removed member, until it is closed
      }
      lifecycle.on(new LifecycleEvent.Recovered());
    } catch (DataDirectoryException e) {
      throw new StartupException(e);
    } catch (IOException | ExecutionException e) {
      throw new StartupException("cannot recover the data directory", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("interrupted while repairing the store", e);
    }
  }

  /// Records damage for the next start, in case the process exits before the repair.
  private void markIfDamaged(Throwable failure) throws StartupException {
    try {
      if (FailureKind.of(diagnose(failure)).isDamage()) {
        repair.markDamaged(failure);
      }
    } catch (IOException e) {
      throw new StartupException("cannot mark the store as damaged", e);
    }
  }

  /// Records on disk that the log has lost acknowledged entries. Unlike a damaged file, this would
  /// not be detected again at the next start, because only the current leader knows what the member
  /// has acknowledged.
  private void markIfRolledBack(Throwable failure) {
    try {
      if (FailureKind.of(failure) == FailureKind.ROLLED_BACK_LOG) {
        new RollbackMarker(config.identity().dataDirectory()).create();
      }
    } catch (IOException e) {
      log.atError().setCause(e).log("cannot mark the data directory as rolled back");
    }
  }

  private MemberFailed toEvent(Throwable failure) {
    FailureKind kind = FailureKind.of(failure);
    return new MemberFailed(kind, kind.isDamage() && repair.isPossible(), autoReplace.isPresent());
  }

  /// Reports a member's failure to the lifecycle, on the thread that failed.
  ///
  /// A server that is stopping ignores the event, so the failure is also evaluated against the
  /// initial state. If a recovery exists, it is left to the next start. If not, the failure is
  /// fatal even during a shutdown.
  private void onFailure(Throwable symptom) {
    Throwable cause = diagnose(symptom);
    MemberFailed event = toEvent(cause);
    markIfRolledBack(cause);
    if (lifecycle.on(event) instanceof ServerState.Failed
        || !isRecovering(ServerState.initial().next(event))) {
      reportFatal(cause);
    }
  }

  private void onRemoval() {
    lifecycle.on(new LifecycleEvent.MemberRemoved());
    removalListener.run();
  }

  private void reportFatal(Throwable cause) {
    if (hasReportedFatal.compareAndSet(false, true)) {
      failureListener.accept(cause);
    }
  }

  private void restartInBackground(Throwable failure) {
    synchronized (lock) {
      if (isRecovering(lifecycle.state())) {
        isInterruptible = false;
        thread = threads.newThread(() -> restart(failure));
        thread.start();
      }
    }
  }

  private void restart(Throwable failure) {
    try {
      try {
        markIfDamaged(failure);
      } finally {
        closeFailedMember();
      }
      synchronized (lock) {
        isInterruptible = true;
      }
      runUntilServing(Optional.of(failure));
    } catch (StartupException | RuntimeException | Error e) {
      if (!(lifecycle.on(new MemberFailed(FailureKind.of(e), false, false))
          instanceof ServerState.Stopping)) {
        reportFatal(e);
      }
    }
  }

  /// Closes the failed member. An error is only logged, because a member whose store is damaged can
  /// fail to close cleanly, and releases its resources anyway.
  private void closeFailedMember() {
    try {
      member().crash();
    } catch (IllegalStateException e) {
      log.atWarn().setCause(e).log("failed member did not close cleanly");
    }
  }

  /// Returns the running member or, during a recovery, the closed one that preceded it.
  public M member() {
    return requireNonNull(member);
  }

  /// Aborts any recovery, which resumes at the next start, and then stops the member with `action`.
  /// Only the first call has an effect.
  public void stop(Consumer<M> action) {
    Thread last;
    synchronized (lock) {
      if (lifecycle.state() instanceof ServerState.Stopping) {
        return;
      }
      lifecycle.on(new LifecycleEvent.StopRequested());
      last = thread;
      if (last != null && isInterruptible) {
        last.interrupt();
      }
    }
    if (last != null) {
      Threads.joinUninterruptibly(last);
    }
    action.accept(member());
  }
}
