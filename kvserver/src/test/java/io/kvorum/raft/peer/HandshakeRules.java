package io.kvorum.raft.peer;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.KnownPeers.KnownPeer;
import io.kvorum.raft.recovery.TermHistory;
import java.util.Optional;
import java.util.function.Predicate;

/// Gives the lifecycle simulator access to [HandshakeValidator].
public final class HandshakeRules {
  private HandshakeRules() {}

  /// A member's response to a handshake.
  public enum Response {
    ACCEPTED,
    STALE_EPOCH,
    STORE_REPLACED,
    DIFFERENT_INCARNATION,
    OTHER_REJECTION
  }

  public static Response validate(
      PeerIdentity self,
      TermHistory history,
      Predicate<MemberId> isRemoved,
      PeerIdentity peer,
      Optional<KnownPeer> known) {
    return switch (new HandshakeValidator(self, history, isRemoved)
        .validate(HandshakeValidator.MAX_VERSION, peer, known)) {
      case ACCEPTED -> Response.ACCEPTED;
      case STALE_EPOCH -> Response.STALE_EPOCH;
      case DIFFERENT_INCARNATION -> Response.DIFFERENT_INCARNATION;
      case STORE_REPLACED -> Response.STORE_REPLACED;
      case UNSUPPORTED_VERSION, WRONG_CLUSTER, FORKED_HISTORY, REMOVED, WRONG_CERTIFICATE ->
          Response.OTHER_REJECTION;
    };
  }

  public static boolean recordsPeers(PeerIdentity self) {
    return HandshakeValidator.recordsPeers(self);
  }
}
