package io.kvorum.e2e.nemesis;

import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.e2e.nemesis.Damage.Remedy;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.awaitility.core.ConditionTimeoutException;

/// Injects faults into a cluster sequentially, sometimes two at a time. The pauses between them are
/// usually long enough for the cluster to accept writes again.
///
/// A [Damage] lasts until the cluster has recovered from it. Half of the time, other faults disturb
/// that recovery. The only help that it gets is a restart of processes that have exited.
final class Nemesis {
  private static final int MIN_QUIET_MILLIS = 200;
  private static final int MAX_QUIET_MILLIS = 2_500;
  private static final int MIN_FAULT_MILLIS = 300;
  private static final int MAX_FAULT_MILLIS = 4_000;
  private static final int MIN_WRITES_FOR_RECOVERY = 20;
  private static final int MAX_RECOVERY_MILLIS = 20_000;
  private static final int MAX_FAULTS_PER_DAMAGE = 3;
  private static final int EXIT_INTERNAL_ERROR = 70;

  private final Cluster cluster;
  private final ClusterFaultInjector faults;
  private final Optional<DamageTracker> damages;
  private final FaultQueue queue;
  private final LongSupplier acknowledgedWrites;
  private final SplittableRandom random;
  private final Map<FaultKind, Integer> counts = new EnumMap<>(FaultKind.class);
  private final List<Recovery> recoveries = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private final List<String> timeline = new ArrayList<>();
  private int restartsAfterDamage;

  /// Creates the nemesis.
  ///
  /// @param damages present if the members recover by themselves
  /// @param acknowledgedWrites returns the number of writes acknowledged so far
  Nemesis(
      Cluster cluster,
      ClusterFaultInjector faults,
      Optional<DamageTracker> damages,
      FaultQueue queue,
      LongSupplier acknowledgedWrites,
      SplittableRandom random) {
    this.cluster = cluster;
    this.faults = faults;
    this.damages = damages;
    this.queue = queue;
    this.acknowledgedWrites = acknowledgedWrites;
    this.random = random;
  }

  /// Injects faults until `endNanos` and returns once all are healed. All members have been
  /// restarted by then, but may not be healthy yet. Stops early if the cluster does not recover
  /// from a damage.
  ///
  /// @param interval is added to the pause between faults
  void run(long endNanos, Duration interval) throws IOException, InterruptedException {
    pause(MIN_QUIET_MILLIS, MAX_QUIET_MILLIS);
    try {
      while (System.nanoTime() < endNanos) {
        FaultKind kind = queue.next();
        if (kind.isDamage()) {
          damage(kind, damages.orElseThrow());
        } else {
          disturb(kind);
        }
        TimeUnit.NANOSECONDS.sleep(Math.min(interval.toNanos(), endNanos - System.nanoTime()));
        pause(MIN_QUIET_MILLIS, MAX_QUIET_MILLIS);
      }
      startAll(List.of(), Optional.empty());
      if (damages.isPresent()) {
        violations.addAll(damages.get().unexplainedActions());
      }
    } catch (ConditionTimeoutException timeout) {
      String problem = String.valueOf(timeout.getMessage()).replaceAll("\\s+", " ");
      violations.add("after " + timeline.getLast() + ": " + problem);
    }
  }

  /// Injects one or two faults, and heals them.
  private void disturb(FaultKind kind) throws IOException, InterruptedException {
    List<Fault> present = new ArrayList<>();
    present.add(inject(kind));
    Optional<FaultKind> other =
        random.nextInt(3) == 0 ? queue.next(kind::allows) : Optional.empty();
    if (other.isPresent()) {
      pause(0, MIN_FAULT_MILLIS);
      present.add(inject(other.get()));
    }
    heal(present, Optional.empty());
    if (random.nextInt(4) > 0) {
      awaitRecovery();
    }
  }

