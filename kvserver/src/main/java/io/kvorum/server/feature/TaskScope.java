package io.kvorum.server.feature;

import io.kvorum.server.health.ClusterReport;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;

/// One run of a feature's background work. An exception from any of its tasks ends all of them, and
/// the [FeatureSupervisor] later starts the work in a new scope. Thread-safe.
public interface TaskScope {
  /// Runs `task` on the `clock` thread ten times per second, passing it the monotonic time in
  /// nanoseconds. It must not block.
  void onTick(LongConsumer task);

  /// Passes the members' brief health reports, and the time, to `listener` on the `clock` thread
  /// after each poll. It must not block.
  void onHealthPoll(ObjLongConsumer<ClusterReport> listener);

  /// Returns an executor with a thread for each running task. The tasks may block, and must return
  /// when they are interrupted. An exception that ends up in a future counts only once a task has
  /// rethrown it.
  Executor executor();

  /// Returns a factory for the threads of a library, which one of the tasks must shut down.
  ThreadFactory threads(String name);
}
