package io.kvorum.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.peer.PeerBroadcaster.MemberResponse;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.replica.proto.storage.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The first member warms up.
class ServingPeersTest {
  private static ServingPeers peers(String states, long requestsPerSecond) {
    List<MemberResponse<HealthReport>> members = new ArrayList<>();
    for (String state : ("warming_up " + states).trim().split(" ", -1)) {
      HealthReport.Builder report = HealthReport.newBuilder();
      boolean serves = List.of("stalled", "learner", "full").contains(state);
      report.getHealthBuilder().setState(serves ? "serving" : state);
      report.getHealthBuilder().getMemberBuilder().setId(members.size() + 1);
      report.getDiskBuilder().setStalledMillis(state.equals("stalled") ? 3000 : 0);
      report.getDiskBuilder().getDataSpaceBuilder().setNearlyFull(state.equals("full"));
      report.setRequestsPerSecond(requestsPerSecond);
      Member.Builder member =
          Member.newBuilder().setId(members.size() + 1).setLearner(state.equals("learner"));
      members.add(
          new MemberResponse<>(
              member.build(),
              state.equals("down") ? Optional.empty() : Optional.of(report.build())));
    }
    return new ServingPeers(new ClusterReport("n1", members));
  }

  @ParameterizedTest
  @CsvSource({
    "'', false",
    "serving, false",
    "serving serving, true",
    "serving down, false",
    "serving stopping, false",
    "serving stalled, false",
    "serving warming_up, false",
    "serving learner, false",
    "serving serving serving down, true",
    "serving serving warming_up catching_up, false"
  })
  void others_inTheseStates_areAQuorumOnlyIfEnoughVotersServe(String states, boolean expected) {
    assertThat(peers(states, 0).areQuorum()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"24, false", "25, true"})
  void twoOthers_atThisRateEach_areBusyFromFiftyInAll(long rate, boolean expected) {
    assertThat(peers("serving serving", rate).areBusy()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"full serving, 3", "stalled serving, 3", "full full, 0"})
  void successor_isAServingVoterWithRoom(String states, long expected) {
    assertThat(peers(states, 0).successor().map(it -> it.value()).orElse(0L)).isEqualTo(expected);
  }
}
