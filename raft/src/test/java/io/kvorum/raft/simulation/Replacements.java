package io.kvorum.raft.simulation;

import io.kvorum.raft.PeerProgress;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.ReplacementPolicy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/// The server's part in replacing a member, around the real [ReplacementPolicy] (raft-M16).
///
/// ```
/// join ──request──▶ leader decides ──▶ proposes ──applied──▶ join takes the vacant ID ──▶ promotion
/// ```
///
/// The cluster cannot tell a member that has lost its disk from an impostor, so one kind of joining
/// process models both. Requests are lost, delayed and duplicated.
final class Replacements {
  private static final int DOWN_TIMEOUTS = 2;
  private static final int STABILIZATION_CHECKS = 3;

  /// A process whose name is in use by a running member gives up once in this many attempts.
  private static final int GIVE_UP_ONE_IN = 8;

  /// What a leader keeps for the length of its term.
  private static final class Leadership {
    final long sinceMicros;
    final Map<MemberId, Integer> healthyChecks = new HashMap<>();
    long awaitedIndex;

    Leadership(long sinceMicros) {
      this.sinceMicros = sinceMicros;
    }
  }

  private final World world;
  private final RandomGenerator random;
  private final long timeoutMicros;
  private final Map<Long, Leadership> leadershipsByTerm = new HashMap<>();

  /// IDs are scarce here, so all proposals to replace one member name the same successor.
  private final Map<MemberId, Host> successors = new HashMap<>();

  Replacements(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
    this.timeoutMicros = world.profile().electionTimeoutMicros();
  }

  void onStarted(MemberProcess process) {
    if (world.profile().replacesMembers()) {
      world.schedule(timeoutMicros, new Event.CheckPromotion(process));
    }
  }

  /// The directory of `host` is gone or stale, or its ID was removed. The machine starts over.
  void onDirectoryUnusable(Host host) {
    if (world.profile().replacesMembers()) {
      startJoining(host.name);
    }
  }

  void startJoining(String name) {
    world.schedule(World.exponential(random, timeoutMicros), new Event.Join(name));
  }

  /// Looks up the member called `name`. Takes its ID if it has never started, and otherwise asks to
  /// replace it.
  void join(String name) {
    if (!world.isSelfHealing()) {
      return;
    }
    Optional<Host> namesake =
        world.checkers().memberships().latest().members().stream()
            .map(world::host)
            .filter(host -> host.name.equals(name))
            .findFirst();
    if (namesake.isEmpty()) {
      world.coverage().hit(CoveragePoint.REMOVED_MEMBER_KEPT_OUT);
      world.schedule(10 * timeoutMicros, new Event.Join(name)); // its addition may be pending
      return;
    }
    Host host = namesake.get();
    // A process that is slow to take its ID can find it replaced again.
    if (host.isVacant && !world.shouldInject(Fault.IMPOSTOR, random, 2)) {
      host.isVacant = false;
      world.processes().start(host);
      return;
    }
    sendRequest(host.id);
    boolean givesUp = world.isLivenessPhase() || random.nextInt(GIVE_UP_ONE_IN) == 0;
    if (host.process().isEmpty() || !givesUp) {
      startJoining(name);
    }
  }

  private void sendRequest(MemberId target) {
    do {
      boolean isLate = !world.isLivenessPhase() && random.nextInt(4) == 0;
      long meanMicros = isLate ? 4 * timeoutMicros : world.profile().timings().networkMicros();
      if (!world.shouldInject(Fault.LOSS, random, 4)) {
        world.schedule(World.exponential(random, meanMicros), new Event.RequestReplacement(target));
      }
    } while (world.shouldInject(Fault.DUPLICATION, random, 3));
  }

