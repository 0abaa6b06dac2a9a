package io.kvorum.raft.simulation;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/// The final, fault-free phase of a run. A subset of members that is a quorum of every
/// configuration is running and connected, and must converge within a deadline (raft-I24,
/// spec/raft.md §4.2).
final class LivenessPhase {
  private static final int CONVERGENCE_TIMEOUTS = 20;
  private static final int STABLE_TIMEOUTS = 10;

  /// A leadership transfer requested before this phase can still complete within this time.
  private static final int TRANSFER_TIMEOUTS = 2;

  /// Time for snapshots, and for logs that catch up entry by entry.
  private static final int CATCH_UP_TICKS = 400;

  private final World world;
  private final RandomGenerator random;
  private final long timeoutMicros;
  private final TreeSet<MemberId> liveMembers = new TreeSet<>();

  /// The members of the converged group and the latest put of each.
  private final Map<MemberProcess, Long> converged = new LinkedHashMap<>();

  private final List<Long> reads = new ArrayList<>();
  private long deadlineMicros;
  private long undisturbedMicros;
  private long stableUntilMicros;
  private long convergedTerm;
  private long nextCheckMicros;

  LivenessPhase(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
    this.timeoutMicros = world.profile().electionTimeoutMicros();
  }

  /// Stops injecting faults. Returns false if the group cannot recover because a change requires a
  /// member that lost its disk. A stopped, removed member does not count: the others must be able
  /// to proceed without it.
  boolean begin() {
    world.stopFaults();
    world.network().healCuts();
    List<Configuration> configurations = world.possibleConfigurations();
    for (Configuration configuration : configurations) {
      liveMembers.addAll(configuration.members());
    }
    liveMembers.removeIf(member -> !world.host(member).isOperable());
    if (!isQuorumOf(configurations)) {
      return false;
    }
    excludeSomeMembers(configurations);
    for (Host host : world.hosts()) {
      if (liveMembers.contains(host.id)) {
        world.processes().restore(host);
      } else {
        liveMembers.forEach(member -> partition(host.id, member));
      }
    }
    undisturbedMicros = world.nowMicros() + TRANSFER_TIMEOUTS * timeoutMicros;
    deadlineMicros =
        world.nowMicros()
            + CONVERGENCE_TIMEOUTS * timeoutMicros
            + CATCH_UP_TICKS * Profile.TICK_MICROS;
    return true;
  }

  private boolean isQuorumOf(List<Configuration> configurations) {
    return configurations.stream()
        .allMatch(configuration ->
            Quorum.of(configuration)
                .hasQuorum(member -> liveMembers.contains(member) || world.host(member).isRetired));
  }

  private void excludeSomeMembers(List<Configuration> configurations) {
    for (MemberId member : List.copyOf(liveMembers)) {
      if (random.nextInt(3) == 0) {
        liveMembers.remove(member);
        if (isQuorumOf(configurations)) {
          world.coverage().hit(CoveragePoint.CONVERGED_WITH_SUBSET);
        } else {
          liveMembers.add(member);
        }
      }
    }
  }

  private void partition(MemberId outside, MemberId inside) {
    world.network().cut(outside, inside);
    world.network().cut(inside, outside);
  }

  /// Whether the group has converged and remained stable. Fails after the deadline.
  boolean isFinished() {
    if (world.nowMicros() < nextCheckMicros) {
      return false;
    }
    nextCheckMicros = world.nowMicros() + Profile.TICK_MICROS;
    if (!converged.keySet().stream().allMatch(world::isRunning)) {
      restartWait();
    }
    if (world.running().stream().anyMatch(this::isStalledLiveMember)) {
      undisturbedMicros = world.nowMicros() + TRANSFER_TIMEOUTS * timeoutMicros; // raft-H3
    }
    String problem = convergenceProblem();
    if (stableUntilMicros == 0) {
      if (problem.isEmpty() && world.nowMicros() >= undisturbedMicros) {
        onConverged();
      }
    } else {
      converged.replaceAll(this::retryIfRejected);
      SimulationFailureException.check(
          leader().map(one -> one.observedState.role.term()).orElse(0L) == convergedTerm,
          "raft-I24",
          "the term %d ends in the calm: %s",
          convergedTerm,
          problem);
      if (problem.isEmpty() && world.nowMicros() > stableUntilMicros) {
        requireAvailability();
        world.coverage().hit(CoveragePoint.CONVERGED);
        return true;
      }
    }
    SimulationFailureException.check(
        world.nowMicros() < deadlineMicros, "raft-I24", "not settled in the calm: %s", problem);
    return false;
  }

