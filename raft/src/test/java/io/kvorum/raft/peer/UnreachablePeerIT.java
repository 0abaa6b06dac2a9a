package io.kvorum.raft.peer;

import static io.kvorum.raft.peer.PeerFixture.FIRST;
import static io.kvorum.raft.peer.PeerFixture.FIRST_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.LIMITS;
import static io.kvorum.raft.peer.PeerFixture.SECOND;
import static io.kvorum.raft.peer.PeerFixture.SECOND_IDENTITY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.e2e.proxy.TcpProxy;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.peer.PeerAddress.Security;
import io.kvorum.raft.peer.WireCodec.Decoded;
import io.kvorum.raft.proto.HandshakeReply;
import io.kvorum.raft.snapshot.SnapshotConnectionHandler;
import io.kvorum.raft.snapshot.SnapshotFixture;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Member 2 can connect to member 1 but not vice versa, so member 1 sends over the connections
/// opened by member 2.
class UnreachablePeerIT {
  private static final SnapshotConnectionHandler NO_SNAPSHOTS = (_, _) -> {};

  @TempDir private Path directory;
  private final TransportLogCapture lines = TransportLogCapture.attach();
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private TransportNode first;

  @BeforeEach
  void startFirst() throws IOException {
    first = start(FIRST_IDENTITY, NO_SNAPSHOTS);
    first.setPeer(SECOND, List.of(TransportNode.unreachableAddress(Security.PLAINTEXT)));
  }

  @AfterEach
  void close() throws Exception {
    lines.close();
    for (AutoCloseable one : opened) {
      one.close();
    }
  }

  private TransportNode start(PeerIdentity self, SnapshotConnectionHandler snapshots)
      throws IOException {
    TransportNode node = new TransportNode(self, LIMITS, PeerTlsProvider.NONE);
    opened.push(node);
    return node.listen(
        Files.createDirectories(directory.resolve("of-" + self.member())),
        snapshots,
        Security.PLAINTEXT);
  }

  private TransportNode startSecond(PeerIdentity self) throws IOException {
    TransportNode second = start(self, NO_SNAPSHOTS);
    second.setPeer(FIRST, first.addresses());
    return second;
  }

  private RawPeer dialManually() throws IOException {
    RawPeer raw = new RawPeer((InetSocketAddress) first.addresses().getFirst().socket());
    opened.push(raw);
    raw.sendHandshake(SECOND_IDENTITY);
    assertThat(raw.readReply().getProtocolVersion()).isEqualTo(5);
    return raw.writeFrame(WireCodec.encode(PeerFixture.numberedMessage(SECOND, 3)).toByteArray());
  }

  /// By then, member 1 has tried all addresses of member 2 again.
  private void awaitTwoMoreFailures() throws InterruptedException {
    long before = first.events.count("failed to connect 2");
    while (first.events.count("failed to connect 2") < before + 2) {
      first.events.await("failed to connect 2");
    }
  }

  @Test
  void unreachablePeer_connects_messagesArriveInOrderOnBothSides() throws Exception {
    TransportNode second = startSecond(SECOND_IDENTITY);
    first.events.await("round trip 2");
    second.events.await("round trip 1");

    for (long number = 1; number <= LIMITS.queueMessages(); number++) {
      assertThat(first.send(SECOND, number)).isTrue();
      assertThat(second.send(FIRST, -number)).isTrue();
    }

    for (long number = 1; number <= LIMITS.queueMessages(); number++) {
      assertThat(second.nextDelivered()).isEqualTo(number);
      assertThat(first.nextDelivered()).isEqualTo(-number);
    }
    assertThat(first.events.events).contains("connected 2 OUTGOING", "connected 2 INCOMING");
    assertThat(second.events.events).contains("connected 1 OUTGOING", "connected 1 INCOMING");
  }

  @Test
  void unreachablePeer_restarts_isServedAgainAndLoggedOnce() throws Exception {
    for (int bootEpoch = 5; bootEpoch < 8; bootEpoch++) {
      TransportNode second = startSecond(PeerFixture.identity(SECOND, bootEpoch));
      first.events.await("round trip 2");
      opened.remove(second);
      second.close();
      first.events.await("disconnected 2 OUTGOING");
    }

    assertThat(lines.containing("falling back to inbound connection")).hasSize(3);
    assertThat(lines.containing("cannot connect to peer")).hasSize(1);
  }

