package io.kvorum.raft.membership;

import io.kvorum.raft.membership.ConfigChange.Alter;
import io.kvorum.raft.membership.ConfigChange.LeaveJoint;
import io.kvorum.raft.membership.ConfigChange.Step;
import io.kvorum.raft.membership.ConfigChange.Transition;
import java.util.Collections;
import java.util.HashSet;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/// Validates a membership change and computes the resulting configuration (raft-M1 to raft-M6).
/// Deterministic: every member gets the same result from the same inputs.
public final class ConfigChanger {
  private ConfigChanger() {}

  /// The result of a change.
  public sealed interface Outcome {
    record Changed(Configuration configuration) implements Outcome {}

    record Invalid(Reason reason) implements Outcome {}
  }

  /// Why a change is invalid.
  public enum Reason {
    /// The only change allowed in a joint configuration is leaving it.
    ALREADY_JOINT,
    /// There is no joint configuration to leave.
    NOT_JOINT,
    NO_VOTERS_LEFT,
    DUPLICATE_MEMBER
  }

  public static Outcome apply(Configuration current, ConfigChange change) {
    return switch (change) {
      case LeaveJoint() -> leaveJoint(current);
      case Alter(var steps, var transition) -> {
        if (current.isJoint()) {
          yield new Outcome.Invalid(Reason.ALREADY_JOINT);
        }
        Set<MemberId> seen = new HashSet<>();
        if (!steps.stream().allMatch(step -> seen.add(step.member()))) {
          yield new Outcome.Invalid(Reason.DUPLICATE_MEMBER);
        }
        yield alter(current, new Alter(steps, transition));
      }
    };
  }

  private static Outcome alter(Configuration current, Alter change) {
    NavigableSet<MemberId> voters = new TreeSet<>(current.voters());
    NavigableSet<MemberId> learners = new TreeSet<>(current.learners());
    for (Step step : change.steps()) {
      voters.remove(step.member());
      learners.remove(step.member());
      switch (step) {
        case Step.AddVoter(var member) -> voters.add(member);
        case Step.AddLearner(var member) -> learners.add(member);
        case Step.Remove remove -> {}
      }
    }
    if (voters.isEmpty()) {
      return new Outcome.Invalid(Reason.NO_VOTERS_LEFT);
    }
    return new Outcome.Changed(
        isSimpleChange(current, voters, change.transition())
            ? Configuration.of(voters, learners)
            : enterJoint(current, voters, learners, change.transition()));
  }

  private static boolean isSimpleChange(
      Configuration current, NavigableSet<MemberId> voters, Transition transition) {
    Set<MemberId> added = new TreeSet<>(voters);
    added.removeAll(current.voters());
    Set<MemberId> removed = new TreeSet<>(current.voters());
    removed.removeAll(voters);
    return transition == Transition.AUTOMATIC && added.size() + removed.size() <= 1;
  }

  /// A demoted voter keeps its vote in the outgoing configuration and becomes a learner only when
  /// the group leaves the joint configuration.
  private static Configuration enterJoint(
      Configuration current,
      NavigableSet<MemberId> voters,
      NavigableSet<MemberId> learners,
      Transition transition) {
    NavigableSet<MemberId> learnersNext = new TreeSet<>(learners);
    learnersNext.retainAll(current.voters());
    learners.removeAll(learnersNext);
    return new Configuration(
        voters, current.voters(), learners, learnersNext, transition != Transition.JOINT_EXPLICIT);
  }

  private static Outcome leaveJoint(Configuration current) {
    if (!current.isJoint()) {
      return new Outcome.Invalid(Reason.NOT_JOINT);
    }
    NavigableSet<MemberId> learners = new TreeSet<>(current.learners());
    learners.addAll(current.learnersNext());
    return new Outcome.Changed(
        new Configuration(
            current.voters(),
            Collections.emptyNavigableSet(),
            learners,
            Collections.emptyNavigableSet(),
            false));
  }
}
