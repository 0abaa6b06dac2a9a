package io.kvorum.replica.integrity;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.HashVote.Verdict;
import io.kvorum.replica.state.StateHashes.Sample;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Gives the lifecycle simulator access to one process's [HashPoll] and [DivergencePolicy].
public final class DivergenceRules {
  private DivergencePolicy policy = new DivergencePolicy(true, 0);

  /// See [HashPoll].
  public record Poll(
      MemberId self,
      Set<MemberId> voters,
      Set<MemberId> copies,
      Map<MemberId, List<Sample>> samples) {
    private HashPoll real() {
      return new HashPoll(self, voters, copies, samples.getOrDefault(self, List.of()), samples);
    }

    public Verdict verdict() {
      return real().compare().verdict();
    }

    public boolean confirms(long index) {
      return real().compare().confirms(index);
    }

    public boolean allowsSnapshot(MemberId receiver, boolean isAlarmActive) {
      return real().allowsSnapshot(receiver, isAlarmActive);
    }
  }

  public void act(Verdict verdict, int voterCount, Runnable repair, Runnable raiseAlarm) {
    DivergencePolicy.Decision decision = policy.decide(verdict, voterCount, false);
    policy = decision.next();
    switch (decision.action()) {
      case NONE -> {}
      case REPAIR -> repair.run();
      case ALARM_FOR_SELF, ALARM_FOR_CLUSTER -> raiseAlarm.run();
    }
  }
}
