package io.kvorum.server.recovery.replacement;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.Boot;
import io.kvorum.raft.peer.KnownPeers.KnownPeer;
import io.kvorum.raft.recovery.TermHistory.Position;
import io.kvorum.replica.data.StoreIdentity;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// A member's data directory.
final class SimulatedDisk {
  final StoreIdentity identity;
  final Map<MemberId, KnownPeer> knownPeers = new TreeMap<>();
  SimulatedLog log;
  SimulatedLog applied;
  long compactedIndex;
  long term = 1;
  Boot boot = Boot.FIRST;
  boolean isBootAccepted;
  final Set<MemberId> rejectingPeers = new TreeSet<>();

  /// A unique number for each start that [#boot] has counted. Only the oracles read it.
  List<Long> starts = List.of();

  /// The latest [#starts] of each peer that it has recorded. Only the oracles read it.
  final Map<StoreIdentity, List<Long>> witnessedStarts = new HashMap<>();

  /// The log is corrupt, or is marked as rolled back.
  boolean isStale;

  boolean needsRepair;
  boolean isCopy;

  /// Added to the state hash. Each fault has its own value.
  long divergence;

  /// Whether the operator has damaged it, or has made it by copying. Only the oracles read it.
  boolean isFaulted;

  SimulatedDisk(StoreIdentity identity, SimulatedLog log) {
    this.identity = identity;
    this.log = log;
    this.applied = log;
    this.compactedIndex = log.index();
  }

  MemberId id() {
    return identity.memberId();
  }

  SimulatedLog.State state() {
    return applied.state;
  }

  /// Follows `KnownPeers.beginBoot`.
  void beginBoot(long number, long bootId) {
    if (isBootAccepted && rejectingPeers.isEmpty()) {
      boot = new Boot(boot.epoch() + 1, bootId);
      isBootAccepted = false;
      starts = Stream.concat(starts.stream(), Stream.of(number)).toList();
    }
  }

  /// Returns what the log alone can tell.
  Position lastCommitted() {
    boolean hasWholeTerm = applied.upTo(compactedIndex).id.term() != applied.id.term();
    return hasWholeTerm ? applied.history.last() : Position.of(applied.id);
  }

  SimulatedDisk copy() {
    SimulatedDisk copy = new SimulatedDisk(identity, log);
    copy.knownPeers.putAll(knownPeers);
    copy.applied = applied;
    copy.compactedIndex = compactedIndex;
    copy.term = term;
    copy.boot = boot;
    copy.isBootAccepted = isBootAccepted;
    copy.rejectingPeers.addAll(rejectingPeers);
    copy.starts = starts;
    copy.witnessedStarts.putAll(witnessedStarts);
    copy.isStale = isStale;
    copy.needsRepair = needsRepair;
    copy.isCopy = isCopy;
    copy.divergence = divergence;
    copy.isFaulted = true;
    return copy;
  }

  void install(SimulatedDisk source) {
    applied = source.applied;
    log = log.contains(applied.id) ? applied.extendFrom(log) : applied;
    term = Math.max(term, source.term);
    compactedIndex = applied.index();
    divergence = source.divergence;
    isCopy = true;
    needsRepair = false;
  }

  @Override
  public String toString() {
    return "[member %s, store %d, epoch %d, cluster %d, applied %s, last %s, voters %s%s]"
        .formatted(
            id(),
            identity.storeUuid().getLeastSignificantBits(),
            boot.epoch(),
            state().cluster(),
            applied.id,
            log.id,
            applied.voters,
            isFaulted ? ", faulted" : "");
  }
}
