package io.kvorum.server;

import io.kvorum.common.FileOperations;
import io.kvorum.common.Threads;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.lifecycle.LifecycleEvent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps clients away from a restarted member while its JVM warms up, for as long as the cluster
/// can spare it (decision 65). The member votes and replicates in the meantime.
///
/// @param task see [KvorumServer.Builder#warmUp]
record WarmUpGate(Consumer<Path> task, Duration timeout) {
  private static final Logger log = LoggerFactory.getLogger(WarmUpGate.class);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /// The task's files must not take space that the member needs.
  private static final long MIN_FREE_BYTES = 512L << 20;

  /// Runs the task, and returns once it has ended, has timed out, or must give way.
  ///
  /// @param tempDirectory is emptied at every start
  /// @param canBeSpared whether the clients are served without this member. It may block briefly
  /// @param resources gets the task's thread, which may still be cleaning up on return
  void await(
      Path tempDirectory,
      BooleanSupplier canBeSpared,
      Lifecycle lifecycle,
      MemberResources resources,
      LongSupplier nanoClock)
      throws StartupException {
    long startNanos = nanoClock.getAsLong();
    if (FileOperations.usableBytes(tempDirectory) < MIN_FREE_BYTES || !canBeSpared.getAsBoolean()) {
      return;
    }
    lifecycle.on(new LifecycleEvent.WarmUpStarted());
    Thread thread =
        Threads.withHandler(
                Threads.factory("warm-up"),
                (failed, cause) -> log.atWarn().addKeyValue("error", cause).log("warm-up failed"))
            .newThread(() -> run(tempDirectory.resolve("warm-up")));
    thread.start();
    resources.add(() -> Threads.joinUninterruptibly(thread));
    try {
      while (!thread.join(POLL_INTERVAL)) {
        if (resources.hasFailed()) {
          throw new StartupException("failed while warming up", resources.failure().join());
        }
        if (nanoClock.getAsLong() - startNanos >= timeout.toNanos()
            || !canBeSpared.getAsBoolean()) {
          log.atInfo().log("cutting the warm-up short");
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("interrupted while warming up", e);
    } finally {
      thread.interrupt();
    }
  }

  private void run(Path directory) {
    task.accept(directory);
    if (!Thread.currentThread().isInterrupted()) {
      log.atInfo().log("finished the warm-up");
    }
  }
}
