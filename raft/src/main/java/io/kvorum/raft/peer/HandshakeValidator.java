package io.kvorum.raft.peer;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.KnownPeers.KnownPeer;
import io.kvorum.raft.recovery.TermHistory;
import java.util.Optional;
import java.util.function.Predicate;

/// Validates the identity presented in a peer's handshake (raft-M11, raft-M12, raft-M18). Has no
/// side effects.
///
/// Checks run in [HandshakeResult] order, from most to least general: if the sender uses an
/// unsupported protocol or belongs to another cluster, its member ID is irrelevant.
final class HandshakeValidator {
  /// The oldest supported protocol version. If the sender supports a newer version than this
  /// member, the two use the lower of their maximum versions.
  ///
  /// Members with an older version apply entries or confirm requests differently, so the two must
  /// never connect.
  static final int MIN_VERSION = 5;

  /// The latest supported protocol version.
  static final int MAX_VERSION = 5;

  private final PeerIdentity self;
  private final TermHistory history;
  private final Predicate<MemberId> isRemoved;

  HandshakeValidator(PeerIdentity self, TermHistory history, Predicate<MemberId> isRemoved) {
    this.self = self;
    this.history = history;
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
    if (!sender.incarnation().matches(self.incarnation())) {
      return HandshakeResult.DIFFERENT_INCARNATION;
    }
    if (history.conflictsWith(sender.applied())) {
      return HandshakeResult.FORKED_HISTORY;
    }
    if (isRemoved.test(sender.member())) {
      return HandshakeResult.REMOVED;
    }
    if (sender.member().equals(self.member())) {
      return HandshakeResult.STORE_REPLACED; // a clone of this member, or a self-connection
    }
    if (knownPeer.isPresent() && !knownPeer.get().storeUuid().equals(sender.storeUuid())) {
      return HandshakeResult.STORE_REPLACED;
    }
    if (knownPeer.isPresent() && sender.boot().hasForgotten(knownPeer.get().boot())) {
      return HandshakeResult.STALE_EPOCH;
    }
    return HandshakeResult.ACCEPTED;
  }

  /// Returns whether `self` persists the identities of its peers. Until its incarnation has an ID,
  /// they can still turn out to belong to another, and their records would lock out the real
  /// members.
  static boolean recordsPeers(PeerIdentity self) {
    return self.incarnation().isCommitted();
  }

  /// The result of validating a handshake.
  enum HandshakeResult {
    UNSUPPORTED_VERSION,
    WRONG_CLUSTER,
    /// The members have the same cluster ID, but their data is unrelated.
    DIFFERENT_INCARNATION,
    /// The members have applied different entries at the same index.
    FORKED_HISTORY,
    /// The member was permanently removed from the cluster.
    REMOVED,
    /// The member ID was previously seen with a different store.
    STORE_REPLACED,
    /// The member ID was previously seen in a start that the sender has forgotten.
    STALE_EPOCH,
    /// The connection's certificate belongs to a different member. Checked by [PeerServer], since
    /// this class has no access to the certificate.
    WRONG_CERTIFICATE,
    ACCEPTED
  }
}