  private boolean isStalledLiveMember(MemberProcess process) {
    return liveMembers.contains(process.id())
        && process.core.diskLatencyTicks() * Profile.TICK_MICROS >= timeoutMicros;
  }

  /// Restarts the wait for convergence after a process died in this phase, which happens when an
  /// earlier disk error surfaces late.
  private void restartWait() {
    converged.clear();
    reads.clear();
    stableUntilMicros = 0;
    deadlineMicros = world.nowMicros() + CONVERGENCE_TIMEOUTS * timeoutMicros;
  }

  private void onConverged() {
    convergedTerm = leader().orElseThrow().observedState.role.term();
    stableUntilMicros = world.nowMicros() + STABLE_TIMEOUTS * timeoutMicros;
    deadlineMicros = stableUntilMicros + CONVERGENCE_TIMEOUTS * timeoutMicros;
    var members = leader().orElseThrow().configuration().members();
    for (MemberId outside : liveMembers) {
      if (!members.contains(outside)) { // its peers would reject it (raft-M11)
        members.forEach(member -> partition(outside, member));
      }
    }
    for (MemberId member : members) {
      if (liveMembers.contains(member)) {
        MemberProcess process = world.host(member).process().orElseThrow();
        converged.put(process, world.clients().put(process));
        reads.add(world.clients().read(process));
      }
    }
  }

  /// Retries a rejected put, as a client would. Rejections in this phase are transient.
  private long retryIfRejected(MemberProcess process, long token) {
    return world.clients().isRejected(token) ? world.clients().put(process) : token;
  }

  private void requireAvailability() {
    converged.forEach((process, token) ->
        SimulationFailureException.check(
            world.clients().isApplied(token),
            "raft-I24",
            "%s applies no put in the calm, the last one was %d",
            process,
            token));
    for (long token : reads) {
      SimulationFailureException.check(
          !world.clients().isReadPending(token), "raft-I24", "read %d has no verdict", token);
    }
  }

  private Optional<MemberProcess> leader() {
    MemberProcess found = null;
    for (MemberId member : liveMembers) {
      MemberProcess process = world.host(member).process().orElse(null);
      if (process != null
          && process.core.currentRole().role() == RoleKind.LEADER
          && (found == null
              || process.observedState.role.term() > found.observedState.role.term())) {
        found = process;
      }
    }
    return Optional.ofNullable(found);
  }

  /// Describes why the group has not converged, or returns an empty string if it has.
  private String convergenceProblem() {
    Optional<MemberProcess> leader = leader();
    if (leader.isEmpty()) {
      return "nobody leads";
    }
    Configuration configuration = leader.get().configuration();
    if (configuration.autoLeave()) {
      return "the joint configuration is not left";
    }
    for (MemberId member : configuration.members()) {
      if (!liveMembers.contains(member)) {
        continue;
      }
      MemberProcess process = world.host(member).process().orElse(null);
      if (process == null) {
        return member + " is down";
      }
      if (process.observedState.role.term() != leader.get().observedState.role.term()
          || !process.core.currentRole().leader().equals(Optional.of(leader.get().id()))) {
        return member + " does not follow " + leader.get();
      }
      if (process.isWriting()) {
        return member + " waits for its disk";
      }
      if (process.state().appliedIndex() != leader.get().core.lastIndex()) {
        return member + " has not applied everything";
      }
      // A repaired member can be up to date although the leader is still sending it a snapshot.
      if (world.streams().isOpen(leader.get(), member)) {
        return member + " is receiving a snapshot";
      }
    }
    return "";
  }
}
