package io.kvorum.archive;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/// Runs the [ArchiveWriter]'s work when its [RetrySchedule] says so, and records the outcome there.
/// One task at a time runs in the background. Not thread-safe.
final class WorkRunner {
  private final LongSupplier nanoClock;
  private final Executor executor;

  /// The running background task. Its result is a callback that updates the writer's state.
  private Optional<CompletableFuture<Runnable>> background = Optional.empty();

  interface Work {
    /// Does the work, and returns the time until it is due again.
    Duration run() throws IOException, InterruptedException;
  }

  interface BackgroundWork {
    /// Does the work on another thread, and so must not use the writer's state. It returns a
    /// callback that may, because [WorkRunner#finishBackgroundWork] runs it.
    Runnable run() throws IOException;
  }

  WorkRunner(LongSupplier nanoClock, Executor executor) {
    this.nanoClock = nanoClock;
    this.executor = executor;
  }

  void runIfDue(RetrySchedule schedule, Work work) {
    long startNanos = nanoClock.getAsLong();
    if (schedule.isDue(startNanos)) {
      try {
        schedule.onSuccess(startNanos, work.run());
      } catch (IOException e) {
        schedule.onFailure(nanoClock.getAsLong(), e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt(); // the member is stopping
      }
    }
  }

  /// Starts `work` in the background, unless it is not due yet, or another task is still running.
  void startIfDue(RetrySchedule schedule, BackgroundWork work) {
    if (background.isEmpty() && schedule.isDue(nanoClock.getAsLong())) {
      background = Optional.of(CompletableFuture.supplyAsync(() -> run(schedule, work), executor));
    }
  }

  private Runnable run(RetrySchedule schedule, BackgroundWork work) {
    try {
      Runnable next = work.run();
      return () -> {
        schedule.onSuccess(nanoClock.getAsLong(), Duration.ZERO);
        next.run();
      };
    } catch (IOException e) {
      return () -> schedule.onFailure(nanoClock.getAsLong(), e);
    }
  }

  /// Runs the callback of the background task, if that has ended.
  void finishBackgroundWork() {
    if (background.filter(CompletableFuture::isDone).isPresent()) {
      Runnable next = background.orElseThrow().join();
      background = Optional.empty();
      next.run();
    }
  }
}
