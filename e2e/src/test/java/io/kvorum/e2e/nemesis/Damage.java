package io.kvorum.e2e.nemesis;

import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.util.Optional;

/// A fault that the cluster has to recover from by itself, prepared but not yet applied.
///
/// @param victim the member to damage; empty if the fault affects several
/// @param strike applies the fault, and fails unless it has taken effect
/// @param release does what the environment does later: the disk responds, or the client frees
///   space. It never repairs anything
/// @param evidence tells how the damage was undone
record Damage(Optional<ClusterMember> victim, Step strike, Step release, Evidence evidence) {
  /// A step of the fault.
  interface Step {
    void run() throws IOException, InterruptedException;
  }

  /// Looks for the trace of a remedy.
  interface Evidence {
    /// Returns the remedy that has been applied, if it is one that this fault allows.
    Optional<Remedy> find() throws IOException;

    /// Also allows another remedy.
    default Evidence orElse(Evidence other) {
      return () -> {
        Optional<Remedy> remedy = find();
        return remedy.isPresent() ? remedy : other.find();
      };
    }
  }

  /// How a cluster got over a damage.
  enum Remedy {
    /// The victim has a new member ID.
    REPLACED,
    /// The victim has kept its ID, and logged a repair.
    REPAIRED,
    /// Each of several victims was replaced or repaired.
    ALL_RECOVERED,
    /// A majority was damaged, and waited with a diagnosis until the damage was undone.
    STOPPED_SAFELY,
    /// Too few confirming peers were left for a repair, so an operator replaced the victim
    /// (raft-S12).
    REPLACED_BY_OPERATOR,
    /// No peer could tell that the victim was rolled back, so it caught up like any follower.
    CAUGHT_UP,
    /// A snapshot or a compaction discarded the damaged data before anything read it.
    OVERWRITTEN,
    /// The leader's disk hung, and another member took over.
    LEADERSHIP_MOVED,
    /// A follower's disk hung, and the others committed without it.
    BYPASSED,
    /// The members cleared their NOSPACE alarms.
    DISARMED;

    /// Returns this remedy if `isApplied`.
    Optional<Remedy> when(boolean isApplied) {
      return isApplied ? Optional.of(this) : Optional.empty();
    }
  }

  /// Returns a damage to a member's files, which needs no release.
  static Damage toFiles(ClusterMember victim, Step strike, Evidence evidence) {
    return new Damage(Optional.of(victim), strike, () -> {}, evidence);
  }
}
