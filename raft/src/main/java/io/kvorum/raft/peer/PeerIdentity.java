package io.kvorum.raft.peer;

import io.kvorum.common.Invariant;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.TermHistory;
import java.util.UUID;

/// The identity that a member presents in its handshake.
///
/// @param storeUuid generated when the data directory is created. A known member ID with a
///   different UUID means that the member has lost its persisted vote (raft-M12)
/// @param boot the member's current start. A member's own identity has the log's boot epoch, which
///   [PeerLinks] replaces with [KnownPeers#boot] in handshakes
/// @param applied the last entry that the member had applied at the time of the handshake
public record PeerIdentity(
    long clusterId,
    MemberId member,
    UUID storeUuid,
    Boot boot,
    Incarnation incarnation,
    TermHistory.Position applied) {
  /// Creates the identity of a member that has no data yet.
  public PeerIdentity(long clusterId, MemberId member, UUID storeUuid, long bootEpoch) {
    this(
        clusterId,
        member,
        storeUuid,
        new Boot(bootEpoch, 0),
        Incarnation.NONE,
        TermHistory.EMPTY.last());
  }

  public long bootEpoch() {
    return boot.epoch();
  }

  public PeerIdentity withIncarnation(Incarnation next) {
    return new PeerIdentity(clusterId, member, storeUuid, boot, next, applied);
  }

  PeerIdentity withBoot(Boot next) {
    return new PeerIdentity(clusterId, member, storeUuid, next, incarnation, applied);
  }

  PeerIdentity withApplied(TermHistory.Position next) {
    return new PeerIdentity(clusterId, member, storeUuid, boot, incarnation, next);
  }

  public PeerIdentity {
    Invariant.check(boot.epoch() > 0, "invalid boot epoch %d for member %s", boot.epoch(), member);
  }
}
