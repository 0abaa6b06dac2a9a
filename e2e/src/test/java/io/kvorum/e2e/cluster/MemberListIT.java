package io.kvorum.e2e.cluster;

import static io.kvorum.common.PortReservations.loopbackPort;
import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A restarted member must not list the older memberships through which it replays its log.
@Tag("full")
class MemberListIT {
  private static final int RESTARTS = 3;

  @TempDir private Path directory;

  @ParameterizedTest(name = "killed: {0}")
  @ValueSource(booleans = {false, true})
  void learnerReplaced_soleVoterRestarted_firstSerializableListIsCurrent(boolean isKilled)
      throws Exception {
    try (Cluster cluster = Cluster.builder(directory).size(1).start()) {
      ClusterMember voter = cluster.leader();
      long voterId = voter.id();
      long learnerId = addLearner(voter);

      for (int i = 0; i < RESTARTS; i++) {
        var removal = MemberRemoveRequest.newBuilder().setID(learnerId).build();
        var _ = voter.cluster().memberRemove(removal);
        learnerId = addLearner(voter);
        if (isKilled) {
          voter.kill();
        } else {
          voter.stop();
        }
        voter.start();

        assertThat(awaitFirstList(voter))
            .extracting(Member::getID)
            .containsExactlyInAnyOrder(voterId, learnerId);
        voter.awaitHealthy();
      }
    }
  }

  private static long addLearner(ClusterMember voter) throws IOException {
    String peerUrl = "http://127.0.0.1:" + loopbackPort();
    var request = MemberAddRequest.newBuilder().addPeerURLs(peerUrl).setIsLearner(true).build();
    return voter.cluster().memberAdd(request).getMember().getID();
  }

  private static List<Member> awaitFirstList(ClusterMember member) {
    return await("a response to MemberList")
        .ignoreExceptionsMatching(e -> Status.fromThrowable(e).getCode() == Status.Code.UNAVAILABLE)
        .until(() -> listOnNewChannel(member), Objects::nonNull);
  }

  /// A reused channel would back off after a refused connection, and miss the member's startup.
  private static List<Member> listOnNewChannel(ClusterMember member) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(member.endpoint(), InsecureChannelCredentials.create()).build();
    try {
      return ClusterGrpc.newBlockingStub(channel)
          .withDeadlineAfter(Duration.ofMinutes(1))
          .memberList(MemberListRequest.getDefaultInstance())
          .getMembersList();
    } finally {
      channel.shutdownNow();
    }
  }
}
