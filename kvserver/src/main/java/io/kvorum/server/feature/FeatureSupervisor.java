package io.kvorum.server.feature;

import io.kvorum.common.Threads;
import io.kvorum.mvcc.rocks.HistoryGapException;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.health.ClusterReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs the background work of one feature in one member, and keeps its failures from stopping the
/// member (decision 30).
///
/// ```
/// running ── exception ──▶ stopped ── all tasks have returned, and the backoff has passed ─┐
///    ▲                                                                                     │
///    └──────────────────────────── start the work in a new TaskScope ◀─────────────────────┘
/// ```
///
/// [#tick] and [#onHealthPoll] run on the `clock` thread. The other methods are thread-safe.
public final class FeatureSupervisor {
  private static final Logger log = LoggerFactory.getLogger(FeatureSupervisor.class);
  private static final Duration MIN_BACKOFF = Duration.ofSeconds(1);
  private static final int MAX_BACKOFF_DOUBLINGS = 6;
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

  /// How long after its last failure a feature counts as healthy again.
  private static final Duration STABILIZATION_PERIOD = Duration.ofMinutes(10);

  private final String feature;
  private final Consumer<Throwable> fatalErrors;
  private final LongSupplier nanoClock;
  private final List<Consumer<TaskScope>> work = new CopyOnWriteArrayList<>();
  private volatile Scope scope;
  private volatile Optional<Failure> lastFailure = Optional.empty();
  private volatile boolean isStopped;

  /// @param count the number of failures since the feature was last healthy
  private record Failure(String exception, int count, long nanos) {
    Duration backoff() {
      return MIN_BACKOFF.multipliedBy(1L << Math.min(count - 1, MAX_BACKOFF_DOUBLINGS));
    }
  }

  /// @param fatalErrors stops the member
  public FeatureSupervisor(
      String feature, Consumer<Throwable> fatalErrors, LongSupplier nanoClock) {
    this.feature = feature;
    this.fatalErrors = fatalErrors;
    this.nanoClock = nanoClock;
    this.scope = new Scope();
  }

  public String feature() {
    return feature;
  }

  /// Calls `starter` now, and again on the `clock` thread after each failure. It must not block,
  /// and must create the state that its tasks change, so that no run inherits a broken one.
  public void start(Consumer<TaskScope> starter) {
    work.add(starter);
    scope.startWork();
  }

  /// Ends the work permanently, and waits a few seconds for its tasks to return. The member does
  /// this after [MemberExtension#flush].
  public void stop() {
    isStopped = true;
    Scope last = scope;
    last.close();
    try {
      last.pool.awaitTermination(STOP_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Runs code of the feature on the caller's thread. An exception counts as a failure of its work.
  public void run(Runnable hook) {
    scope.guard(hook);
  }

  /// Like [#run], and returns `fallback` if the hook throws.
  public <T> T call(Supplier<T> hook, T fallback) {
    try {
      return hook.get();
    } catch (Throwable e) {
      scope.fail(e);
      return fallback;
    }
  }

  /// Runs the periodic tasks, and restarts the work if that is due.
  public void tick(long nowNanos) {
    if (!isStopped
        && scope.pool.isTerminated()
        && lastFailure.filter(it -> age(it).compareTo(it.backoff()) >= 0).isPresent()) {
      log.atInfo().addKeyValue("feature", feature).log("restarting a feature");
      scope = new Scope();
      if (isStopped) {
        scope.close(); // `stop` may have seen only the previous scope
      }
      scope.startWork();
    }
    Scope current = scope;
    current.ticks.forEach(task -> current.runIfOpen(() -> task.accept(nowNanos)));
  }

  public void onHealthPoll(ClusterReport cluster, long nowNanos) {
    Scope current = scope;
    current.listeners.forEach(it -> current.runIfOpen(() -> it.accept(cluster, nowNanos)));
  }

  /// Returns empty unless the work is stopped by a failure, or has failed recently.
  public Optional<HealthReport.FeatureFailure> report() {
    boolean isRunning = !scope.isClosed.get();
    return lastFailure
        .filter(it -> !isRunning || isRecent(it))
        .map(it ->
            HealthReport.FeatureFailure.newBuilder()
                .setFeature(feature)
                .setException(it.exception())
                .setCount(it.count())
                .setAgeMillis(age(it).toMillis())
                .setRestarted(isRunning)
                .build());
  }

  private boolean isRecent(Failure failure) {
    return age(failure).compareTo(STABILIZATION_PERIOD) < 0;
  }

  private Duration age(Failure failure) {
    return Duration.ofNanos(nanoClock.getAsLong() - failure.nanos());
  }

  /// Returns whether the member's own state is in doubt. A violated invariant does not show that
  /// here: a feature's threads change only the feature's state, which is discarded.
  private static boolean isFatal(Throwable failure) {
    return failure instanceof StorageException
        || failure instanceof HistoryGapException
        || failure instanceof OutOfMemoryError
        || (failure.getCause() != null && isFatal(failure.getCause()));
  }

  private final class Scope implements TaskScope {
    final ExecutorService pool = Executors.newCachedThreadPool(Threads.poolFactory(feature));
    final List<LongConsumer> ticks = new CopyOnWriteArrayList<>();
    final List<ObjLongConsumer<ClusterReport>> listeners = new CopyOnWriteArrayList<>();
    final AtomicBoolean isClosed = new AtomicBoolean();

    @SuppressWarnings("HashCollisions") // lambdas are hashed by identity
    private final Set<Consumer<TaskScope>> started = ConcurrentHashMap.newKeySet();

    void startWork() {
      for (Consumer<TaskScope> starter : work) {
        if (started.add(starter)) {
          runIfOpen(() -> starter.accept(this));
        }
      }
    }

    @Override
    public void onTick(LongConsumer task) {
      ticks.add(task);
    }

    @Override
    public void onHealthPoll(ObjLongConsumer<ClusterReport> listener) {
      listeners.add(listener);
    }

    @Override
    public Executor executor() {
      return task -> pool.execute(() -> guard(task));
    }

    @Override
    public ThreadFactory threads(String name) {
      return Threads.withHandler(Threads.poolFactory(name), (thread, e) -> fail(e));
    }

    void runIfOpen(Runnable task) {
      if (!isClosed.get()) {
        guard(task);
      }
    }

    void guard(Runnable task) {
      try {
        task.run();
      } catch (Throwable e) {
        fail(e);
      }
    }

    /// Records only the first failure, because the later ones are usually effects of closing.
    void fail(Throwable thrown) {
      Throwable failure =
          thrown instanceof CompletionException && thrown.getCause() != null
              ? thrown.getCause()
              : thrown;
      if (isFatal(failure)) {
        close();
        fatalErrors.accept(failure);
      } else if (isClosed.compareAndSet(false, true)) {
        int earlier = lastFailure.filter(it -> isRecent(it)).map(Failure::count).orElse(0);
        Failure recorded =
            new Failure(failure.getClass().getSimpleName(), earlier + 1, nanoClock.getAsLong());
        lastFailure = Optional.of(recorded);
        log.atError()
            .addKeyValue("feature", feature)
            .addKeyValue("retry_seconds", recorded.backoff().toSeconds())
            .setCause(failure)
            .log("a feature has failed unexpectedly");
        close();
      }
    }

    void close() {
      isClosed.set(true);
      pool.shutdownNow();
    }
  }
}
