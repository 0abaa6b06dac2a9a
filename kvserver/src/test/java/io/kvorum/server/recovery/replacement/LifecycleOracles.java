package io.kvorum.server.recovery.replacement;

import static java.util.Objects.requireNonNull;

import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.server.recovery.replacement.LifecycleSimulation.Event;
import io.kvorum.server.recovery.replacement.LifecycleSimulation.Fix;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Checks a run against what really happened to the disks, and never against what members believe.
///
/// 1. Kvorum never deletes the last copy of an acknowledged write.
/// 2. An intact majority serves.
/// 3. A member that was never faulted is never overwritten.
/// 4. Two histories never serve under one incarnation.
///
/// The only exemptions are the undetectable cases of decision 20.
final class LifecycleOracles {
  private final LifecycleSimulation world;

  /// By cluster.
  private final Map<Long, SimulatedLog> committed = new TreeMap<>();

  private final Map<Long, Set<SimulatedDisk>> participants = new TreeMap<>();
  private final Set<Long> forkedClusters = new TreeSet<>();

  /// The wrong states that all voters have had.
  private final Set<Long> unanimousDivergences = new TreeSet<>();

  private final Map<Incarnation, Long> acknowledgedBy = new HashMap<>();
  private final Set<SimulatedDisk> opened = new LinkedHashSet<>();
  private final Set<SimulatedDisk> clones = new LinkedHashSet<>();
  private final Set<Long> clonedClusters = new TreeSet<>();
  private long acknowledged;
  private long quarantined;

  /// A violation, with the number of its oracle.
  static final class Violation extends RuntimeException {
    Violation(int oracle, String message) {
      super("oracle " + oracle + ": " + message);
    }
  }

  LifecycleOracles(LifecycleSimulation world) {
    this.world = world;
  }

  /// Runs one of Kvorum's steps. The operator's spare copies do not count, because Kvorum cannot
  /// know of them.
  void checkKeepsWrites(Runnable step) {
    long before = acknowledged & stored(true);
    step.run();
    long lost = before & ~stored(false);
    if (lost != 0) {
      throw new Violation(
          1, "the last copy of write " + Long.numberOfTrailingZeros(lost) + " was deleted");
    }
  }

  /// After a rollback that no voter can detect, an entry that is not known to be committed looks
  /// like any other that Raft overwrites.
  private long stored(boolean isProtectedOnly) {
    long writes = quarantined;
    for (SimulatedServer server : world.servers) {
      SimulatedDisk disk = server.disk;
      if (disk != null) {
        writes |=
            (isProtectedOnly && isForked(disk, server.site) ? disk.applied : disk.log)
                .state.writes();
      }
    }
    return writes;
  }

  private boolean isForked(SimulatedDisk disk, int site) {
    long cluster = disk.log.state.cluster();
    return forkedClusters.contains(cluster) || (site != 0 && clonedClusters.contains(cluster));
  }

  /// Running a copy of a directory makes the original a stale copy too, unless it runs at the other
  /// site, where the original's peers never see it.
  void onOpen(SimulatedDisk disk, int site) {
    if (site != 0) {
      clones.add(disk);
      return;
    }
    opened.add(disk);
    opened.stream()
        .filter(other -> !other.equals(disk) && other.identity.equals(disk.identity))
        .forEach(other -> other.isFaulted = true);
  }

  /// A clone that moves to the first site remembers the other clones, so their originals are now
  /// stale copies.
  void onAttach(SimulatedDisk disk, int site) {
    if (site == 0 && clones.contains(disk)) {
      world.count(Event.RETURNED_CLONE);
      clonedClusters.add(disk.log.state.cluster());
      for (SimulatedDisk original : opened) {
        original.isFaulted |=
            disk.knownPeers.containsKey(original.id())
                && clones.stream().anyMatch(clone -> clone.identity.equals(original.identity));
      }
    }
  }

