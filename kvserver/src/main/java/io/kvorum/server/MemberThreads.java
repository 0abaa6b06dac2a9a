package io.kvorum.server;

import io.kvorum.server.grpc.range.RangeThreads;
import io.kvorum.server.thread.Niceness;
import io.kvorum.server.thread.PasswordThreads;
import io.kvorum.server.transport.NettyEventLoops;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// The threads that the parts of a member share. Threads that own state belong to their parts.
final class MemberThreads {
  private static final long END_SECONDS = 5;

  private final NettyEventLoops loops;
  private final ExecutorService background;
  private final RangeThreads ranges;
  private final PasswordThreads passwords;
  private final ExecutorService backups;
  private final ScheduledExecutorService clock;
  private final Lifetime lifetime;
  private final LongSupplier nanoClock;

  /// Starts the threads. The lifetime ends all but the thread `clock`, which [#endClock] ends.
  MemberThreads(Lifetime lifetime, LongSupplier nanoClock) {
    int cores = Runtime.getRuntime().availableProcessors();
    this.lifetime = lifetime;
    this.nanoClock = nanoClock;
    this.loops = lifetime.add(NettyEventLoops.start(NettyEventLoops.loopsFor(cores)));
    this.background = Executors.newCachedThreadPool(named("background"));
    lifetime.add(() -> end(background));
    this.ranges = lifetime.add(RangeThreads.start(cores, lifetime));
    this.clock = Executors.newSingleThreadScheduledExecutor(named("clock"));
    this.passwords = new PasswordThreads(Math.max(1, cores / 4), this::named, clock);
    lifetime.add(() -> passwords.pools().forEach(MemberThreads::end));
    this.backups = Executors.newCachedThreadPool(Niceness.BULK.of(named("backups")));
    lifetime.add(() -> end(backups));
  }

  private ThreadFactory named(String name) {
    return Thread.ofPlatform()
        .name(name + "-", 0)
        .daemon(true)
        .uncaughtExceptionHandler(lifetime)
        .factory();
  }

  /// The event loops of the clients' connections.
  NettyEventLoops loops() {
    return loops;
  }

  /// Runs work that may take minutes.
  ExecutorService background() {
    return background;
  }

  /// The threads `range-n`.
  RangeThreads ranges() {
    return ranges;
  }

  /// Runs work that takes much time of a processor, and that may run twice. Rejects work if too
  /// much waits.
  Executor passwords() {
    return passwords;
  }

  /// The threads `backups-n`.
  Executor backups() {
    return backups;
  }

  /// The thread `clock`. Its tasks must be short.
  ScheduledExecutorService clock() {
    return clock;
  }

  LongSupplier nanoClock() {
    return nanoClock;
  }

  /// Calls `body` with the current time every `millis` milliseconds, on the thread `clock`. If it
  /// throws, the member fails.
  void every(long millis, LongConsumer body) {
    Runnable guarded =
        () -> {
          try {
            body.accept(nanoClock.getAsLong());
          } catch (RuntimeException | Error e) {
            lifetime.fail(e);
          }
        };
    var _ = clock.scheduleAtFixedRate(guarded, millis, millis, TimeUnit.MILLISECONDS);
  }

  void endClock() {
    end(clock);
  }

  /// Interrupts running tasks and waits a few seconds for them. A defragmentation may take minutes,
  /// but closing the store waits for it anyway.
  private static void end(ExecutorService threads) {
    threads.shutdownNow();
    try {
      var _ = threads.awaitTermination(END_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
