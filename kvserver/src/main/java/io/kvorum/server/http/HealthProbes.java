package io.kvorum.server.http;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Probes the health of a member. Thread-safe and non-blocking.
interface HealthProbes {
  /// Returns the types of all active alarms in the cluster, such as `NOSPACE`.
  List<String> alarms();

  boolean hasLeader();

  boolean isLearner();

  /// Returns an error if a disk write has been stalled for longer than the election timeout.
  Optional<String> checkDiskReadiness();

  /// Returns an error if the disk has been stalled long enough to warrant a restart.
  Optional<String> checkDiskLiveness();

  /// Performs a serializable read. Reports an error message, or empty on success.
  void checkSerializableRead(Consumer<Optional<String>> callback);

  /// Performs a linearizable read. Fails within the request timeout, or immediately if the disk is
  /// stalled.
  void checkLinearizableRead(Consumer<Optional<String>> callback);
}
