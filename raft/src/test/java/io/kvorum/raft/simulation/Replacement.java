package io.kvorum.raft.simulation;

import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.ConfigChange.Step;
import io.kvorum.raft.membership.MemberId;
import java.util.List;

/// The membership change that removes `target` and adds the learner `successor` (raft-M16).
record Replacement(MemberId target, MemberId successor) {
  ConfigChange change() {
    return new ConfigChange.Alter(
        List.of(new Step.Remove(target), new Step.AddLearner(successor)),
        ConfigChange.Transition.AUTOMATIC);
  }
}
