package io.kvorum.replica.membership;

import static io.kvorum.raft.peer.PeerListener.Direction.INCOMING;
import static io.kvorum.raft.peer.PeerListener.Direction.OUTGOING;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.FakeRaftStatus;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.peer.PeerConnectionTracker;
import io.kvorum.replica.peer.RecordingLeaderOperations;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.Optional;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.Test;

class LeadershipTransferManagerTest {
  private static final MemberId SELF = new MemberId(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final FakeRaftStatus status = new FakeRaftStatus(SELF);
  private final RecordingLeaderOperations raft = new RecordingLeaderOperations(status);
  private final LeadershipTransferManager transfers;

  /// Member 1 leads in term 4, and member 2 has been connected for longer than member 3.
  LeadershipTransferManagerTest() {
    ManualClock clock = new ManualClock();
    PeerConnectionTracker connections = new PeerConnectionTracker(clock);
    Membership.Builder members = Membership.newBuilder().addMembers(Member.newBuilder().setId(1));
    for (long id = 2; id <= 3; id++) {
      members.addMembers(Member.newBuilder().setId(id));
      connections.onConnected(new MemberId(id), INCOMING);
      connections.onConnected(new MemberId(id), OUTGOING);
      clock.advance(Duration.ofMinutes(1));
    }
    ClusterState cluster = new ClusterState(Alarms.NONE, members.build(), Optional.empty());
    status.becomeLeader(4);
    transfers = new LeadershipTransferManager(SELF, raft, () -> cluster, connections, TIMEOUT);
  }

  /// raft-H5
  @Test
  void longestConnectedVoterIsStalled_leaderShutsDown_transfersToAnother() {
    raft.stalled.add(new MemberId(2));

    shutDown(_ -> 0);

    assertThat(raft.transferTargets).containsExactly(new MemberId(3));
  }

  @Test
  void equalRanks_leaderShutsDown_transfersToTheLongestConnected() {
    shutDown(_ -> 7);

    assertThat(raft.transferTargets).containsExactly(new MemberId(2));
  }

  @Test
  void differentRanks_leaderShutsDown_transfersToTheHighest() {
    shutDown(member -> member.value() == 3 ? 7 : 0);

    assertThat(raft.transferTargets).containsExactly(new MemberId(3));
  }

  @Test
  void operatorMovesLeader_automaticTransferFollows_onlyTheRequestIsRemembered() {
    var _ = transfers.moveLeader(new MemberId(3));

    var _ = transfers.transferTo(new MemberId(2));

    assertThat(transfers.latestRequest())
        .contains(new LeadershipTransferManager.Request(new MemberId(3), 5));
  }

  private void shutDown(ToIntFunction<MemberId> rank) {
    transfers.transferBeforeShutdown(rank, Duration.ofMillis(1));
  }
}
