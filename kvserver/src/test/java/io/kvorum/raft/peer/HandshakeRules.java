package io.kvorum.raft.peer;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.KnownPeers.KnownPeer;
import io.kvorum.raft.recovery.TermHistory;
import java.util.Optional;
import java.util.function.Predicate;

/// Gives the lifecycle simulator access to [HandshakeValidator].
public final class HandshakeRules {
  private HandshakeRules() {}

  public static boolean accepts(
      PeerIdentity self,
      TermHistory history,
      Predicate<MemberId> isRemoved,
      PeerIdentity peer,
      Optional<KnownPeer> known) {
    return new HandshakeValidator(self, history, isRemoved)
            .validate(HandshakeValidator.MAX_VERSION, peer, known)
        == HandshakeValidator.HandshakeResult.ACCEPTED;
  }

  public static boolean recordsPeers(PeerIdentity self) {
    return HandshakeValidator.recordsPeers(self);
  }
}
