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
import org.junit.jupiter.api.Test;

class LeadershipTransferManagerTest {
  private static final MemberId SELF = new MemberId(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  /// raft-H5
  @Test
  void longestConnectedVoterIsStalled_leaderShutsDown_transfersToAnother() {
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
    FakeRaftStatus status = new FakeRaftStatus(SELF);
    status.becomeLeader(4);
    RecordingLeaderOperations raft = new RecordingLeaderOperations(status);
    raft.stalled.add(new MemberId(2));

    new LeadershipTransferManager(SELF, raft, () -> cluster, connections, TIMEOUT)
        .transferBeforeShutdown(TIMEOUT, Duration.ofMillis(1));

    assertThat(raft.transferTargets).containsExactly(new MemberId(3));
  }
}
