package io.kvorum.raft.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.HandshakeValidator.HandshakeResult;
import io.kvorum.raft.peer.KnownPeers.KnownPeer;
import io.kvorum.raft.recovery.TermHistory;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The local member is 1 in cluster 100. Member 2 is known with store 20 and boot epoch 5; member 9
/// was removed.
class HandshakeValidatorTest {
  private final HandshakeValidator validator =
      new HandshakeValidator(
          new PeerIdentity(100, new MemberId(1), new UUID(0, 10), 3),
          TermHistory.EMPTY,
          member -> member.equals(new MemberId(9)));

  @ParameterizedTest
  @CsvSource({
    // version, cluster, member, store, boot epoch, result
    "5, 100, 2, 20, 5, ACCEPTED",
    "5, 100, 2, 20, 6, ACCEPTED",
    "7, 100, 2, 20, 5, ACCEPTED",
    "5, 100, 3, 30, 1, ACCEPTED",
    "4, 100, 2, 20, 5, UNSUPPORTED_VERSION",
    "0, 101, 2, 20, 5, UNSUPPORTED_VERSION",
    "5, 101, 2, 20, 5, WRONG_CLUSTER",
    "5, 101, 9, 90, 5, WRONG_CLUSTER",
    "5, 100, 9, 90, 5, REMOVED",
    "5, 100, 2, 21, 5, STORE_REPLACED",
    "5, 100, 2, 21, 4, STORE_REPLACED",
    "5, 100, 2, 21, 6, STORE_REPLACED",
    "5, 100, 2, 20, 4, STALE_EPOCH",
    "5, 100, 1, 10, 3, STORE_REPLACED",
    "5, 100, 1, 11, 9, STORE_REPLACED",
  })
  void handshake_validated_hasExpectedResult(
      int version,
      long cluster,
      long member,
      long store,
      long bootEpoch,
      HandshakeResult handshakeResult) {
    PeerIdentity sender =
        new PeerIdentity(cluster, new MemberId(member), new UUID(0, store), bootEpoch);
    Optional<KnownPeer> known =
        member == 2
            ? Optional.of(new KnownPeer(new UUID(0, 20), new Boot(5, 0), false))
            : Optional.empty();

    assertThat(validator.validate(version, sender, known)).isEqualTo(handshakeResult);
  }

  @ParameterizedTest
  @CsvSource({"5, 71, ACCEPTED", "5, 72, STALE_EPOCH", "6, 72, ACCEPTED", "4, 71, STALE_EPOCH"})
  void knownBoot_anotherIsPresented_isAcceptedOnlyWithAHigherEpoch(
      long epoch, long id, HandshakeResult result) {
    PeerIdentity peer = new PeerIdentity(100, new MemberId(2), new UUID(0, 20), 1);
    KnownPeer known = new KnownPeer(peer.withBoot(new Boot(5, 71)));

    assertThat(validator.validate(5, peer.withBoot(new Boot(epoch, id)), Optional.of(known)))
        .isEqualTo(result);
  }
}
