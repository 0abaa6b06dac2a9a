package io.kvorum.server.recovery.replacement;

import io.kvorum.raft.membership.MemberId;
import java.time.Duration;

/// What a starting member does next.
sealed interface StartupDecision {
  /// A decision that ends the wait.
  sealed interface Outcome extends StartupDecision {}

  /// Opens the directory as it is.
  record Open() implements Outcome {}

  /// Records that the directory is stale, because a peer has seen a later start of its member.
  record MarkRolledBack() implements Outcome {}

  /// Quarantines the directory, because the cluster no longer depends on it.
  record Quarantine() implements Outcome {}

  /// Initializes the empty directory as an initial member of a new cluster.
  record CreateCluster() implements Outcome {}

  /// Initializes the empty directory as `member`, which has never started.
  record TakeOver(MemberId member) implements Outcome {}

  /// Asks the cluster to swap `member` for a new learner, and then decides again.
  record Replace(MemberId member) implements StartupDecision {}

  /// Asks the cluster to add a new learner, and then decides again.
  record Join() implements StartupDecision {}

  /// Decides again later.
  ///
  /// @param waitingFor the rest of a status message that begins with "it is waiting for"
  record Wait(String waitingFor) implements StartupDecision {}

  /// Waits like [Wait] until `delay` has passed since the policy first returned this decision. If
  /// the policy returns it again after that, the member acts on `then`. This keeps the policy free
  /// of a clock.
  record Defer(String waitingFor, Duration delay, StartupDecision then)
      implements StartupDecision {}

  /// Exits, because the configuration is wrong.
  record Fail(String message) implements StartupDecision {}
}
