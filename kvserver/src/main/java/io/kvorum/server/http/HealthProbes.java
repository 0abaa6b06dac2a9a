package io.kvorum.server.http;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Answers questions about the health of a member. Any thread may call it, and it never blocks.
interface HealthProbes {
  /// Returns the types of the alarms that are raised anywhere in the cluster, such as `NOSPACE`.
  List<String> alarms();

  boolean hasLeader();

  boolean isLearner();

  /// Describes the stall if a write to the disk has outlasted the election timeout.
  Optional<String> diskReadinessProblem();

  /// Describes the stall if it is long enough to justify a restart.
  Optional<String> diskLivenessProblem();

  /// Reads a key from this member's own state. The outcome is a problem, or empty if there is none.
  void readLocally(Consumer<Optional<String>> outcome);

  /// Reads a key after the leader has confirmed that this member is up to date. Fails within the
  /// request timeout, and immediately if the disk is stalled.
  void readLinearizably(Consumer<Optional<String>> outcome);
}
