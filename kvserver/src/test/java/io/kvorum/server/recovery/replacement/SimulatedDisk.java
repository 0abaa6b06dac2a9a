package io.kvorum.server.recovery.replacement;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.KnownPeers.KnownPeer;
import io.kvorum.raft.recovery.TermHistory.Position;
import io.kvorum.replica.data.StoreIdentity;
import java.util.Map;
import java.util.TreeMap;

/// A member's data directory.
final class SimulatedDisk {
  final StoreIdentity identity;
  final Map<MemberId, KnownPeer> knownPeers = new TreeMap<>();
  SimulatedLog log;
  SimulatedLog applied;
  long compactedIndex;
  long term = 1;
  long bootEpoch;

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
    copy.bootEpoch = bootEpoch;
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
            bootEpoch,
            state().cluster(),
            applied.id,
            log.id,
            applied.voters,
            isFaulted ? ", faulted" : "");
  }
}