  /// raft-M12: only a dial records the peer's start, which exposes a later rollback.
  @Test
  void unreachablePeer_becomesReachable_isDialedAndRecorded() throws Exception {
    TransportNode second = start(SECOND_IDENTITY, NO_SNAPSHOTS);
    TcpProxy proxy = TcpProxy.start((InetSocketAddress) second.addresses().getFirst().socket());
    opened.push(proxy);
    proxy.disconnectAfter(0);
    first.setPeer(SECOND, List.of(PeerAddress.plaintext(proxy.address())));
    second.setPeer(FIRST, first.addresses());
    first.events.await("round trip 2");
    awaitTwoMoreFailures();
    assertThat(first.events.events).doesNotContain("disconnected 2 OUTGOING");

    proxy.disconnectAfter(Long.MAX_VALUE);

    assertSwitchesToDialedConnection(second);
  }

  @Test
  void unreachablePeer_getsWorkingAddress_isDialedAndRecorded() throws Exception {
    TransportNode second = startSecond(SECOND_IDENTITY);
    first.events.await("round trip 2");

    first.setPeer(SECOND, second.addresses());

    assertSwitchesToDialedConnection(second);
  }

  private void assertSwitchesToDialedConnection(TransportNode second) throws Exception {
    first.events.await("disconnected 2 OUTGOING");
    first.events.await("connected 2 OUTGOING");
    assertThat(first.send(SECOND, 17)).isTrue();
    assertThat(second.nextDelivered()).isEqualTo(17);
    KnownPeers recorded =
        KnownPeers.open(
            DirectoryFiles.openDirectory(directory.resolve("of-" + FIRST)),
            FIRST_IDENTITY.storeUuid());
    assertThat(recorded.find(SECOND).map(KnownPeers.KnownPeer::boot)).contains(Boot.FIRST);
  }

  /// Decision 6: its address has always refused connections, so a refused connection is no
  /// evidence.
  @Test
  void unreachablePeer_exits_isNotReportedDown() throws Exception {
    TransportNode second = startSecond(SECOND_IDENTITY);
    first.events.await("connected 2 OUTGOING");
    opened.remove(second);
    second.close();
    first.events.await("disconnected 2 OUTGOING");

    for (int attempt = 0; attempt < 3; attempt++) {
      first.events.await("failed to connect 2");
    }
    assertThat(first.events.count("gone 2")).isZero();
  }

  @Test
  void reachablePeers_connected_useOneConnectionPerDirection() throws Exception {
    TransportNode second = startSecond(SECOND_IDENTITY);
    first.setPeer(SECOND, second.addresses());

    first.events.await("round trip 2");
    second.events.await("round trip 1");
    second.transport().links().update(Map.of()); // closes both connections
    first.events.await("disconnected 2 OUTGOING");
    second.setPeer(FIRST, first.addresses());
    first.events.await("round trip 2");

    assertThat(lines.containing("falling back to inbound connection")).isEmpty();
  }

  /// A proxy accepts a connection while its peer is down, and fails it later.
  @Test
  void attemptOlderThanPeer_fails_isRetriedBeforeFallingBack() throws Exception {
    try (ServerSocket proxy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      proxy.setSoTimeout(15_000);
      first.setPeer(SECOND, List.of(PeerAddress.plaintext(proxy.getLocalSocketAddress())));
      try (Socket early = proxy.accept()) {
        assertThat(early.getInputStream().read()).isZero(); // the handshake has begun
        dialManually();
        assertThat(first.nextDelivered()).isEqualTo(3);
      }

      opened.push(proxy.accept());

      assertThat(lines.containing("falling back to inbound connection")).isEmpty();
    }
  }

  @Test
  void secondConnectionFromPeer_replacesFirst() throws Exception {
    RawPeer before = dialManually();
    assertThat(WireCodec.decode(before.nextFrame())).isInstanceOf(Decoded.PingMessage.class);

    RawPeer after = dialManually();

    assertThat(WireCodec.decode(after.nextFrame())).isInstanceOf(Decoded.PingMessage.class);
    before.readToEof(); // until EOF
  }

  /// The peer did not get the reply, or had meant to dial another member.
  @Test
  void secondConnectionFromPeer_staysUnused_leavesFirstOpen() throws Exception {
    TransportNode second = startSecond(SECOND_IDENTITY);
    first.events.await("round trip 2");

    RawPeer earlier = shakeHandsAs(second);
    shakeHandsAs(second);
    earlier.readToEof(); // only one is kept waiting

    assertThat(second.send(FIRST, 3)).isTrue();
    assertThat(first.nextDelivered()).isEqualTo(3);
    assertThat(first.events.events).noneMatch(event -> event.startsWith("disconnected"));
  }

  private RawPeer shakeHandsAs(TransportNode node) throws IOException {
    RawPeer raw = new RawPeer((InetSocketAddress) first.addresses().getFirst().socket());
    opened.push(raw);
    raw.sendHandshake(node.transport().links().handshakeIdentity());
    assertThat(raw.readReply().getResult()).isEqualTo(HandshakeReply.Result.ACCEPTED);
    return raw;
  }

