package io.kvorum.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.lifecycle.LifecycleEvent.CheckStarted;
import io.kvorum.server.lifecycle.LifecycleEvent.DirectoryEmpty;
import io.kvorum.server.lifecycle.LifecycleEvent.DirectoryStale;
import io.kvorum.server.lifecycle.LifecycleEvent.MemberFailed;
import io.kvorum.server.lifecycle.LifecycleEvent.MemberRemoved;
import io.kvorum.server.lifecycle.LifecycleEvent.RaftProgress;
import io.kvorum.server.lifecycle.LifecycleEvent.Ready;
import io.kvorum.server.lifecycle.LifecycleEvent.Recovered;
import io.kvorum.server.lifecycle.LifecycleEvent.RepairLimitReached;
import io.kvorum.server.lifecycle.LifecycleEvent.StepStarted;
import io.kvorum.server.lifecycle.LifecycleEvent.StopRequested;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Drives the transitions in virtual time.
class ServerStateTest {
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);
  private static final MemberFailed DAMAGE =
      new MemberFailed(FailureKind.DAMAGED_STORE, true, true);
  private static final MemberFailed LOST_LOG = new MemberFailed(FailureKind.LOST_LOG, true, true);
  private static final List<LifecycleEvent> ALL_EVENTS =
      List.of(
          new StepStarted("step"),
          new DirectoryEmpty(),
          new DirectoryStale(),
          new LifecycleEvent.DirectoryChanged(),
          leaderless(0),
          leaderless(5_000),
          led(5_000),
          rejected(),
          new CheckStarted("check"),
          new LifecycleEvent.WarmUpStarted(),
          new Ready(),
          DAMAGE,
          LOST_LOG,
          new MemberFailed(FailureKind.DISK_FULL, true, true),
          new RepairLimitReached("limit"),
          new LifecycleEvent.QuarantineLimitReached("limit"),
          new Recovered(),
          new MemberRemoved(),
          new StopRequested());

  private static RaftProgress progress(long millis, boolean hasLeader, List<String> rejections) {
    return new RaftProgress(
        Duration.ofMillis(millis).toNanos(),
        ELECTION_TIMEOUT,
        hasLeader,
        1,
        3,
        17,
        rejections,
        List.of(),
        false,
        false,
        0);
  }

  private static RaftProgress leaderless(long millis) {
    return progress(millis, false, List.of());
  }

  private static RaftProgress led(long millis) {
    return progress(millis, true, List.of());
  }

  private static RaftProgress rejected() {
    return progress(0, false, List.of("store replaced", "store replaced"));
  }

  /// Returns the name of the state after each event.
  private static List<String> trace(LifecycleEvent... events) {
    List<String> names = new ArrayList<>();
    ServerState state = ServerState.initial();
    for (LifecycleEvent event : events) {
      state = state.next(event);
      names.add(state.name());
    }
    return names;
  }

  private static Set<ServerState> reachableStates() {
    Set<ServerState> states = new HashSet<>(Set.of(ServerState.initial()));
    while (states.addAll(
        states.stream().flatMap(state -> ALL_EVENTS.stream().map(state::next)).toList())) {
      // until no event leads to a new state
    }
    return states;
  }

  @Test
  void ordinaryRestart_leaderFoundInTime_neverWaitsForAQuorum() {
    assertThat(trace(leaderless(0), leaderless(999), led(1_050), leaderless(2_049), new Ready()))
        .containsExactly("catching_up", "catching_up", "catching_up", "catching_up", "serving");
  }

  @Test
  void noLeader_electionTimeoutElapses_waitsUntilThereIsOne() {
    assertThat(
            trace(leaderless(300), leaderless(1_300), leaderless(60_000), led(60_100), new Ready()))
        .containsExactly(
            "catching_up", "waiting_for_quorum", "waiting_for_quorum", "catching_up", "serving");
  }

  @Test
  void waitingForAQuorum_described_namesVotersAndIndex() {
    assertThat(ServerState.initial().next(leaderless(0)).next(leaderless(1_000)).description())
        .startsWith("waiting for a quorum")
        .contains("1 of 3 voting members", "Raft index 17");
  }

  @Test
  void serving_leaderLost_keepsServing() {
    assertThat(trace(new Ready(), leaderless(0), leaderless(60_000))).containsOnly("serving");
  }

  @Test
  void staleDirectory_replaced_joinsAsANewMember() {
    assertThat(trace(new DirectoryStale(), new DirectoryEmpty(), led(0), new Ready()))
        .containsExactly("replacing", "bootstrapping", "catching_up", "serving");
  }

  @Test
  void damage_whileStarting_lateEventsDoNotEndTheRepair() {
    assertThat(trace(DAMAGE, led(0), new Ready(), new Recovered()))
        .containsExactly("repairing", "repairing", "repairing", "checking");
  }

  @Test
  void repair_findsTheLogLost_escalatesOnlyOnce() {
    assertThat(trace(DAMAGE, LOST_LOG, LOST_LOG))
        .containsExactly("repairing", "replacing", "failed");
    assertThat(trace(DAMAGE, DAMAGE)).containsExactly("repairing", "failed");
  }

  @ParameterizedTest
  @EnumSource(FailureKind.class)
  void recoveriesOff_anyFailure_isFatal(FailureKind kind) {
    assertThat(trace(new Ready(), new MemberFailed(kind, false, false))).endsWith("failed");
  }

  @Test
  void anySequenceOfEvents_explored_reachesEveryStateAndNeverLeavesAFinalOne() {
    Set<ServerState> states = reachableStates();

    assertThat(states.stream().map(ServerState::name).distinct())
        .containsExactlyInAnyOrderElementsOf(ServerState.names());
    for (ServerState state : states) {
      for (LifecycleEvent event : ALL_EVENTS) {
        ServerState next = state.next(event);
        assertThat(next.isServing() && !state.isServing())
            .as("%s serves after %s", state, event)
            .isEqualTo(
                event instanceof Ready
                    && next instanceof ServerState.Serving
                    && !state.isServing());
        if (List.of("stopping", "failed", "removed").contains(state.name())) {
          assertThat(next.name()).isIn("stopping", "failed", "removed");
        }
      }
    }
  }

  @Test
  void rejectedByAMinority_withoutLeader_waitsAndIsNotToldToMoveItsData() {
    List<String> one = List.of("different incarnation");

    ServerState state =
        ServerState.initial().next(progress(0, false, one)).next(progress(5_000, false, one));

    assertThat(state.description())
        .contains("waiting for a quorum", "different incarnation")
        .doesNotContain("move");
  }
}
