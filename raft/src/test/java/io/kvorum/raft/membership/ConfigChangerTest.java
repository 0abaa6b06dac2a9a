package io.kvorum.raft.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.ConfigChange.Alter;
import io.kvorum.raft.membership.ConfigChange.LeaveJoint;
import io.kvorum.raft.membership.ConfigChange.Step;
import io.kvorum.raft.membership.ConfigChange.Transition;
import io.kvorum.raft.membership.ConfigChanger.Outcome;
import io.kvorum.raft.membership.ConfigChanger.Outcome.Changed;
import io.kvorum.raft.membership.ConfigChanger.Outcome.Invalid;
import io.kvorum.raft.membership.ConfigChanger.Reason;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ConfigChangerTest {
  private static final List<Transition> TRANSITIONS = List.of(Transition.values());
  private static final Configuration THREE_VOTERS = Configuration.ofVoters(ids(1, 2, 3));

  /// raft-M4.
  @Test
  void oneVoterAdded_autoTransition_isSimpleChange() {
    assertThat(change(THREE_VOTERS, Transition.AUTOMATIC, new Step.AddVoter(id(4))))
        .isEqualTo(new Changed(Configuration.ofVoters(ids(1, 2, 3, 4))));
  }

  /// raft-M4.
  @Test
  void voterReplaced_autoTransition_isJointWithAutoLeave() {
    Outcome outcome =
        change(
            THREE_VOTERS, Transition.AUTOMATIC, new Step.AddVoter(id(4)), new Step.Remove(id(1)));

    assertThat(outcome).isEqualTo(new Changed(joint(ids(2, 3, 4), ids(1, 2, 3), ids(), true)));
  }

  /// raft-M6: a demoted voter votes in the outgoing half until the joint configuration is left.
  @Test
  void voterDemoted_jointConfigurationLeft_becomesLearner() {
    Outcome entered = change(THREE_VOTERS, Transition.JOINT_EXPLICIT, new Step.AddLearner(id(3)));
    Configuration joint = joint(ids(1, 2), ids(1, 2, 3), ids(3), false);

    Outcome left = ConfigChanger.apply(joint, new LeaveJoint());

    assertThat(entered).isEqualTo(new Changed(joint));
    assertThat(left).isEqualTo(new Changed(Configuration.of(ids(1, 2), ids(3))));
  }

  @Test
  void learnerPromoted_autoTransition_isSimpleChange() {
    Configuration withLearner = Configuration.of(ids(1, 2, 3), ids(4));

    assertThat(change(withLearner, Transition.AUTOMATIC, new Step.AddVoter(id(4))))
        .isEqualTo(new Changed(Configuration.ofVoters(ids(1, 2, 3, 4))));
  }

  /// raft-M1.
  @Test
  void lastVoterRemoved_isInvalid() {
    assertThat(change(Configuration.ofVoters(ids(1)), Transition.AUTOMATIC, new Step.Remove(id(1))))
        .isEqualTo(new Invalid(Reason.NO_VOTERS_LEFT));
  }

  /// raft-M3.
  @Test
  void jointConfiguration_anotherChange_isInvalidUntilLeft() {
    Configuration joint = joint(ids(2, 3, 4), ids(1, 2, 3), ids(), false);

    assertThat(change(joint, Transition.AUTOMATIC, new Step.AddVoter(id(5))))
        .isEqualTo(new Invalid(Reason.ALREADY_JOINT));
    assertThat(ConfigChanger.apply(THREE_VOTERS, new LeaveJoint()))
        .isEqualTo(new Invalid(Reason.NOT_JOINT));
  }

  @Test
  void duplicateMember_isInvalid() {
    assertThat(
            change(
                THREE_VOTERS,
                Transition.AUTOMATIC,
                new Step.AddVoter(id(4)),
                new Step.Remove(id(4))))
        .isEqualTo(new Invalid(Reason.DUPLICATE_MEMBER));
  }

  /// raft-I15, raft-I16: every resulting configuration is legal (its constructor checks raft-M1),
  /// reflects the steps, and has quorums that intersect those of its predecessor.
  @Test
  void randomChanges_consecutiveQuorumsIntersect() {
    SplittableRandom random = new SplittableRandom(20_252);
    int joints = 0;
    for (int run = 0; run < 300; run++) {
      Configuration current = Configuration.ofVoters(ids(1, 2, 3));
      for (int step = 0; step < 30; step++) {
        ConfigChange change = current.isJoint() ? new LeaveJoint() : randomChange(random);
        if (ConfigChanger.apply(current, change) instanceof Changed(Configuration next)) {
          assertQuorumsIntersect(current, next);
          assertThat(ConfigChanger.apply(current, change)).isEqualTo(new Changed(next));
          joints += next.isJoint() ? 1 : 0;
          current = next;
        }
      }
    }
    assertThat(joints).isGreaterThan(300);
  }

  /// raft-M1 to raft-M6: a change is accepted if and only if it is legal, members end up in the
  /// requested roles, and at most one voter changes without a joint configuration.
  @Test
  void randomChanges_outcome_matchesDefinition() {
    SplittableRandom random = new SplittableRandom(20_255);
    int illegal = 0;
    for (int run = 0; run < 500; run++) {
      Configuration current = Configuration.ofVoters(ids(1, 2, 3));
      for (int step = 0; step < 30; step++) {
        ConfigChange change = random.nextInt(3) == 0 ? new LeaveJoint() : randomChange(random);
        switch (ConfigChanger.apply(current, change)) {
          case Invalid(var reason) -> {
            assertThat(reason)
                .as("%s from %s", change, current)
                .isEqualTo(violationOf(current, change));
            illegal++;
          }
          case Changed(Configuration next) -> {
            assertThat(violationOf(current, change)).as("%s from %s", change, current).isNull();
            assertValid(next);
            switch (change) {
              case Alter alter -> assertAltered(current, alter, next);
              case LeaveJoint() -> assertLeftJoint(current, next);
            }
            current = next;
          }
        }
      }
    }
    assertThat(illegal).isGreaterThan(1_000);
  }

  /// raft-B5: changes are idempotent.
  @Test
  void randomChanges_appliedTwice_areIdempotent() {
    SplittableRandom random = new SplittableRandom(20_256);
    Configuration current = THREE_VOTERS;
    for (int run = 0; run < 5_000; run++) {
      if (ConfigChanger.apply(current, randomChange(random)) instanceof Changed(var next)) {
        current = settled(next);
      }
      ConfigChange change = randomChange(random);
      if (ConfigChanger.apply(current, change) instanceof Changed(var once)) {
        assertThat(ConfigChanger.apply(settled(once), change))
            .as("%s from %s", change, current)
            .extracting(again -> again instanceof Changed(var twice) ? settled(twice) : again)
            .isEqualTo(settled(once));
      }
    }
  }

  /// raft-M1: the order of the steps within one change does not matter.
  @Test
  void randomChanges_stepsReversed_yieldSameConfiguration() {
    SplittableRandom random = new SplittableRandom(20_257);
    for (int run = 0; run < 5_000; run++) {
      Alter change = randomChange(random);
      Alter reversed = new Alter(change.steps().reversed(), change.transition());

      assertThat(ConfigChanger.apply(THREE_VOTERS, change))
          .isEqualTo(ConfigChanger.apply(THREE_VOTERS, reversed));
    }
  }

  private static Configuration settled(Configuration configuration) {
    return configuration.isJoint()
        ? ((Changed) ConfigChanger.apply(configuration, new LeaveJoint())).configuration()
        : configuration;
  }

  /// Null if the change is legal.
  private static @Nullable Reason violationOf(Configuration current, ConfigChange change) {
    if (!(change instanceof Alter(var steps, _))) {
      return current.isJoint() ? null : Reason.NOT_JOINT;
    }
    if (current.isJoint()) {
      return Reason.ALREADY_JOINT;
    }
    Set<MemberId> voters = new TreeSet<>(current.voters());
    for (Step step : steps) {
      if (step instanceof Step.AddVoter) {
        voters.add(step.member());
      } else {
        voters.remove(step.member());
      }
    }
    return voters.isEmpty() ? Reason.NO_VOTERS_LEFT : null;
  }

  private static void assertValid(Configuration configuration) {
    assertThat(configuration.voters()).isNotEmpty();
    assertThat(Collections.disjoint(configuration.learners(), configuration.voters())).isTrue();
    assertThat(Collections.disjoint(configuration.learners(), configuration.outgoing())).isTrue();
    assertThat(Collections.disjoint(configuration.learnersNext(), configuration.voters())).isTrue();
    assertThat(configuration.outgoing().containsAll(configuration.learnersNext())).isTrue();
  }

  private static void assertAltered(Configuration before, Alter change, Configuration after) {
    Configuration last = settled(after);
    for (Step step : change.steps()) {
      assertThat(last.isVoter(step.member())).isEqualTo(step instanceof Step.AddVoter);
      assertThat(last.isLearner(step.member())).isEqualTo(step instanceof Step.AddLearner);
    }
    Set<MemberId> moved = new TreeSet<>(before.voters());
    moved.removeAll(last.voters());
    Set<MemberId> added = new TreeSet<>(last.voters());
    added.removeAll(before.voters());
    moved.addAll(added);
    boolean canBeSimple = change.transition() == Transition.AUTOMATIC && moved.size() <= 1;
    assertThat(after.isJoint()).as("%s from %s", change, before).isEqualTo(!canBeSimple);
    if (after.isJoint()) {
      assertThat(after.outgoing()).isEqualTo(before.voters());
      assertThat(after.autoLeave()).isEqualTo(change.transition() != Transition.JOINT_EXPLICIT);
    }
    Set<MemberId> untouched = new TreeSet<>(before.members());
    change.steps().forEach(step -> untouched.remove(step.member()));
    for (MemberId member : untouched) {
      assertThat(last.isVoter(member)).isEqualTo(before.isVoter(member));
      assertThat(last.isLearner(member)).isEqualTo(before.isLearner(member));
    }
  }

  private static void assertLeftJoint(Configuration joint, Configuration after) {
    NavigableSet<MemberId> learners = new TreeSet<>(joint.learners());
    learners.addAll(joint.learnersNext());
    assertThat(after).isEqualTo(Configuration.of(joint.voters(), learners));
  }

  private static Alter randomChange(SplittableRandom random) {
    List<Step> steps = new ArrayList<>();
    Set<MemberId> named = new TreeSet<>();
    for (int count = random.nextInt(1, 4); count > 0; count--) {
      MemberId member = id(random.nextInt(1, 7));
      if (named.add(member)) {
        steps.add(
            switch (random.nextInt(3)) {
              case 0 -> new Step.AddVoter(member);
              case 1 -> new Step.AddLearner(member);
              default -> new Step.Remove(member);
            });
      }
    }
    return new Alter(steps, TRANSITIONS.get(random.nextInt(TRANSITIONS.size())));
  }

  /// A set of members and its complement must not be quorums of the two configurations.
  private static void assertQuorumsIntersect(Configuration before, Configuration after) {
    for (int set = 0; set < 64; set++) {
      int members = set;
      assertThat(hasQuorum(before, members) && hasQuorum(after, ~members))
          .as("%s and %s have quorums that do not intersect", before, after)
          .isFalse();
    }
  }

  private static boolean hasQuorum(Configuration configuration, int members) {
    return hasMajority(configuration.voters(), members)
        && (!configuration.isJoint() || hasMajority(configuration.outgoing(), members));
  }

  private static boolean hasMajority(Set<MemberId> voters, int members) {
    long present =
        voters.stream().filter(voter -> (members >> (voter.value() - 1) & 1) == 1).count();
    return 2 * present > voters.size();
  }

  private static Outcome change(Configuration from, Transition transition, Step... steps) {
    return ConfigChanger.apply(from, new Alter(Arrays.asList(steps), transition));
  }

  private static Configuration joint(
      NavigableSet<MemberId> voters,
      NavigableSet<MemberId> outgoing,
      NavigableSet<MemberId> learnersNext,
      boolean autoLeave) {
    return new Configuration(voters, outgoing, ids(), learnersNext, autoLeave);
  }

  private static NavigableSet<MemberId> ids(long... values) {
    NavigableSet<MemberId> ids = new TreeSet<>();
    for (long value : values) {
      ids.add(id(value));
    }
    return ids;
  }

  private static MemberId id(long value) {
    return new MemberId(value);
  }
}
