package io.kvorum.raft.simulation;

import io.kvorum.raft.Input;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.ConfigChange.Alter;
import io.kvorum.raft.membership.ConfigChange.LeaveJoint;
import io.kvorum.raft.membership.ConfigChange.Step;
import io.kvorum.raft.membership.ConfigChange.Transition;
import io.kvorum.raft.membership.ConfigChanger;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// Periodically changes the membership while keeping a live quorum (raft-M15). Also submits illegal
/// changes, which must be rejected.
final class Operator {
  private static final int MAX_MEMBERS = 9;

  private final World world;
  private final RandomGenerator random;

  Operator(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
  }

  void changeMembership() {
    Optional<MemberProcess> leader =
        world.running().stream()
            .filter(one -> one.core.currentRole().role() == RoleKind.LEADER)
            .findFirst();
    if (leader.isEmpty()) {
      return;
    }
    Configuration current = leader.get().configuration();
    ConfigChange change = random.nextInt(10) == 0 ? invalidChange(current) : validChange(current);
    Configuration next =
        switch (ConfigChanger.apply(current, change)) {
          case ConfigChanger.Outcome.Changed(var changed) -> changed;
          case ConfigChanger.Outcome.Invalid _ -> current;
        };
    if (hasLiveQuorum(next)) {
      leader.get().proposeChange(change, ConfigChangeCodec.encode(change));
      transferToDepartingMember(leader.get(), current, next);
    }
  }

  /// Starts a transfer to a member that stops being a voter before it is told to campaign.
  private void transferToDepartingMember(
      MemberProcess leader, Configuration current, Configuration next) {
    for (MemberId voter : current.voters()) {
      if (!next.voters().contains(voter) && world.shouldInject(Fault.TRANSFER, random, 1)) {
        leader.step(new Input.TransferLeadership(world.clients().nextToken(), voter));
      }
    }
  }

  private boolean hasLiveQuorum(Configuration configuration) {
    return Quorum.of(configuration).hasQuorum(member -> !world.host(member).isUnusable());
  }

  private ConfigChange invalidChange(Configuration current) {
    if (current.isJoint() || random.nextBoolean()) {
      MemberId twice = current.voters().first();
      return new Alter(
          List.of(new Step.AddLearner(twice), new Step.AddVoter(twice)), Transition.AUTOMATIC);
    }
    return new LeaveJoint();
  }

  private ConfigChange validChange(Configuration current) {
    if (current.isJoint()) {
      return new LeaveJoint();
    }
    if (world.profile().preset() == Profile.Preset.SHRINKING) {
      return new Alter(List.of(shrinkingStep(current)), Transition.AUTOMATIC);
    }
    List<MemberId> members = new ArrayList<>(current.members());
    List<Step> steps = new ArrayList<>();
    int wanted = random.nextInt(3) == 0 ? random.nextInt(2, 4) : 1;
    for (int i = 0; i < wanted && !members.isEmpty(); i++) {
      steps.add(step(current, members));
    }
    Transition transition =
        switch (random.nextInt(3)) {
          case 0 -> Transition.JOINT_AUTOMATIC;
          case 1 -> Transition.JOINT_EXPLICIT;
          default -> Transition.AUTOMATIC;
        };
    return new Alter(steps, transition);
  }

  /// Removes voters until one is left, occasionally adding one so that removals can continue.
  private Step shrinkingStep(Configuration current) {
    List<MemberId> voters = List.copyOf(current.voters());
    boolean mayGrow = voters.size() < 3 && world.canAddHost();
    return voters.size() > 1 && !(mayGrow && random.nextInt(3) == 0)
        ? new Step.Remove(voters.get(random.nextInt(voters.size())))
        : new Step.AddVoter(mayGrow ? world.addEmptyHost().id : voters.getFirst());
  }

  private Step step(Configuration current, List<MemberId> members) {
    if (random.nextInt(3) == 0 && current.members().size() < MAX_MEMBERS && world.canAddHost()) {
      MemberId added = world.addEmptyHost().id;
      return random.nextInt(3) == 0 ? new Step.AddVoter(added) : new Step.AddLearner(added);
    }
    MemberId member = members.remove(random.nextInt(members.size()));
    if (world.host(member).isCorrupted) {
      return new Step.Remove(member);
    }
    return switch (random.nextInt(4)) {
      case 0 -> new Step.AddLearner(member);
      case 1 -> new Step.Remove(member);
      default -> new Step.AddVoter(member);
    };
  }
}
