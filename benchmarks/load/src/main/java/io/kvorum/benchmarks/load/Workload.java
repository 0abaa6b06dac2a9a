package io.kvorum.benchmarks.load;

import java.util.SplittableRandom;
import java.util.function.Consumer;

/// Defines the operations that a benchmark run performs.
@FunctionalInterface
public interface Workload {
  /// Creates a worker for one slot of a connection.
  ///
  /// @param index the worker's zero-based index, which lets each worker use its own keys
  LoadWorker newWorker(Connection connection, int index, SplittableRandom random);

  /// Returns this workload with a background task, such as a watch. The task is started on the
  /// first connection's event loop, and ends when that connection is closed.
  default Workload with(Consumer<Connection> task) {
    return (connection, index, random) -> {
      if (index == 0) {
        connection.loop().execute(() -> task.accept(connection));
      }
      return newWorker(connection, index, random);
    };
  }
}
