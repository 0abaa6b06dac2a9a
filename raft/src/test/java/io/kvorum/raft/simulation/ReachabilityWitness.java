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
final class ReachabilityWitness {
  /// How long links must have worked before a leader can rely on them.
  private static final int PATIENCE_TIMEOUTS = 3;

  /// @param reached the quorum, including the leader
  private record Secured(MemberProcess leader, long term, List<MemberId> reached) {}

  private final World world;
  private final long patienceMicros;
  // Null while no leader can rely on its links.
  private @Nullable Secured secured;

  /// Even a normal disk is occasionally slow enough to trigger a leadership transfer (raft-H3).
  private long excusedUntilMicros;

  ReachabilityWitness(World world) {
    this.world = world;
    long timeoutTicks = world.profile().options().election().timeoutTicks();
    this.patienceMicros = PATIENCE_TIMEOUTS * timeoutTicks * Profile.TICK_MICROS;
  }

  void stepped(MemberProcess process, Input input) {
    if (!world.profile().sparesLeaders()) {
      return;
    }
    if (process.core.roleNow().role() == RoleKind.LEADER
        && process.core.diskLatencyTicks() >= world.profile().options().election().timeoutTicks()) {
      excusedUntilMicros = world.nowMicros() + patienceMicros;
    }
    if (world.nowMicros() < excusedUntilMicros) {
      secured = null;
      return;
    }
    Secured now = secured;
    if (now != null && now.leader().equals(process)) {
      requireLeading(now);
    }
    if (input instanceof Input.Tick && process.core.roleNow().role() == RoleKind.LEADER) {
      look(process);
    }
  }

  private void requireLeading(Secured now) {
    RoleChange role = now.leader().core.roleNow();
    boolean leadsOn = role.role() == RoleKind.LEADER && role.term() == now.term();
    Violation.unless(
        leadsOn || !areWhole(now.leader(), now.reached(), 0),
        "raft-I24",
        "%s no longer leads term %d, although it reaches %s",
        now.leader(),
        now.term(),
        now.reached());
    if (!leadsOn) {
      secured = null;
    }
  }

  /// Finds a quorum that the leader can rely on. There is none if a member with a higher term can
  /// reach it, since that would end its term (raft-T2).
  private void look(MemberProcess leader) {
    long term = leader.core.roleNow().term();
    List<MemberId> reached =
        leader.configuration().members().stream()
            .filter(member -> areWhole(leader, List.of(member), patienceMicros))
            .toList();
    boolean isSure =
        Quorum.of(leader.configuration()).isReachedBy(reached::contains)
            && world.running().stream().allMatch(other -> other.core.roleNow().term() <= term)
            && reached.stream().allMatch(member -> follows(member, leader));
    if (isSure) {
      if (reached.size() < leader.configuration().members().size()) {
        world.coverage().saw(Sometimes.LEADER_SURE_ALTHOUGH_CUT);
      }
      secured = new Secured(leader, term, reached);
    } else if (secured != null && secured.leader().equals(leader)) {
      secured = null;
    }
  }

  private boolean follows(MemberId member, MemberProcess leader) {
    return world
        .host(member)
        .process()
        .flatMap(process -> process.core.roleNow().leader())
        .filter(leader.id()::equals)
        .isPresent();
  }

  private boolean areWhole(MemberProcess leader, List<MemberId> members, long forMicros) {
    return members.stream()
        .allMatch(
            member ->
                world.network().wholeSinceMicros(leader.id(), member)
                    <= world.nowMicros() - forMicros);
  }
}