  /// A member that has taken part in one cluster with two directories was wiped in between, and
  /// each lacks what the other has promised.
  void onConnected(long cluster, SimulatedDisk disk) {
    Set<SimulatedDisk> disks = participants.computeIfAbsent(cluster, key -> new LinkedHashSet<>());
    if (cluster != 0 && !clones.contains(disk) && disks.add(disk)) {
      List<SimulatedDisk> ofMember =
          disks.stream().filter(other -> other.id().equals(disk.id())).toList();
      ofMember.forEach(other -> other.isFaulted |= ofMember.size() > 1);
    }
  }

  void onCommit(SimulatedLog log, int site) {
    if (log.state.cluster() != 0 && site == 0) {
      committed.merge(
          log.state.cluster(), log, (old, next) -> next.index() > old.index() ? next : old);
    }
  }

  void onElected(SimulatedDisk leader, int site, List<SimulatedReplica> quorum) {
    long cluster = leader.log.state.cluster();
    SimulatedLog latest = committed.get(cluster);
    if (cluster == 0
        || quorum.stream()
            .noneMatch(voter -> voter.disk.isFaulted || wasWiped(voter.disk, cluster))) {
      return;
    }
    boolean isDetectable = quorum.stream().anyMatch(voter -> hasEvidence(voter, leader));
    if (site != 0) {
      exempt(clonedClusters, cluster, Event.CLONED_QUORUM);
    } else if (latest != null && !leader.log.startsWith(latest) && !isDetectable) {
      exempt(forkedClusters, cluster, Event.UNDETECTABLE_ROLLBACK);
    }
  }

  /// Returns whether `voter` has been shown that it must not elect `leader`.
  private static boolean hasEvidence(SimulatedReplica voter, SimulatedDisk leader) {
    long cluster = leader.log.state.cluster();
    return voter.seen.stream()
            .anyMatch(seen -> seen.state.cluster() == cluster && !leader.log.startsWith(seen))
        || !voter.warnedBy.isEmpty()
        || voter.hasMetRolledBackPeer;
  }

  private boolean wasWiped(SimulatedDisk disk, long cluster) {
    return opened.stream()
        .anyMatch(other ->
            !other.equals(disk)
                && other.id().equals(disk.id())
                && (other.log.state.cluster() == cluster
                    || participants.getOrDefault(cluster, Set.of()).contains(other)));
  }

  private void exempt(Set<Long> cases, long key, Event reason) {
    if (cases.add(key)) {
      world.count(reason);
    }
  }

  void onAcknowledged(Incarnation incarnation, SimulatedLog.State state, long bit) {
    world.count(Event.WRITE);
    acknowledged |= bit;
    long missing =
        acknowledgedBy.merge(incarnation, bit, (all, one) -> all | one) & ~state.writes();
    if (missing != 0
        && !forkedClusters.contains(state.cluster())
        && !clonedClusters.contains(state.cluster())
        && !world.isReverted(Fix.INCARNATIONS)) {
      throw new Violation(
          4,
          "incarnation "
              + incarnation
              + " serves without write "
              + Long.numberOfTrailingZeros(missing));
    }
  }

  /// A directory may be given up if it was faulted, holds no write, or was replaced by its own
  /// cluster in its absence.
  void onDiscard(SimulatedDisk disk, String action) {
    SimulatedLog latest = committed.get(disk.log.state.cluster());
    boolean wasRestoredInPlace =
        latest == null
            && committed.values().stream()
                .anyMatch(log -> log.startsWith(disk.log) && wasWiped(disk, log.state.cluster()));
    if (!disk.isFaulted
        && disk.log.state.writes() != 0
        && !wasRestoredInPlace
        && !clones.contains(disk)
        && (latest == null || !latest.state.isRemoved(disk.id()))) {
      throw new Violation(3, "the intact " + disk + " " + action);
    }
  }