  /// Does a damage, and waits for the cluster to recover.
  private void damage(FaultKind kind, DamageTracker tracker)
      throws IOException, InterruptedException {
    note("preparing " + kind);
    Optional<Damage> prepared = tracker.prepare(kind);
    if (prepared.isEmpty()) {
      return;
    }
    Damage damage = prepared.get();
    Optional<ClusterMember> victim = damage.victim();
    boolean hitsLeader = tracker.hitsLeader(damage);
    Deque<FaultKind> overlapping = overlapping(kind);
    boolean isOverlapped = !overlapping.isEmpty();
    List<Fault> earlier = new ArrayList<>();
    if (isOverlapped && kind.canStrikeDuringFault() && random.nextBoolean()) {
      earlier.add(inject(overlapping.removeFirst()));
      pause(MIN_FAULT_MILLIS, MAX_QUIET_MILLIS);
    }
    note(kind + " " + victim.stream().map(ClusterMember::name).toList());
    long startNanos = System.nanoTime();
    damage.strike().run();
    if (!earlier.isEmpty()) {
      heal(earlier, victim);
    }
    for (FaultKind other : overlapping) {
      pause(0, MAX_FAULT_MILLIS);
      heal(List.of(inject(other)), victim);
    }
    damage.release().run();
    Remedy remedy = tracker.awaitRecovery(kind, damage, () -> startAll(List.of(), victim));
    Duration timeToHeal = Duration.ofNanos(System.nanoTime() - startNanos);
    note(kind + " " + remedy);
    recoveries.add(new Recovery(kind, remedy, hitsLeader, isOverlapped, timeToHeal));
    if (remedy != Remedy.OVERWRITTEN) {
      counts.merge(kind, 1, Integer::sum);
    }
  }

  private Deque<FaultKind> overlapping(FaultKind damage) {
    Deque<FaultKind> kinds = new ArrayDeque<>();
    int count = random.nextBoolean() ? 0 : random.nextInt(1, MAX_FAULTS_PER_DAMAGE + 1);
    for (int i = 0; i < count; i++) {
      queue.next(damage::allows).ifPresent(kinds::add);
    }
    return kinds;
  }

  private Fault inject(FaultKind kind) throws IOException, InterruptedException {
    counts.merge(kind, 1, Integer::sum);
    Fault fault = faults.inject(kind);
    note(kind + " " + fault.victims().stream().map(ClusterMember::name).toList());
    return fault;
  }

  /// Lets the faults last for a while, and heals them in either order.
  private void heal(List<Fault> present, Optional<ClusterMember> damaged)
      throws IOException, InterruptedException {
    pause(MIN_FAULT_MILLIS, MAX_FAULT_MILLIS);
    for (Fault fault : random.nextBoolean() ? present.reversed() : present) {
      fault.heal();
      note("healing " + fault.kind());
    }
    faults.rejoinReplaced().ifPresent(violations::add);
    startAll(present, damaged);
    for (Fault fault : present) {
      if (fault.kind() == FaultKind.REPLACE && damages.isPresent()) {
        fault.victims().forEach(damages.get()::acceptId);
      }
    }
  }

  /// Starts the members that are down. A member may have exited only if one of these faults
  /// explains it, or if it is the damaged one and has not hit an internal error.
  private void startAll(List<Fault> healed, Optional<ClusterMember> damaged)
      throws IOException, InterruptedException {
    Set<ClusterMember> allowedToExit = new HashSet<>();
    healed.stream()
        .filter(fault -> fault.kind().canCauseExit())
        .forEach(fault -> allowedToExit.addAll(fault.victims()));
    for (ClusterMember member : cluster.members()) {
      if (member.process().hasExitedUnexpectedly() && !allowedToExit.contains(member)) {
        int status = member.process().awaitExit(Duration.ZERO);
        note(member.name() + " has exited with status " + status);
        if (damaged.equals(Optional.of(member)) && status != EXIT_INTERNAL_ERROR) {
          restartsAfterDamage++;
        } else {
          violations.add(member.name() + " has ended by itself, see " + member.logFile());
        }
      }
      member.start();
    }
  }

  private void note(String event) {
    timeline.add(Instant.now().truncatedTo(ChronoUnit.MILLIS) + " " + event);
  }

  private void awaitRecovery() throws InterruptedException {
    long enough = acknowledgedWrites.getAsLong() + MIN_WRITES_FOR_RECOVERY;
    for (int waited = 0;
        waited < MAX_RECOVERY_MILLIS && acknowledgedWrites.getAsLong() < enough;
        waited += MIN_QUIET_MILLIS) {
      TimeUnit.MILLISECONDS.sleep(MIN_QUIET_MILLIS);
    }
  }

  private void pause(int minMillis, int maxMillis) throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(random.nextInt(minMillis, maxMillis));
  }

  /// Returns the number of faults of each kind.
  Map<FaultKind, Integer> counts() {
    return counts;
  }

  List<Recovery> recoveries() {
    return recoveries;
  }

  /// Returns how often a damaged member exited and had to be restarted.
  int restartsAfterDamage() {
    return restartsAfterDamage;
  }

  /// Returns what was done when, to be read alongside the members' logs.
  List<String> timeline() {
    return timeline;
  }

  List<String> violations() {
    return violations;
  }
}
