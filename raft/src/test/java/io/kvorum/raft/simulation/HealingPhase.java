package io.kvorum.raft.simulation;

import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import java.util.List;

/// The first fault-free phase of a run with replacement or repair. All hosts are up and connected.
/// As long as a majority of the voters is healthy, every other member must become healthy again,
/// and every replacement a voter, without an operator (raft-I29, spec/raft.md §4.2).
final class HealingPhase {
  /// Voters are replaced one after another, so the deadline restarts whenever one has recovered.
  private static final int HEALING_TIMEOUTS = 60;

  /// Time for snapshots, and for logs that catch up entry by entry.
  private static final int CATCH_UP_TICKS = 600;

  private final World world;
  private int initiallyUnhealed;
  private int fewestUnhealed = Integer.MAX_VALUE;
  private long deadlineMicros;
  private long nextCheckMicros;

  HealingPhase(World world) {
    this.world = world;
  }

  void begin() {
    world.stopFaults();
    world.network().healCuts();
    initiallyUnhealed = findUnhealed().size();
    List.copyOf(world.hosts()).forEach(world.processes()::restore);
  }

  /// Whether nothing is left that the members could heal. Fails after the deadline.
  boolean isFinished() {
    if (world.nowMicros() < nextCheckMicros) {
      return false;
    }
    nextCheckMicros = world.nowMicros() + Profile.TICK_MICROS;
    List<MemberId> unhealed = findUnhealed();
    if (unhealed.isEmpty()) {
      if (initiallyUnhealed == 1) {
        world.coverage().hit(CoveragePoint.HEALED_ONE_MEMBER);
      } else if (initiallyUnhealed > 1) {
        world.coverage().hit(CoveragePoint.HEALED_SEVERAL_MEMBERS);
      }
      return true;
    }
    if (!world.possibleConfigurations().stream().allMatch(this::hasHealthyMajority)) {
      world.coverage().hit(CoveragePoint.UNHEALED_WITHOUT_MAJORITY);
      return true;
    }
    if (unhealed.size() < fewestUnhealed) {
      fewestUnhealed = unhealed.size();
      deadlineMicros =
          world.nowMicros()
              + HEALING_TIMEOUTS * world.profile().electionTimeoutMicros()
              + CATCH_UP_TICKS * Profile.TICK_MICROS;
    }
    SimulationFailureException.check(
        world.nowMicros() < deadlineMicros, "raft-I29", "%s do not heal in the calm", unhealed);
    return false;
  }

  /// The others must be able to proceed without a removed member that has stopped.
  private boolean hasHealthyMajority(Configuration configuration) {
    return Quorum.of(configuration)
        .hasQuorum(member -> world.host(member).isHealthy() || world.host(member).isRetired);
  }

  private List<MemberId> findUnhealed() {
    Configuration latest = world.checkers().memberships().latest();
    // A member with an unconfirmed snapshot has no vote on hashes. If the rest cannot outvote a
    // damaged member, only an operator can repair it.
    boolean canRepair =
        2
                * latest.voters().stream()
                    .map(world::host)
                    .filter(host -> host.isHealthy() && !host.isCopy())
                    .count()
            > latest.voters().size();
    // Voters are replaced one at a time.
    boolean isReplacementStuck =
        !canRepair
            && latest.members().stream()
                .filter(world.checkers().replacements()::isStandIn)
                .anyMatch(member -> world.host(member).needsRepair);
    // Only an operator leaves an explicit joint configuration, and it blocks all other changes.
    boolean canReplace =
        world.profile().replacesMembers()
            && world.canAddHost()
            && (!latest.isJoint() || latest.autoLeave())
            && !isReplacementStuck;
    return latest.members().stream()
        .filter(member -> {
          Host host = world.host(member);
          if (host.isLost || host.isVacant) {
            return canReplace;
          }
          if (host.needsRepair || (host.isOperable() && !host.isHealthy())) {
            return canRepair;
          }
          return canReplace && world.checkers().replacements().isStandIn(member);
        })
        .toList();
  }
}