  @Test
  void tlsOnlyPeer_ofMemberWithPlaintextUrl_isServedOnItsConnection() throws Exception {
    first.setPeer(SECOND, List.of(TransportNode.unreachableAddress(Security.TLS)));

    RawPeer plain = dialManually();

    assertThat(WireCodec.decode(plain.nextFrame())).isInstanceOf(Decoded.PingMessage.class);
  }

  @Test
  void tlsOnlyPeer_ofTlsOnlyMember_getsNothingInPlaintext() throws Exception {
    List<PeerAddress> tlsOnly = List.of(TransportNode.unreachableAddress(Security.TLS));
    first.transport().links().update(Map.of(FIRST, tlsOnly, SECOND, tlsOnly));

    RawPeer plain = dialManually();
    assertThat(first.nextDelivered()).isEqualTo(3);
    awaitTwoMoreFailures();
    assertThat(first.send(SECOND, 17)).isFalse();

    List<PeerAddress> both =
        List.of(tlsOnly.getFirst(), TransportNode.unreachableAddress(Security.PLAINTEXT));
    first.transport().links().update(Map.of(FIRST, tlsOnly, SECOND, both));
    assertThat(WireCodec.decode(plain.nextFrame())).isInstanceOf(Decoded.PingMessage.class);
  }

  /// raft-M12: member 1 has lost its persisted vote. Member 2 would reject its handshake, but its
  /// messages could still get through.
  @Test
  void peerWithDifferentStoreId_responds_isIgnored() throws Exception {
    Path files = Files.createDirectories(directory.resolve("of-" + SECOND));
    KnownPeers.open(DirectoryFiles.openDirectory(files), SECOND_IDENTITY.storeUuid())
        .save(new PeerIdentity(FIRST_IDENTITY.clusterId(), FIRST, new UUID(9, 9), 1));
    TransportNode second = startSecond(SECOND_IDENTITY);
    first.events.await("connected 2 OUTGOING");

    assertThat(first.send(SECOND, 17)).isTrue();

    second.events.await("dropped from 1"); // the ping
    second.events.await("dropped from 1");
    assertThat(second.delivered).isEmpty();
    assertThat(second.events.count("connected 1 INCOMING")).isZero();
  }

  /// Using the peer's connection would hide the rejection, and the peer would ignore the messages.
  @Test
  void peerThatRejectsThisMember_connects_getsNothingOnItsConnection() throws Exception {
    Path files = Files.createDirectories(directory.resolve("of-" + SECOND));
    KnownPeers.open(DirectoryFiles.openDirectory(files), SECOND_IDENTITY.storeUuid())
        .save(new PeerIdentity(FIRST_IDENTITY.clusterId(), FIRST, new UUID(9, 9), 1));
    TransportNode second = start(SECOND_IDENTITY, NO_SNAPSHOTS);
    first.setPeer(SECOND, second.addresses());
    second.events.await("refused: member 1: store replaced");

    second.setPeer(FIRST, first.addresses());
    second.events.await("connected 1 OUTGOING");
    assertThat(second.send(FIRST, 3)).isTrue();
    assertThat(first.nextDelivered()).isEqualTo(3);
    awaitTwoMoreFailures();

    assertThat(first.events.events).doesNotContain("connected 2 OUTGOING");
  }

  @Test
  void unreachablePeer_needsSnapshot_opensSnapshotConnection() throws Exception {
    try (SnapshotFixture members =
        new SnapshotFixture(directory, peer -> first.transport().snapshots().open(peer))) {
      TransportNode second = start(SECOND_IDENTITY, members.receiver);
      second.setPeer(FIRST, first.addresses());
      first.events.await("connected 2 OUTGOING");
      members.senderState.advanceTo(
          9, Map.of("a", SnapshotFixture.bytes(300_000), "b", new byte[0]));

      assertThat(members.deliver()).isEqualTo(Delivery.DELIVERED);

      members.assertDelivered();
    }
  }

  @Test
  void unreachablePeer_isNotConnected_getsNoSnapshot() {
    assertThatThrownBy(() -> first.transport().snapshots().open(SECOND))
        .hasMessageContaining("cannot connect to");
  }

  @Test
  void snapshotConnection_notExpected_isRejected() throws Exception {
    RawPeer raw = new RawPeer((InetSocketAddress) first.addresses().getFirst().socket());
    opened.push(raw);

    raw.writeFrame(RawPeer.requestedSnapshotHandshake(SECOND_IDENTITY)).readReply();

    first.events.await("refused: no snapshot is pending for this connection");
  }
}
