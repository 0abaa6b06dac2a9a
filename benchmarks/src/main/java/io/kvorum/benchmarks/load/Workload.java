package io.kvorum.benchmarks.load;

import java.util.SplittableRandom;

/// Defines the operations that a benchmark run performs.
@FunctionalInterface
public interface Workload {
  /// Creates a worker for one slot of a connection.
  ///
  /// @param index the worker's zero-based index, which lets each worker use its own keys
  LoadWorker newWorker(Connection connection, int index, SplittableRandom random);
}
