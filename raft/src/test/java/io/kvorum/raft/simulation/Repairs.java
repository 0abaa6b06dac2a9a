package io.kvorum.raft.simulation;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.HashVote;
import io.kvorum.raft.recovery.HashVote.Verdict;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/// The server's part in finding a damaged state, around the real [HashVote] (raft-S12). A member
/// that finds one stops, marks its directory, and begins a [Repair].
final class Repairs {
  private static final int CHECK_INTERVAL_TIMEOUTS = 2;
  private static final int CHECKS_PER_SCRUB = 3;

  private final World world;
  private final RandomGenerator random;
  private final Map<MemberId, Repair> latestRepairs = new HashMap<>();
  private final List<Repair.Offer> confirmedOffers = new ArrayList<>();

  Repairs(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
  }

  void onStarted(MemberProcess process) {
    if (world.profile().repairsMembers()) {
      long meanMicros = CHECK_INTERVAL_TIMEOUTS * world.profile().electionTimeoutMicros();
      world.schedule(random.nextLong(2 * meanMicros), new Event.VerifyState(process));
    }
  }

  /// Compares the hashes, and sometimes scrubs. On a split vote the member keeps running.
  void verify(MemberProcess process) {
    if (!world.isSelfHealing()) {
      return;
    }
    onStarted(process);
    if (process.state().configuration().isEmpty()) {
      return;
    }
    if (random.nextInt(CHECKS_PER_SCRUB) == 0 && process.state().isAltered()) {
      world.coverage().hit(CoveragePoint.DAMAGE_FOUND_BY_SCRUB);
      process.hashes.isDisproved = true;
    }
    switch (judge(process, 0)) {
      case CONFIRMED -> world.coverage().hit(CoveragePoint.HASH_CONFIRMED);
      case UNCONFIRMED -> world.coverage().hit(CoveragePoint.HASH_UNCONFIRMED);
      case SPLIT -> world.coverage().hit(CoveragePoint.HASH_SPLIT);
      case OUTVOTED -> {
        world.coverage().hit(CoveragePoint.HASH_OUTVOTED);
        world.checkers().repairs().onOutvoted(process);
        onDamageFound(process);
      }
    }
  }

  /// Polls the peers, and holds a vote on each of the process's hashes at or after `minIndex`. It
  /// is outvoted if it loses any, and otherwise the latest result counts. A member that knows of
  /// its own damage disagrees with everyone, and confirms no one.
  Verdict judge(MemberProcess process, long minIndex) {
    NavigableMap<Long, Long> own = process.hashes.report(process.state());
    Map<MemberId, NavigableMap<Long, Long>> reports = new HashMap<>();
    for (MemberProcess peer : world.running()) {
      if (!peer.hashes.isDisproved && canCall(process.id(), peer)) {
        reports.put(peer.id(), peer.hashes.report(peer.state()));
      }
    }
    Set<MemberId> copies =
        world.running().stream()
            .filter(peer -> peer.host.isCopy())
            .map(MemberProcess::id)
            .collect(Collectors.toSet());
    world.checkers().repairs().onComparison(process);
    Verdict latest = Verdict.UNCONFIRMED;
    for (Map.Entry<Long, Long> sample : own.tailMap(minIndex, true).entrySet()) {
      Map<MemberId, Long> hashes = new HashMap<>();
      reports.forEach(
          (member, report) -> hashes.compute(member, (_, _) -> report.get(sample.getKey())));
      hashes.put(process.id(), process.hashes.isDisproved ? ~sample.getValue() : sample.getValue());
      Verdict verdict =
          HashVote.decide(process.id(), process.state().configuration().voters(), copies, hashes);
      if (verdict == Verdict.OUTVOTED) {
        return verdict;
      }
      if (verdict == Verdict.CONFIRMED) {
        process.host.confirmedIndex = Math.max(process.host.confirmedIndex, sample.getKey());
      }
      latest = verdict == Verdict.UNCONFIRMED ? latest : verdict;
    }
    return latest;
  }

  /// Whether a call from `member` to `peer` succeeds now.
  boolean canCall(MemberId member, MemberProcess peer) {
    return world.isReachable(member, peer)
        && !peer.state().hasRemoved(member)
        && !world.shouldInject(Fault.LOSS, random, 4);
  }

  void onDamageFound(MemberProcess process) {
    if (process.core.currentRole().role() == RoleKind.LEADER) {
      world.coverage().hit(CoveragePoint.DAMAGED_LEADER_STOPPED);
    }
    if (world.shouldInject(Fault.RECOVERY_CRASH, random, 8)) {
      world.coverage().hit(CoveragePoint.CRASH_BEFORE_REPAIR);
      world.processes().onDied(process);
      return;
    }
    process.host.needsRepair = true;
    world.processes().stopCleanly(process.host);
    if (world.isRunning(process)) {
      world.processes().kill(process.host);
    }
  }

  /// Returns the snapshot that arrives when `offer` is sent. It is sometimes a much older one.
  Repair.Offer transfer(Repair.Offer offer) {
    confirmedOffers.add(offer);
    return world.shouldInject(Fault.REPLAY, random, 2)
        ? confirmedOffers.get(random.nextInt(confirmedOffers.size()))
        : offer;
  }

  /// Begins a repair, unless one is in progress. After a crash, a repair starts over.
  void resume(Host host) {
    Repair latest = latestRepairs.get(host.id);
    if (latest == null || latest.isOver()) {
      Repair repair = new Repair(world, host, random);
      latestRepairs.put(host.id, repair);
      world.schedule(0, new Event.ContinueRepair(repair));
    }
  }
}
