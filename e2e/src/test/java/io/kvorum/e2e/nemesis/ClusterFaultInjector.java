package io.kvorum.e2e.nemesis;

import io.kvorum.e2e.PowerFailure;
import io.kvorum.e2e.Tmpfs;
import io.kvorum.e2e.cluster.ClockFaults;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.e2e.cluster.SyncFaults;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/// Injects process and disk faults. [NetworkFaults] injects network faults, and [DamageInjector]
/// those that the cluster has to recover from by itself.
final class ClusterFaultInjector {
  private static final Duration TERMINATION_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration REMOVAL_TIMEOUT = Duration.ofSeconds(8);
  private static final Duration REMOVED_EXIT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(60);
  private static final int MIN_SYNC_DELAY_MILLIS = 20;
  private static final int MAX_SYNC_DELAY_MILLIS = 400;
  private static final long MAX_JUMP_SECONDS = Duration.ofDays(2).toSeconds();

  private final Cluster cluster;
  private final LeaderMonitor leaderMonitor;
  private final MembershipAdmin membershipAdmin;
  private final NetworkFaults network;
  private final SplittableRandom random;
  private final Set<ClusterMember> spared = new HashSet<>();
  private Optional<ClusterMember> replaced = Optional.empty();
  private PowerFailure.DataLoss dataLoss = new PowerFailure.DataLoss(0, 0);

  ClusterFaultInjector(
      Cluster cluster,
      LeaderMonitor leaderMonitor,
      MembershipAdmin membershipAdmin,
      SplittableRandom random) {
    this.cluster = cluster;
    this.leaderMonitor = leaderMonitor;
    this.membershipAdmin = membershipAdmin;
    this.random = random;
    this.network = new NetworkFaults(cluster.network(), cluster.members().size(), random.split());
  }

  /// Injects a fault of this kind into randomly chosen members.
  Fault inject(FaultKind kind) throws IOException, InterruptedException {
    return switch (kind) {
      case KILL_ONE -> kill(kind, List.of(pickProcessToEnd()));
      case KILL_MAJORITY -> kill(kind, pickMembers(cluster.members().size() / 2 + 1));
      case KILL_ALL -> kill(kind, cluster.members());
      case POWER_LOSS -> injectPowerLoss(random.nextInt(1, cluster.members().size() + 1));
      case TERMINATE -> terminate(pickProcessToEnd());
      case REPLACE -> replace(pickProcessToEnd());
      case PAUSE -> pause(pickVictim());
      case ISOLATE -> networkFault(kind, network.isolate(cluster.members().indexOf(pickVictim())));
      case SPLIT -> networkFault(kind, network.split());
      case ONE_WAY -> networkFault(kind, network.oneWay());
      case BRIDGE -> networkFault(kind, network.bridge());
      case SLOW_LINKS -> networkFault(kind, network.slowDown());
      case RESETS -> networkFault(kind, network.resetRepeatedly());
      case FULL_DISK -> fillDisk(pickVictim());
      case SLOW_SYNC -> slowSync(pickVictim(), syncDelay());
      case FAILING_SYNC -> failSync(pickVictim());
      case MOVE_LEADER -> moveLeader();
      case CLOCK_JUMP -> setClock(pickVictim());
      default -> throw new IllegalArgumentException(kind + " is a damage");
    };
  }

  /// Returns the total data lost to power failures.
  PowerFailure.DataLoss dataLoss() {
    return dataLoss;
  }

  /// Exempts a member from the faults that end a single process.
  void spare(ClusterMember member) {
    spared.add(member);
  }

  private ClusterMember pickProcessToEnd() {
    ClusterMember victim = pickVictim();
    return spared.contains(victim) ? pickProcessToEnd() : victim;
  }

  private ClusterMember pickVictim() {
    List<ClusterMember> members = cluster.members();
    int one = random.nextInt(members.size());
    return members.get(random.nextBoolean() ? one : leaderMonitor.leader().orElse(one));
  }

  private List<ClusterMember> pickMembers(int count) {
    List<ClusterMember> left = new ArrayList<>(cluster.members());
    while (left.size() > count) {
      left.remove(random.nextInt(left.size()));
    }
    return left;
  }

  private Duration syncDelay() {
    return Duration.ofMillis(random.nextInt(MIN_SYNC_DELAY_MILLIS, MAX_SYNC_DELAY_MILLIS));
  }

  private static Fault kill(FaultKind kind, List<ClusterMember> victims) {
    victims.forEach(ClusterMember::kill);
    return new Fault(
        kind,
        victims,
        () -> {
          for (ClusterMember victim : victims) {
            victim.start();
          }
        });
  }

