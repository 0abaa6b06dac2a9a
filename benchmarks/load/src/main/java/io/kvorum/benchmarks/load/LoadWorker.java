package io.kvorum.benchmarks.load;

/// Executes operations sequentially. Confined to its connection's event loop.
@FunctionalInterface
public interface LoadWorker {
  /// Starts the next operation. Called only after the previous one has completed.
  void startOperation(OperationCallback callback);
}
