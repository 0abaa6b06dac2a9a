package io.kvorum.benchmarks.load;

import io.grpc.Status;

/// Receives the outcome of an operation on its connection's event loop.
interface OperationCallback {
  /// Records a successful operation.
  ///
  /// @param kind the operation type; latencies are recorded per type
  /// @param units the size of the operation: keys read or written, or events received
  void onSuccess(String kind, long units);

  void onFailure(Status status);
}