  void onQuarantine(SimulatedDisk disk) {
    world.count(Event.QUARANTINE);
    onDiscard(disk, "is quarantined");
    quarantined |= disk.log.state.writes();
  }

  void onComparison(SimulatedLog log, List<SimulatedReplica> members) {
    long divergence = 0;
    int count = 0;
    for (SimulatedReplica member : members) {
      if (log.voters.contains(member.disk.id())
          && (count == 0 || member.disk.divergence == divergence)) {
        divergence = member.disk.divergence;
        count++;
      }
    }
    if (divergence != 0 && count == log.voters.size()) {
      exempt(unanimousDivergences, divergence, Event.UNANIMOUS_DIVERGENCE);
    }
  }

  void onSnapshot(SimulatedDisk source, SimulatedDisk target, boolean canBeContradicted) {
    world.count(Event.SNAPSHOT);
    if (source.divergence != 0 && !canBeContradicted && !source.state().hasAlarm()) {
      world.count(Event.UNDETECTABLE_DIVERGENCE);
      target.isFaulted = true;
    }
    checkOverwrite(source, target);
  }

  void onRepair(SimulatedDisk source, SimulatedDisk target) {
    world.count(Event.REPAIR);
    checkOverwrite(source, target);
    quarantined |= target.state().writes(); // the damaged database is kept
  }

  private void checkOverwrite(SimulatedDisk source, SimulatedDisk target) {
    boolean isWrong =
        source.divergence != 0
            && !unanimousDivergences.contains(source.divergence)
            && target.state().writes() != 0;
    if (!target.isFaulted
        && (isWrong || (target.state().writes() & ~source.state().writes()) != 0)) {
      throw new Violation(3, "the intact " + target + " is overwritten with " + source);
    }
    target.isFaulted |= source.divergence != 0;
  }

  /// Returns the clusters in which a majority of the voters is intact and in its place.
  Set<Long> clustersThatMustServe() {
    Set<Long> clusters = new TreeSet<>();
    committed.forEach((cluster, latest) -> {
      if (!forkedClusters.contains(cluster)
          && hasIntactMajority(latest)
          && world.site(0).stream()
              .allMatch(server ->
                  server.disk == null
                      || server.disk.isFaulted
                      || server.disk.state().cluster() != cluster
                      || !latest.voters.contains(server.disk.id())
                      || (hasIntactMajority(server.disk.applied)
                          && hasIntactMajority(server.disk.log)))) {
        clusters.add(cluster);
      }
    });
    return clusters;
  }

  /// Returns whether CORRUPT is active, and there is no quorum without overwriting a member that is
  /// too far behind. The others are then too few to decide which state is right.
  boolean isDisputeUndecided(long cluster) {
    SimulatedLog latest = requireNonNull(committed.get(cluster));
    List<SimulatedDisk> voters =
        world.site(0).stream()
            .flatMap(server ->
                Stream.ofNullable(server.disk)
                    .filter(disk -> server.replica != null || !disk.isFaulted))
            .filter(disk -> !disk.needsRepair || disk.divergence == 0)
            .filter(disk -> disk.state().cluster() == cluster && latest.voters.contains(disk.id()))
            .toList();
    long compactedIndex = voters.stream().mapToLong(disk -> disk.compactedIndex).max().orElse(0);
    long current = voters.stream().filter(disk -> disk.log.index() >= compactedIndex).count();
    return latest.state.hasAlarm()
        && current < voters.size()
        && current <= latest.voters.size() / 2;
  }

  private boolean hasIntactMajority(SimulatedLog log) {
    long intact =
        log.state.membership().getMembersList().stream()
            .filter(member -> {
              SimulatedDisk disk = world.server(0, member.getPeerUrls(0)).disk;
              return !member.getLearner()
                  && disk != null
                  && !disk.isFaulted
                  && disk.id().value() == member.getId()
                  && disk.state().cluster() == log.state.cluster();
            })
            .count();
    return intact > log.voters.size() / 2;
  }
}
