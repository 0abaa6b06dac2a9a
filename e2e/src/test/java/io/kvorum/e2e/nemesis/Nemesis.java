package io.kvorum.e2e.nemesis;

import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Injects faults into a cluster sequentially, sometimes two at a time. The pauses between them are
/// usually long enough for the cluster to accept writes again. Every kind of fault occurs once
/// before any is repeated.
final class Nemesis {
  private static final int MIN_QUIET_MILLIS = 200;
  private static final int MAX_QUIET_MILLIS = 2_500;
  private static final int MIN_FAULT_MILLIS = 300;
  private static final int MAX_FAULT_MILLIS = 4_000;
  private static final int MIN_WRITES_FOR_RECOVERY = 20;
  private static final int MAX_RECOVERY_MILLIS = 20_000;

  private final Cluster cluster;
  private final ClusterFaultInjector faults;
  private final Collection<FaultKind> kinds;
  private final LongSupplier acknowledgedWrites;
  private final SplittableRandom random;
  private final Deque<FaultKind> upcoming;
  private final Map<FaultKind, Integer> counts = new EnumMap<>(FaultKind.class);
  private final List<String> violations = new ArrayList<>();

  /// Creates the nemesis.
  ///
  /// @param kinds the kinds of faults supported on this machine
  /// @param upcoming the kinds to inject next; the following run continues with the remainder
  /// @param acknowledgedWrites returns the number of writes acknowledged so far
  Nemesis(
      Cluster cluster,
      ClusterFaultInjector faults,
      Collection<FaultKind> kinds,
      Deque<FaultKind> upcoming,
      LongSupplier acknowledgedWrites,
      SplittableRandom random) {
    this.cluster = cluster;
    this.faults = faults;
    this.kinds = kinds;
    this.upcoming = upcoming;
    this.acknowledgedWrites = acknowledgedWrites;
    this.random = random;
  }

  /// Injects faults until `endNanos` and returns once all are healed. All members have been
  /// restarted by then, but may not be healthy yet.
  void run(long endNanos) throws IOException, InterruptedException {
    pause(MIN_QUIET_MILLIS, MAX_QUIET_MILLIS);
    while (System.nanoTime() < endNanos) {
      List<Fault> present = new ArrayList<>();
      present.add(inject(nextKind()));
      if (random.nextInt(3) == 0) {
        pause(0, MIN_FAULT_MILLIS);
        FaultKind other = nextKind();
        if (other.area() != present.getFirst().kind().area()) {
          present.add(inject(other));
        } else {
          upcoming.addLast(other);
        }
      }
      pause(MIN_FAULT_MILLIS, MAX_FAULT_MILLIS);
      if (random.nextBoolean()) {
        Collections.reverse(present);
      }
      for (Fault fault : present) {
        fault.heal();
      }
      startAll(present);
      if (random.nextInt(4) > 0) {
        awaitRecovery();
      }
      pause(MIN_QUIET_MILLIS, MAX_QUIET_MILLIS);
    }
    startAll(List.of());
  }

  private Fault inject(FaultKind kind) throws IOException, InterruptedException {
    counts.merge(kind, 1, Integer::sum);
    return faults.inject(kind);
  }

  private FaultKind nextKind() {
    if (upcoming.isEmpty()) {
      List<FaultKind> shuffled = new ArrayList<>(kinds);
      Collections.shuffle(shuffled, new Random(random.nextLong()));
      upcoming.addAll(shuffled);
    }
    return upcoming.removeFirst();
  }

  /// Starts the members that are down. A member may have exited only if one of these faults
  /// explains it.
  private void startAll(List<Fault> healed) throws IOException, InterruptedException {
    faults.rejoinReplaced().ifPresent(violations::add);
    Set<ClusterMember> allowedToExit = new HashSet<>();
    healed.stream()
        .filter(fault -> fault.kind().canCauseExit())
        .forEach(fault -> allowedToExit.addAll(fault.victims()));
    for (ClusterMember member : cluster.members()) {
      if (member.process().hasExitedUnexpectedly() && !allowedToExit.contains(member)) {
        violations.add(member.name() + " has ended by itself, see " + member.logFile());
      }
      member.start();
    }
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

  List<String> violations() {
    return violations;
  }
}
