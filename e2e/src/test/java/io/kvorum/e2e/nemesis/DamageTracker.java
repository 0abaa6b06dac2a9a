package io.kvorum.e2e.nemesis;

import static io.kvorum.e2e.nemesis.ClusterProbe.eventually;

import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.e2e.nemesis.Damage.Remedy;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import org.awaitility.core.ConditionTimeoutException;

/// Does one damage at a time, and checks that the cluster recovers by itself in the expected way.
/// It also checks that no member is replaced or repaired without cause, which would hide a bug in
/// crash recovery. A wait that times out throws Awaitility's `ConditionTimeoutException`.
final class DamageTracker {
  /// A member that has been repaired this often is not repaired again (decision 19).
  static final int MAX_REPAIRS = 3;

  /// Includes the minute for which a NOSPACE alarm outlasts its cause.
  private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

  private final Cluster cluster;
  private final ClusterProbe probe;
  private final DamageInjector injector;
  private final SplittableRandom random;

  /// How often each member was rightly repaired.
  private final Map<ClusterMember, Long> repairs = new HashMap<>();

  /// The ID that each member should have.
  private final Map<ClusterMember, Long> ids = new HashMap<>();

  DamageTracker(Cluster cluster, ClusterProbe probe, DamageClient client, SplittableRandom random) {
    this.cluster = cluster;
    this.probe = probe;
    this.injector = new DamageInjector(cluster, probe, client, random.split());
    this.random = random;
    cluster.members().forEach(this::acceptId);
  }

  /// Waits until the cluster is whole, and prepares to damage the leader or, just as often, a
  /// follower. Returns empty if those members have used up their repairs.
  Optional<Damage> prepare(FaultKind kind) throws IOException, InterruptedException {
    eventually("the cluster to be whole").until(probe::defect, Optional::isEmpty);
    eventually("all copies to be confirmed")
        .until(() -> confirmingPeers(Optional.empty()) == cluster.members().size());
    ClusterMember leader = probe.leader(cluster.members());
    boolean hitsLeader = random.nextBoolean();
    List<ClusterMember> candidates =
        cluster.members().stream()
            .filter(member -> member.equals(leader) == hitsLeader)
            .filter(member -> !kind.needsRepair() || repairs.getOrDefault(member, 0L) < MAX_REPAIRS)
            .toList();
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    Damage damage = injector.prepare(kind, candidates.get(random.nextInt(candidates.size())));
    return Optional.of(damage);
  }

  /// Waits until the damage has been remedied and the cluster is whole.
  ///
  /// @param supervise restarts the processes that have exited
  Remedy awaitRecovery(FaultKind kind, Damage damage, Damage.Step supervise) throws IOException {
    Optional<ClusterMember> victim = damage.victim();
    try {
      return awaitRecovery(victim, damage.evidence(), supervise);
    } catch (ConditionTimeoutException timeout) {
      if (!kind.needsRepair()
          || victim.isEmpty()
          || 2 * confirmingPeers(victim) > cluster.members().size()) {
        throw timeout;
      }
      victim.get().wipe();
      return awaitRecovery(
          victim,
          () -> Optional.of(Remedy.REPLACED_BY_OPERATOR),
          () -> {
            supervise.run();
            disarm();
          });
    }
  }

  private int confirmingPeers(Optional<ClusterMember> excluded) throws IOException {
    int count = 0;
    for (ClusterMember member : cluster.members()) {
      count += excluded.equals(Optional.of(member)) || MemberFiles.of(member).isCopy() ? 0 : 1;
    }
    return count;
  }

  private void disarm() {
    var maintenance = probe.client(probe.leader(cluster.members())).maintenance();
    maintenance.alarms().join().getAlarmsList().forEach(alarm -> maintenance.disarm(alarm).join());
  }

  private Remedy awaitRecovery(
      Optional<ClusterMember> victim, Damage.Evidence evidence, Damage.Step supervise)
      throws IOException {
    eventually("the recovery")
        .atMost(RECOVERY_TIMEOUT)
        .until(
            () -> {
              supervise.run();
              return evidence.find().isPresent()
                  ? probe.defect()
                  : probe.defect().or(() -> Optional.of("no member has acted on the damage"));
            },
            Optional::isEmpty);
    Remedy remedy = evidence.find().orElseThrow();
    switch (remedy) {
      case ALL_RECOVERED -> {
        for (ClusterMember member : injector.lastVictims()) {
          acceptId(member);
          repairs.put(member, MemberLogs.repairs(member));
        }
      }
      case REPLACED, REPLACED_BY_OPERATOR -> acceptId(victim.orElseThrow());
      case REPAIRED -> repairs.merge(victim.orElseThrow(), 1L, Long::sum);
      default -> {}
    }
    return remedy;
  }

  boolean hitsLeader(Damage damage) {
    return damage.victim().filter(probe::isLeader).isPresent();
  }

  /// Accepts that the member has a new ID.
  void acceptId(ClusterMember member) {
    ids.put(member, probe.id(member));
  }

  /// Returns the replacements and repairs that no damage explains.
  List<String> unexplainedActions() throws IOException {
    List<String> violations = new ArrayList<>();
    for (ClusterMember member : cluster.members()) {
      if (!Long.valueOf(probe.id(member)).equals(ids.get(member))) {
        violations.add(member.name() + " was replaced without cause, see " + member.logFile());
      }
      if (MemberLogs.repairs(member) != repairs.getOrDefault(member, 0L)) {
        violations.add(member.name() + " was repaired without cause, see " + member.logFile());
      }
    }
    return violations;
  }
}
