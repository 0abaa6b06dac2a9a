package io.kvorum.raft.peer;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.KnownPeers.KnownPeer;
import java.util.Optional;
import java.util.function.Predicate;

/// Validates the identity presented in a peer's handshake (raft-M11, raft-M12). Has no side
/// effects.
///
/// Checks run in [HandshakeResult] order, from most to least general: if the sender uses an
/// unsupported protocol or belongs to another cluster, its member ID is irrelevant.
final class HandshakeValidator {
  /// The oldest supported protocol version. If the sender supports a newer version than this
  /// member, the two use the lower of their maximum versions.
  ///
  /// Members with an older version cannot read this version's log entries. They would stop at the
  /// first one that this member proposes, so the two must never connect.
  static final int MIN_VERSION = 3;

  /// The latest supported protocol version.
  static final int MAX_VERSION = 3;

  private final PeerIdentity self;
  private final Predicate<MemberId> isRemoved;

  HandshakeValidator(PeerIdentity self, Predicate<MemberId> isRemoved) {
    this.self = self;
    this.isRemoved = isRemoved;
  }

  /// @param version the sender's maximum protocol version
  /// @param knownPeer the stored record for the sender's member ID, if any
  HandshakeResult validate(int version, PeerIdentity sender, Optional<KnownPeer> knownPeer) {
    if (version < MIN_VERSION) {
      return HandshakeResult.UNSUPPORTED_VERSION;
    }
    if (sender.clusterId() != self.clusterId()) {
      return HandshakeResult.WRONG_CLUSTER;
    }
    if (isRemoved.test(sender.member())) {
      return HandshakeResult.REMOVED;
    }
    if (self.backupFingerprint().isPresent()
        && sender.backupFingerprint().isPresent()
        && !self.backupFingerprint().equals(sender.backupFingerprint())) {
      return HandshakeResult.DIFFERENT_BACKUP;
    }
    if (sender.member().equals(self.member())) {
      return HandshakeResult.STORE_REPLACED; // a clone of this member, or a self-connection
    }
    if (knownPeer.isPresent() && !knownPeer.get().storeUuid().equals(sender.storeUuid())) {
      return HandshakeResult.STORE_REPLACED;
    }
    if (knownPeer.isPresent() && sender.bootEpoch() < knownPeer.get().bootEpoch()) {
      return HandshakeResult.STALE_EPOCH;
    }
    return HandshakeResult.ACCEPTED;
  }

  /// The result of validating a handshake.
  enum HandshakeResult {
    UNSUPPORTED_VERSION,
    WRONG_CLUSTER,
    /// The member was permanently removed from the cluster.
    REMOVED,
    /// The members were restored from different backups, so identical logs do not imply identical
    /// state.
    DIFFERENT_BACKUP,
    /// The member ID was previously seen with a different store.
    STORE_REPLACED,
    /// The member ID was previously seen with a higher boot epoch.
    STALE_EPOCH,
    /// The connection's certificate belongs to a different member. Checked by [PeerServer], since
    /// this class has no access to the certificate.
    WRONG_CERTIFICATE,
    ACCEPTED
  }
}
