package io.kvorum.raft.simulation;

import io.kvorum.raft.HardState;
import io.kvorum.raft.Persist;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.log.RecoveredLog;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.StateReplacement;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Checks that repairs go from correct states to damaged ones, and break no promise that the log
/// has made (raft-I28). It goes by the injected faults and the disks, not by hashes or policies.
///
/// A leader's snapshots can spread a divergence before anyone notices it. It is accepted only once
/// every voter has had it, because none is then left to tell (decision 20).
final class RepairChecker {
  private final World world;

  /// The members that have ever had each divergence.
  private final Map<Long, Set<MemberId>> carriers = new HashMap<>();

  private final Set<Long> undetectable = new HashSet<>();

  RepairChecker(World world) {
    this.world = world;
  }

  /// The state of a process has been loaded, replaced or made to diverge.
  void onStateChanged(MemberProcess process) {
    long divergence = process.state().divergence();
    if (divergence != 0) {
      Set<MemberId> members = carriers.computeIfAbsent(divergence, _ -> new HashSet<>());
      if (members.add(process.id()) && members.size() > 1) {
        world.coverage().hit(CoveragePoint.DIVERGENCE_SPREAD);
      }
    }
  }

  /// A process has concluded from the hashes that its state must be repaired.
  void onOutvoted(MemberProcess process) {
    SimulationFailureException.check(
        !process.state().isCorrect()
            || world.running().stream()
                .anyMatch(peer -> undetectable.contains(peer.state().divergence())),
        "raft-I28",
        "%s gives up a correct state",
        process);
  }

  /// A process has concluded that `snapshot` can repair another member.
  void onConfirmed(MemberProcess source, Snapshot snapshot) {
    long divergence = snapshot.state().divergence();
    SimulationFailureException.check(
        divergence == 0 || undetectable.contains(divergence),
        "raft-I28",
        "%s offers a state that only %s have had",
        source,
        carriers.getOrDefault(divergence, Set.of()));
  }

  /// A process is about to compare its hashes.
  void onComparison(MemberProcess process) {
    carriers.forEach((divergence, members) -> {
      if (members.containsAll(process.state().configuration().voters())) {
        undetectable.add(divergence);
      }
    });
  }

  /// Settles which of the writes that were in flight have survived.
  void onLogOpened(Host host, long commitIndex) {
    world.checkers().logs().onReopened(host, inspect(host, commitIndex));
  }

  /// Records the only write that a repair may make, which a crash can leave done or undone.
  void beforePreparing(Host host, Snapshot snapshot, long sourceTerm) {
    TermAndVote before = host.durable.termAndVote();
    TermAndVote after =
        sourceTerm > before.term() ? new TermAndVote(sourceTerm, Optional.empty()) : before;
    HardState hardState = new HardState(after, host.durable.commitIndex());
    host.abandoned =
        List.of(new Persist(1, Optional.of(hardState), List.of(), Optional.of(snapshot.marker())));
  }

  /// Checks that the log has kept its vote, and every entry that can follow the snapshot.
  void afterPreparing(Host host, Snapshot snapshot, StateReplacement decision) {
    Persist expected = host.abandoned.getFirst();
    host.abandoned = List.of();
    if (decision == StateReplacement.REJECT_SNAPSHOT) {
      world.coverage().hit(CoveragePoint.REPAIR_REJECTED_SNAPSHOT);
      return;
    }
    LogImage before = new LogImage(host.durable);
    host.durable.apply(expected, world.checkers().commits()::hashAt);
    RecoveredLog actual = inspect(host, snapshot.index());
    SimulationFailureException.check(
        host.durable.matchesRecovered(actual.last(), actual.hardState().termAndVote()),
        "raft-I28",
        "%s had %s and %s, but has %s and %s after a repair from %s",
        host,
        before.last(),
        before.termAndVote(),
        actual.last(),
        actual.hardState().termAndVote(),
        snapshot.marker().id());
    recordCoverage(before, host.durable, snapshot.index(), decision);
  }

  private void recordCoverage(
      LogImage before, LogImage after, long snapshotIndex, StateReplacement decision) {
    boolean isKept = decision == StateReplacement.KEEP_LOG;
    world.coverage().hit(isKept ? CoveragePoint.REPAIR_KEPT_LOG : CoveragePoint.REPAIR_RESET_LOG);
    if (isKept && before.lastIndex() > snapshotIndex) {
      world.coverage().hit(CoveragePoint.REPAIR_KEPT_LATER_ENTRIES);
    } else if (!isKept && before.lastIndex() >= snapshotIndex) {
      world.coverage().hit(CoveragePoint.REPAIR_RESET_CONFLICTING_LOG);
    }
    if (after.termAndVote().term() > before.termAndVote().term()) {
      world.coverage().hit(CoveragePoint.REPAIR_RAISED_TERM);
    } else if (after.termAndVote().vote().isPresent()) {
      world.coverage().hit(CoveragePoint.REPAIR_KEPT_VOTE);
    }
  }

  /// Recovers a copy of the log, as if for a state at `appliedIndex`.
  private static RecoveredLog inspect(Host host, long appliedIndex) {
    try {
      return SegmentedLog.open(
              host.files.copy(), host.identity, host.logOptions, () -> appliedIndex)
          .recoveredLog();
    } catch (IOException e) {
      throw new SimulationFailureException("raft-I28", host + " has an unusable log: " + e);
    }
  }
}
