package io.kvorum.raft.simulation;

import io.kvorum.raft.Input;
import io.kvorum.raft.Ready.RoleChange;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Checks that a leader keeps leading while it has two-way connectivity with a quorum, regardless
/// of other partitions (spec/raft.md §4.2). Applies only when partitions are the only fault.
final class LeaderStabilityChecker {
  /// How long links must have worked before a leader can rely on them.
  private static final int GRACE_TIMEOUTS = 3;

  /// @param quorum the quorum, including the leader
  private record StableLeader(MemberProcess leader, long term, List<MemberId> quorum) {}

  private final World world;
  private final long graceMicros;
  // Null while no leader can rely on its links.
  private @Nullable StableLeader stableLeader;

  /// Even a normal disk is occasionally slow enough to trigger a leadership transfer (raft-H3).
  private long exemptUntilMicros;

  LeaderStabilityChecker(World world) {
    this.world = world;
    long timeoutTicks = world.profile().options().election().timeoutTicks();
    this.graceMicros = GRACE_TIMEOUTS * timeoutTicks * Profile.TICK_MICROS;
  }

  void onStepped(MemberProcess process, Input input) {
    if (!world.profile().requiresStableLeader()) {
      return;
    }
    if (process.core.currentRole().role() == RoleKind.LEADER
        && process.core.diskLatencyTicks() >= world.profile().options().election().timeoutTicks()) {
      exemptUntilMicros = world.nowMicros() + graceMicros;
    }
    if (world.nowMicros() < exemptUntilMicros) {
      stableLeader = null;
      return;
    }
    StableLeader now = stableLeader;
    if (now != null && now.leader().equals(process)) {
      requireStillLeader(now);
    }
    if (input instanceof Input.Tick && process.core.currentRole().role() == RoleKind.LEADER) {
      findStableQuorum(process);
    }
  }

  private void requireStillLeader(StableLeader now) {
    RoleChange role = now.leader().core.currentRole();
    boolean stillLeads = role.role() == RoleKind.LEADER && role.term() == now.term();
    SimulationFailureException.check(
        stillLeads || !areConnected(now.leader(), now.quorum(), 0),
        "raft-I24",
        "%s no longer leads term %d, although it reaches %s",
        now.leader(),
        now.term(),
        now.quorum());
    if (!stillLeads) {
      stableLeader = null;
    }
  }

  /// Finds a quorum that the leader can rely on. There is none if a member with a higher term can
  /// reach it, since that would end its term (raft-T2).
  private void findStableQuorum(MemberProcess leader) {
    long term = leader.core.currentRole().term();
    List<MemberId> quorum =
        leader.configuration().members().stream()
            .filter(member -> areConnected(leader, List.of(member), graceMicros))
            .toList();
    boolean isStable =
        Quorum.of(leader.configuration()).hasQuorum(quorum::contains)
            && world.running().stream().allMatch(other -> other.core.currentRole().term() <= term)
            && quorum.stream().allMatch(member -> follows(member, leader));
    if (isStable) {
      if (quorum.size() < leader.configuration().members().size()) {
        world.coverage().hit(CoveragePoint.LEADER_STABLE_DURING_PARTITION);
      }
      stableLeader = new StableLeader(leader, term, quorum);
    } else if (stableLeader != null && stableLeader.leader().equals(leader)) {
      stableLeader = null;
    }
  }

  private boolean follows(MemberId member, MemberProcess leader) {
    return world
        .host(member)
        .process()
        .flatMap(process -> process.core.currentRole().leader())
        .filter(leader.id()::equals)
        .isPresent();
  }

  private boolean areConnected(MemberProcess leader, List<MemberId> members, long forMicros) {
    return members.stream()
        .allMatch(member ->
            world.network().connectedSinceMicros(leader.id(), member)
                <= world.nowMicros() - forMicros);
  }
}
