package io.kvorum.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.kvorum.proto.health.MemberHealth.Role;
import io.kvorum.replica.proto.peer.HealthReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// n1 decides, once per second. At first it leads in term 7, and n3 has the only higher priority.
class LeadershipPolicyTest {
  private static final String HEALTHY =
      """
      health { role: FOLLOWER state: 'serving' uptime_millis: 600000 }
      raft { term: 7 leader_id: 1 commit_index: 900 applied_index: 900 }
      """;

  private final Map<Integer, HealthReport.Builder> reports = new TreeMap<>();
  private final LeadershipPolicy policy = new LeadershipPolicy(1, true, 0);
  private int quorum = 2;
  private boolean isTransferring;
  private int second;

  LeadershipPolicyTest() {
    start(1, 4);
    start(2, 4);
    start(3, 9);
    elect(1, 7);
  }

  private void start(int id, int priority) {
    reports.put(id, HealthReport.newBuilder());
    change(id, HEALTHY);
    change(id, "health { member { id: %d } leader_priority: %d }".formatted(id, priority));
  }

  private void change(int id, String text) {
    try {
      TextFormat.merge(text, reports.getOrDefault(id, HealthReport.newBuilder()));
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(text, e);
    }
  }

  private void elect(int leader, int term) {
    reports.forEach((id, report) -> {
      report.getHealthBuilder().setRole(id == leader ? Role.LEADER : Role.FOLLOWER);
      report.getRaftBuilder().setLeaderId(leader).setTerm(term);
    });
  }

  /// Polls up to, but excluding, the second `end`, and returns the attempts as `n3@10`.
  private List<String> runUntil(int end) {
    List<String> attempts = new ArrayList<>();
    for (; second < end; second++) {
      Voters voters =
          new Voters(
              reports.values().stream().map(HealthReport.Builder::build).toList(),
              quorum,
              it -> it.getRaft().getAppliedIndex() < 800);
      policy
          .next(voters, isTransferring, Duration.ofSeconds(second).toNanos())
          .ifPresent(it -> attempts.add("n" + it.target().getId() + "@" + second));
    }
    return attempts;
  }

  @Test
  void higherPriority_healthyForTenSeconds_getsLeadership() {
    assertThat(runUntil(20)).containsExactly("n3@10");
  }

  @Test
  void noHigherPriority_timePasses_leadershipStays() {
    start(3, 1);

    assertThat(runUntil(600)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "health { state: 'checking' }",
        "health { uptime_millis: 9000 }",
        "raft { applied_index: 899 }",
        "raft { leader_id: 0 }",
        "disk { data_space { nearly_full: true } }",
        "disk { log_space { nearly_full: true } }"
      })
  void higherPriorityIsUnfit_timePasses_leadershipStays(String flaw) {
    change(3, flaw);

    assertThat(runUntil(600)).isEmpty();
    assertThat(policy.rank(3)).isLessThan(policy.rank(2));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"raft { applied_index: 799 }", "disk { data_space { nearly_full: true } }"})
  void higherPriorityIsUnhealthy_recovers_waitsTenMoreSeconds(String flaw) {
    runUntil(5);
    change(3, flaw);
    runUntil(20);

    start(3, 9);

    assertThat(runUntil(40)).containsExactly("n3@30");
  }

  @Test
  void higherPriority_crashesEveryFewSeconds_neverGetsLeadership() {
    while (second < 600) {
      start(3, 9);
      assertThat(runUntil(second + 9)).isEmpty();
      reports.remove(3);
      assertThat(runUntil(second + 1)).isEmpty();
    }
  }

  @Test
  void busyCluster_followerTrailsByLessThanAPoll_getsLeadership() {
    runUntil(10);

    change(1, "raft { commit_index: 950 }");

    assertThat(runUntil(11)).containsExactly("n3@10");
  }

  @Test
  void higherPriorityCannotWin_timePasses_attemptsBecomeRare() {
    assertThat(runUntil(3000))
        .containsExactly(
            "n3@10", "n3@40", "n3@100", "n3@220", "n3@460", "n3@940", "n3@1900", "n3@2860");
  }

  @Test
  void transferSucceeded_targetLosesLeadership_backoffStillApplies() {
    runUntil(11);
    elect(3, 8);
    runUntil(15);

    elect(1, 9);

    assertThat(runUntil(60)).containsExactly("n3@40");
  }

  @Test
  void longBackoff_halfAnHourWithoutAttempts_startsOver() {
    runUntil(1000);
    elect(3, 8);
    runUntil(3000);

    elect(1, 9);

    assertThat(runUntil(3040)).containsExactly("n3@3002", "n3@3032");
  }

  @Test
  void twoHigherPriorities_highestCannotWin_triesTheOther() {
    start(2, 6);

    assertThat(runUntil(20)).containsExactly("n3@10", "n2@11");
  }

  @Test
  void follower_winsAnElection_yieldsAfterTwoSeconds() {
    elect(2, 7);
    assertThat(runUntil(60)).isEmpty();

    elect(1, 8);

    assertThat(runUntil(70)).containsExactly("n3@62");
  }

  @Test
  void operatorChoseThisLeader_formerLeaderRestarts_leadershipStaysForTwoMinutes() {
    change(2, "raft { requested_leader_id: 1 requested_term: 7 }");
    runUntil(1);

    start(2, 4);

    assertThat(runUntil(130)).containsExactly("n3@120");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "requested_leader_id: 1 requested_term: 6",
        "requested_leader_id: 3 requested_term: 7"
      })
  void requestForAnotherTermOrMember_timePasses_isIgnored(String request) {
    change(2, "raft { " + request + " }");

    assertThat(runUntil(20)).containsExactly("n3@10");
  }

  @Test
  void anotherTransferIsPending_itEnds_transfersOnlyThen() {
    isTransferring = true;
    assertThat(runUntil(15)).isEmpty();

    isTransferring = false;

    assertThat(runUntil(20)).containsExactly("n3@15");
  }

  @Test
  void noQuorumResponds_timePasses_leadershipStays() {
    quorum = 4;

    assertThat(runUntil(60)).isEmpty();
  }

  @Test
  void fitVoters_ranked_followTheirPriorities() {
    runUntil(11);

    assertThat(List.of(policy.rank(2), policy.rank(3))).containsExactly(4, 9);
  }
}
