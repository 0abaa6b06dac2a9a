package io.kvorum.embedded;

/// A simulated failure that lasts until it is closed. Faults can overlap, and a fault on a member
/// outlasts that member's restart.
///
/// ```java
/// try (Fault partition = kvorum.leader().isolate()) {
///   kvorum.awaitLeader();
/// }
/// ```
public interface Fault extends AutoCloseable {
  /// Ends the fault. Has no effect if it has already ended, or if the cluster has been closed.
  @Override
  void close();
}
