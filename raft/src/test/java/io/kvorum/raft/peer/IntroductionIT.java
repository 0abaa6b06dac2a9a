package io.kvorum.raft.peer;

import static io.kvorum.raft.peer.PeerFixture.FIRST;
import static io.kvorum.raft.peer.PeerFixture.FIRST_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.LIMITS;
import static io.kvorum.raft.peer.PeerFixture.SECOND;
import static io.kvorum.raft.peer.PeerFixture.SECOND_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.THIRD;
import static io.kvorum.raft.peer.PeerFixture.THIRD_IDENTITY;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage.VoteReply;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerAddress.Security;
import io.kvorum.raft.quorum.VoteTally.Response;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.TermHistory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Members 2 and 3 were added while member 1 was down, and member 2 dials it (raft-M19).
class IntroductionIT {
  private static final Envelope VOTE =
      new Envelope(FIRST, SECOND, 7, new VoteReply(Response.GRANTED, EntryId.NONE));

  @TempDir private Path directory;
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private TransportNode first;
  private TransportNode second;

  @BeforeEach
  void startTwo() throws IOException {
    first = start(FIRST_IDENTITY);
    second = start(SECOND_IDENTITY);
    first.transport().links().update(Map.of(FIRST, first.addresses()));
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable one : opened) {
      one.close();
    }
  }

  @Test
  void unknownPeer_connects_isDialedAndGetsTheVote() throws Exception {
    second.setPeer(FIRST, first.addresses());
    first.events.await("connected 2 OUTGOING");

    assertThat(first.transport().links().send(VOTE)).isTrue();

    assertThat(second.delivered.poll(15, SECONDS)).isEqualTo(VOTE);
    assertThat(knownPeersOf(FIRST_IDENTITY).all()).containsOnlyKeys(SECOND);
  }

  @Test
  void anotherUnknownPeerRemembersALaterStart_introduced_rejectsTheMember() throws Exception {
    knownPeersOf(THIRD_IDENTITY).save(FIRST_IDENTITY.withBoot(new Boot(9, 4)));

    connectSecondWith(start(THIRD_IDENTITY));

    first.events.await("stale according to 3");
  }

  @Test
  void peerAddedAfterTheIntroduction_hasAppliedMore_isDialedAndReported() throws Exception {
    TransportNode third = start(THIRD_IDENTITY);
    EntryId applied = new EntryId(3, 17);
    third.transport().links().setHistory(() -> TermHistory.startingAt(applied));
    second.setPeer(FIRST, first.addresses());
    first.events.await("connected 2 OUTGOING");

    connectSecondWith(third);

    first.events.await("a peer applied " + applied);
  }

  @Test
  void introducer_exits_itsPeersAreNoLongerDialed() throws Exception {
    connectSecondWith(start(THIRD_IDENTITY));
    first.events.await("connected 3 OUTGOING");

    second.close();

    first.events.await("disconnected 3 OUTGOING");
    assertThat(first.transport().links().link(THIRD)).isNull();
  }

  @Test
  void memberWithoutAnIncarnation_introduced_sendsNoVote() throws Exception {
    first.transport().links().updateIncarnation(Incarnation.NONE);

    second.setPeer(FIRST, first.addresses());

    first.events.await("ignored an introduction");
    assertThat(first.transport().links().send(VOTE)).isFalse();
  }

  @Test
  void tlsOnlyMember_introducedInPlaintext_dialsNobody() throws Exception {
    List<PeerAddress> tlsOnly = List.of(TransportNode.unreachableAddress(Security.TLS));
    first.transport().links().update(Map.of(FIRST, tlsOnly));

    introduce(SECOND_IDENTITY, 100, 1);

    assertThat(first.transport().links().link(new MemberId(100))).isNull();
  }

  @Test
  void introductions_exceedTheLimit_oldestIsDroppedAndOversizedIsIgnored() throws Exception {
    introduce(SECOND_IDENTITY, 100, Introductions.MAX_PEERS);
    introduce(THIRD_IDENTITY, 200, 1);
    introduce(PeerFixture.identity(new MemberId(4), 1), 300, Introductions.MAX_PEERS + 1);

    first.events.await("disconnected 2 INCOMING");
    assertThat(first.transport().links().link(new MemberId(100))).isNull();
    assertThat(first.transport().links().link(new MemberId(200))).isNotNull();
    assertThat(first.transport().links().link(new MemberId(300))).isNull();
  }

  /// Introduces `count` unreachable members to member 1, and waits until it has handled that.
  private void introduce(PeerIdentity sender, long firstId, int count) throws Exception {
    List<PeerAddress> unreachable = List.of(TransportNode.unreachableAddress(Security.PLAINTEXT));
    Map<MemberId, List<PeerAddress>> members = new TreeMap<>();
    for (int i = 0; i < count; i++) {
      members.put(new MemberId(firstId + i), unreachable);
    }
    RawPeer raw = new RawPeer((InetSocketAddress) first.addresses().getFirst().socket());
    opened.push(raw);
    assertThat(raw.sendHandshake(sender).readReply().getWantsIntroduction()).isTrue();
    raw.writeFrame(WireCodec.encodeIntroduction(sender.member(), FIRST, members).toByteArray());
    raw.writeFrame(WireCodec.encode(PeerFixture.numberedMessage(sender.member(), 3)).toByteArray());
    assertThat(first.nextDelivered()).isEqualTo(3);
  }

  /// Gives member 2 all three members. Member 3 dials nobody.
  private void connectSecondWith(TransportNode third) {
    second
        .transport()
        .links()
        .update(
            Map.of(FIRST, first.addresses(), SECOND, second.addresses(), THIRD, third.addresses()));
  }

  private TransportNode start(PeerIdentity self) throws IOException {
    TransportNode node = new TransportNode(self, LIMITS, PeerTlsProvider.NONE);
    opened.push(node);
    return node.listen(filesOf(self), (_, _) -> {}, Security.PLAINTEXT);
  }

  private KnownPeers knownPeersOf(PeerIdentity member) throws IOException {
    return KnownPeers.open(DirectoryFiles.openDirectory(filesOf(member)), member.storeUuid());
  }

  private Path filesOf(PeerIdentity member) throws IOException {
    return Files.createDirectories(directory.resolve("of-" + member.member()));
  }
}
