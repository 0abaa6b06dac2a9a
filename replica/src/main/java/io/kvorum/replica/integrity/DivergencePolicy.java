package io.kvorum.replica.integrity;

import io.kvorum.raft.recovery.HashVote.Verdict;

/// Decides what a member does about a series of verdicts (decision 19).
///
/// @param splitCount the number of consecutive checks that ended in [Verdict#SPLIT]
record DivergencePolicy(boolean autoRepair, int splitCount) {
  /// Gives a voter that is restarting or catching up the time to break the tie.
  static final int MAX_SPLITS = 6;

  private static final int MIN_VOTERS_FOR_REPAIR = 3;

  enum Action {
    NONE,
    /// Stop serving, so that the state can be replaced.
    REPAIR,
    /// Raise CORRUPT for this member, which is known to be wrong.
    ALARM_FOR_SELF,
    /// Raise CORRUPT without naming a member.
    ALARM_FOR_CLUSTER
  }

  /// @param next the policy for the next check
  record Decision(Action action, DivergencePolicy next) {}

  /// @param isAltered whether the scrub has found this member's data altered
  Decision decide(Verdict verdict, int voterCount, boolean isAltered) {
    int splits = verdict == Verdict.SPLIT ? Math.min(splitCount + 1, MAX_SPLITS) : 0;
    Action alarm = isAltered ? Action.ALARM_FOR_SELF : Action.ALARM_FOR_CLUSTER;
    Action action =
        switch (verdict) {
          case CONFIRMED, UNCONFIRMED -> Action.NONE;
          case SPLIT -> splits == MAX_SPLITS ? alarm : Action.NONE;
          case OUTVOTED ->
              autoRepair && voterCount >= MIN_VOTERS_FOR_REPAIR
                  ? Action.REPAIR
                  : Action.ALARM_FOR_SELF;
        };
    return new Decision(action, new DivergencePolicy(autoRepair, splits));
  }
}
