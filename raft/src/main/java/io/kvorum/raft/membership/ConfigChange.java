package io.kvorum.raft.membership;

import java.util.List;

/// A requested membership change.
public sealed interface ConfigChange {
  /// Adds, promotes, demotes or removes members. The change takes effect directly if at most one
  /// voter differs, and through a joint configuration otherwise (raft-M4).
  record Alter(List<Step> steps, Transition transition) implements ConfigChange {
    public Alter {
      steps = List.copyOf(steps);
    }
  }

  /// Leaves the joint configuration.
  record LeaveJoint() implements ConfigChange {}

  /// A change to a single member.
  sealed interface Step {
    MemberId member();

    record AddVoter(MemberId member) implements Step {}

    /// Adds a learner, or demotes a voter.
    record AddLearner(MemberId member) implements Step {}

    record Remove(MemberId member) implements Step {}
  }

  /// How the group transitions from the old configuration to the new one.
  enum Transition {
    /// Directly if at most one voter differs, otherwise as [#JOINT_AUTOMATIC].
    AUTOMATIC,
    /// Through a joint configuration, which the leader leaves automatically once it is applied.
    JOINT_AUTOMATIC,
    /// Through a joint configuration, which requires an explicit [LeaveJoint].
    JOINT_EXPLICIT
  }
}