  private Fault injectPowerLoss(int count) throws IOException {
    Fault killed = kill(FaultKind.POWER_LOSS, pickMembers(count));
    for (ClusterMember victim : killed.victims()) {
      PowerFailure.DataLoss loss = victim.processFaults().orElseThrow().power().simulate(random);
      dataLoss =
          new PowerFailure.DataLoss(
              dataLoss.sectors() + loss.sectors(),
              dataLoss.truncatedBytes() + loss.truncatedBytes());
    }
    return killed;
  }

  private static Fault terminate(ClusterMember victim) throws IOException, InterruptedException {
    if (victim.isRunning() && !victim.process().terminate(TERMINATION_TIMEOUT)) {
      throw new IOException(victim.name() + " has not ended on SIGTERM in " + TERMINATION_TIMEOUT);
    }
    return new Fault(FaultKind.TERMINATE, List.of(victim), victim::start);
  }

  /// Removes the member from the cluster. If that is rejected because it would break quorum,
  /// [#rejoinReplaced] removes it later.
  private Fault replace(ClusterMember victim) throws IOException, InterruptedException {
    replaced = Optional.of(victim);
    if (membershipAdmin.remove(victim.peerUrl(), REMOVAL_TIMEOUT)) {
      victim.decommission(REMOVED_EXIT_TIMEOUT);
    }
    return new Fault(FaultKind.REPLACE, List.of(victim), () -> {});
  }

  /// Adds the replaced member back and waits until it is healthy. All faults must be healed first,
  /// because a new member exits if it cannot reach any peer.
  ///
  /// @return a description of the failure, if any
  Optional<String> rejoinReplaced() throws IOException, InterruptedException {
    if (replaced.isEmpty()) {
      return Optional.empty();
    }
    ClusterMember member = replaced.get();
    replaced = Optional.empty();
    if (!member.isDecommissioned()) {
      if (!membershipAdmin.remove(member.peerUrl(), RECOVERY_TIMEOUT)) {
        return Optional.of(member.name() + " cannot be removed");
      }
      member.decommission(REMOVED_EXIT_TIMEOUT);
    }
    if (!membershipAdmin.add(member.peerUrl(), RECOVERY_TIMEOUT)) {
      return Optional.of(member.name() + " cannot be added again");
    }
    member.recommission();
    member.start();
    try {
      member.awaitHealthy();
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(member.name() + " does not join: " + e.getMessage());
    }
  }

  private static Fault pause(ClusterMember victim) throws IOException {
    victim.pause();
    return new Fault(FaultKind.PAUSE, List.of(victim), victim::resume);
  }

  private static Fault networkFault(FaultKind kind, Fault.Healer healer) {
    return new Fault(kind, List.of(), healer);
  }

  /// The member may exit. It is restarted when the fault is healed.
  private static Fault fillDisk(ClusterMember victim) throws IOException {
    Tmpfs disk = victim.disk().orElseThrow();
    disk.fill();
    return new Fault(
        FaultKind.FULL_DISK,
        List.of(victim),
        () -> {
          disk.freeSpace();
          restart(victim);
        });
  }

  private static Fault slowSync(ClusterMember victim, Duration delay) throws IOException {
    SyncFaults syncs = victim.processFaults().orElseThrow().syncs();
    syncs.delay(delay);
    return new Fault(FaultKind.SLOW_SYNC, List.of(victim), syncs::heal);
  }

  /// The member exits on its next fsync. It is restarted when the fault is healed.
  private static Fault failSync(ClusterMember victim) throws IOException {
    SyncFaults syncs = victim.processFaults().orElseThrow().syncs();
    syncs.fail();
    return new Fault(
        FaultKind.FAILING_SYNC,
        List.of(victim),
        () -> {
          syncs.heal();
          restart(victim);
        });
  }

  /// This fault is instantaneous.
  private Fault moveLeader() {
    leaderMonitor.transferTo(random.nextInt(cluster.members().size()));
    return new Fault(FaultKind.MOVE_LEADER, List.of(), () -> {});
  }

  private Fault setClock(ClusterMember victim) throws IOException {
    ClockFaults clock = victim.processFaults().orElseThrow().clock();
    clock.setOffset(Duration.ofSeconds(random.nextLong(-MAX_JUMP_SECONDS, MAX_JUMP_SECONDS)));
    return new Fault(FaultKind.CLOCK_JUMP, List.of(victim), () -> clock.setOffset(Duration.ZERO));
  }

  private static void restart(ClusterMember victim) throws IOException {
    victim.kill();
    victim.start();
  }
}