  /// Hands the request to any member that considers itself the leader.
  void onRequest(MemberId target) {
    List<MemberProcess> leaders =
        world.running().stream()
            .filter(one -> isLeader(one) && one.host.pausedUntilMicros <= world.nowMicros())
            .toList();
    if (leaders.isEmpty() || !world.isSelfHealing()) {
      return;
    }
    MemberProcess leader = leaders.get(random.nextInt(leaders.size()));
    KvState state = leader.state();
    switch (ReplacementPolicy.decide(
        state.configuration(), target, findUpMembers(leader, target), state.replacements())) {
      case ALLOWED -> {
        world.checkers().replacements().onAllowed(leader, target);
        // Other changes can be applied before the proposal reaches the core.
        long meanMicros = random.nextInt(4) == 0 ? timeoutMicros : Profile.TICK_MICROS / 10;
        world.schedule(
            World.exponential(random, meanMicros), new Event.ProposeReplacement(leader, target));
      }
      case NOT_A_MEMBER -> hit(CoveragePoint.REPLACEMENT_REJECTED_FOR_FORMER_MEMBER);
      case MEMBER_IS_UP -> hit(CoveragePoint.REPLACEMENT_REJECTED_FOR_LIVE_MEMBER);
      case REPLACEMENT_IN_PROGRESS -> hit(CoveragePoint.REPLACEMENT_REJECTED_WHILE_IN_PROGRESS);
      case NO_QUORUM -> hit(CoveragePoint.REPLACEMENT_REJECTED_WITHOUT_QUORUM);
    }
  }

  /// The check is conservative: the target is up unless it has long been silent to this leader, and
  /// any other member only if it has just been heard.
  private Set<MemberId> findUpMembers(MemberProcess leader, MemberId target) {
    long downSinceMicros = world.nowMicros() - DOWN_TIMEOUTS * timeoutMicros;
    Set<MemberId> up = new TreeSet<>(leader.state().configuration().members());
    up.removeIf(member -> !member.equals(leader.id()) && !isConnected(leader, member));
    if (leadership(leader).sinceMicros > downSinceMicros
        || leader.contacts.hasHeardSince(target, downSinceMicros)) {
      up.add(target);
    }
    return up;
  }

  private boolean isConnected(MemberProcess leader, MemberId peer) {
    return leader.contacts.hasHeardSince(peer, world.nowMicros() - timeoutMicros);
  }

  void propose(MemberProcess leader, MemberId target) {
    if (!world.isSelfHealing() || !(successors.containsKey(target) || world.canAddHost())) {
      return;
    }
    Host successor =
        successors.computeIfAbsent(target, _ -> world.addVacantHost(world.host(target).name));
    Replacement replacement = new Replacement(target, successor.id);
    leader.proposeChange(replacement.change(), ConfigChangeCodec.encode(replacement));
  }

  /// Promotes a replacement that has kept up with the leader for several checks in a row.
  void checkPromotion(MemberProcess process) {
    if (!world.isSelfHealing()) {
      return;
    }
    world.schedule(timeoutMicros, new Event.CheckPromotion(process));
    if (!isLeader(process)) {
      return;
    }
    Leadership leadership = leadership(process);
    long awaitedIndex = leadership.awaitedIndex;
    leadership.awaitedIndex = process.core.commitIndex();
    for (MemberId learner : process.state().replacements()) {
      PeerProgress progress = process.core.progress().get(learner);
      if (progress == null
          || progress.matchIndex() < awaitedIndex
          || !isConnected(process, learner)) {
        leadership.healthyChecks.remove(learner);
      } else if (leadership.healthyChecks.merge(learner, 1, Integer::sum) >= STABILIZATION_CHECKS) {
        ConfigChange promotion =
            new ConfigChange.Alter(
                List.of(new ConfigChange.Step.AddVoter(learner)),
                ConfigChange.Transition.AUTOMATIC);
        process.proposeChange(promotion, ConfigChangeCodec.encode(promotion));
      }
    }
  }

  private Leadership leadership(MemberProcess leader) {
    return leadershipsByTerm.computeIfAbsent(
        leader.core.currentRole().term(), _ -> new Leadership(world.nowMicros()));
  }

  private static boolean isLeader(MemberProcess process) {
    return process.core.currentRole().role() == RoleKind.LEADER;
  }

  private void hit(CoveragePoint point) {
    world.coverage().hit(point);
  }
}
