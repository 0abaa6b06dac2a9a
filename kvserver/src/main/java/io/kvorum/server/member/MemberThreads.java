package io.kvorum.server.member;

import io.kvorum.common.Threads;
import io.kvorum.server.admission.FairExecutor;
import io.kvorum.server.pipeline.ServiceContext.Pools;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// The thread pools shared by a member's components. Threads that own state are managed by their
/// components.
public final class MemberThreads {
  /// The periods of most tasks on the scheduler.
  public static final long TICK_MILLIS = 100;

  public static final long SLOW_TICK_MILLIS = 1000;

  private static final long SHUTDOWN_TIMEOUT_SECONDS = 5;

  /// One hash is computed at a time. A request beyond this many waiting ones is rejected.
  private static final int MAX_QUEUED_HASHES = 16;

  /// Small reads mostly wait for the disk, and a cloud volume rewards this many (decision 35).
  private static final int MIN_SMALL_READ_THREADS = 32;

  private final ExecutorService hashes;
  private final Pools pools;
  private final ScheduledExecutorService scheduler;
  private final MemberResources resources;
  private final LongSupplier nanoClock;

  /// Creates the pools. `resources` shuts down all of them except the scheduler, which is stopped
  /// by [#stopScheduler].
  public MemberThreads(MemberResources resources, LongSupplier nanoClock) {
    int cores = Runtime.getRuntime().availableProcessors();
    this.resources = resources;
    this.nanoClock = nanoClock;

    Executor background =
        newCachedPool("background"); // created first, so that it is shut down last
    this.pools =
        new Pools(
            newFairPool("small-read", Math.max(MIN_SMALL_READ_THREADS, cores)),
            newFairPool("bulk-read", Math.max(2, cores - 1)),
            newFairPool("streamed-read", Math.max(2, cores - 1)),
            newFairPool("lease-check", 2),
            newFairPool("inflate", Math.max(2, cores / 2)),
            newFairPool("password", Math.max(2, cores / 2)),
            newCachedPool("backups"),
            background);
    this.hashes =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MAX_QUEUED_HASHES),
            Threads.withHandler(Threads.factory("hash"), resources));
    resources.add(() -> shutdown(hashes));
    this.scheduler = Executors.newSingleThreadScheduledExecutor(threadFactory("clock"));
  }

  private Executor newCachedPool(String name) {
    ExecutorService threads = Executors.newCachedThreadPool(threadFactory(name));
    resources.add(() -> shutdown(threads));
    return threads;
  }

  /// Returns a pool that is shared fairly among clients. Threads start on demand. Every pool has at
  /// least two, so that one long task cannot block all others.
  private Executor newFairPool(String name, int count) {
    ExecutorService threads = Executors.newFixedThreadPool(count, threadFactory(name));
    resources.add(() -> shutdown(threads));
    return new FairExecutor(threads, nanoClock);
  }

  private ThreadFactory threadFactory(String name) {
    return Threads.withHandler(Threads.poolFactory(name), resources);
  }

  /// Runs full scans of the store one at a time, so that they do not slow down other requests.
  public Executor hashes() {
    return hashes;
  }

  public Pools pools() {
    return pools;
  }

  /// The single-threaded scheduler, whose thread is named "clock". Tasks must be short.
  public ScheduledExecutorService scheduler() {
    return scheduler;
  }

  /// Calls `task` periodically on the scheduler thread, passing the current time. An uncaught
  /// exception is fatal to the member.
  public void scheduleAtFixedRate(long periodMillis, LongConsumer task) {
    Runnable guarded =
        () -> {
          try {
            task.accept(nanoClock.getAsLong());
          } catch (RuntimeException | Error e) {
            resources.fail(e);
          }
        };
    var unused =
        scheduler.scheduleAtFixedRate(guarded, periodMillis, periodMillis, TimeUnit.MILLISECONDS);
  }

  public void stopScheduler() {
    shutdown(scheduler);
  }

  /// Interrupts running tasks and waits a few seconds for them to finish. Defragmentation can take
  /// minutes, but closing the store waits for it anyway.
  private static void shutdown(ExecutorService threads) {
    threads.shutdownNow();
    try {
      threads.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
