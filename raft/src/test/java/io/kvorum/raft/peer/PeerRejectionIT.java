package io.kvorum.raft.peer;

import static io.kvorum.raft.peer.PeerFixture.LIMITS;
import static io.kvorum.raft.peer.PeerFixture.SECOND;
import static io.kvorum.raft.peer.PeerFixture.SECOND_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.THIRD;
import static io.kvorum.raft.peer.PeerFixture.THIRD_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.addressOf;
import static io.kvorum.raft.peer.PeerFixture.identity;
import static io.kvorum.raft.peer.PeerFixture.numberOf;
import static io.kvorum.raft.peer.PeerFixture.numberedMessage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.raft.log.FaultyFiles;
import io.kvorum.raft.log.FaultyFiles.Operation;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.HandshakeValidator.HandshakeResult;
import io.kvorum.raft.proto.Envelope;
import io.kvorum.raft.proto.Fragment;
import io.kvorum.raft.proto.HandshakeReply.Result;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Tests invalid connections to the peer port. Each is rejected with one log line and does not
/// affect a connected peer.
class PeerRejectionIT {
  private final PeerFixture fixture = new PeerFixture();
  private final RecordingPeerListener thirdEvents = new RecordingPeerListener();
  private final TransportLogCapture lines = TransportLogCapture.attach();
  @TempDir Path directory;

  private PeerServer server;
  private PeerLinks third;

  @BeforeEach
  void connectThird() throws Exception {
    server = fixture.server(directory);
    third = fixture.links(THIRD_IDENTITY, addressOf(server), LIMITS, thirdEvents);
    thirdEvents.await("connected 1 OUTGOING");
  }

  @AfterEach
  void closeFixture() throws Exception {
    fixture.close();
    lines.close();
  }

  @Test
  void garbage_sent_isRejected() throws Exception {
    RawPeer raw = fixture.raw(server).write("\u00ff\u00feanything at all");

    assertRejected(raw, "unrecognized protocol");
  }

  @Test
  void hundredMegabyteLength_beforeHandshake_isRejected() throws Exception {
    RawPeer raw = fixture.raw(server).writeInt(100_000_000);

    assertRejected(raw, "unrecognized protocol");
  }

  @Test
  void hundredMegabyteLength_afterHandshake_isRejected() throws Exception {
    RawPeer raw = connectAs(SECOND_IDENTITY).writeInt(100_000_000);

    assertRejected(raw, "a frame of 100000000 bytes exceeds the limit of 1048576");
    fixture.serverEvents.await("disconnected 2 INCOMING");
  }

  @Test
  void negativeLength_afterHandshake_isRejected() throws Exception {
    RawPeer raw = connectAs(SECOND_IDENTITY).writeInt(-1);

    assertRejected(raw, "a frame of 4294967295 bytes exceeds the limit of 1048576");
  }

  @Test
  void malformedMessage_sentByAPeer_isRejected() throws Exception {
    RawPeer raw = connectAs(SECOND_IDENTITY).writeFrame(new byte[] {0x0a, 0x05});

    assertRejected(raw, "member 2 sent a malformed message: not a protobuf message");
  }

  @Test
  void fragmentsExceedingMaxMessageSize_sentByPeer_areRejected() throws Exception {
    RawPeer raw =
        connectAs(SECOND_IDENTITY).writeFrame(fragment(LIMITS.messageBytes() + 1, new byte[100]));

    assertRejected(raw, "member 2 sent an invalid fragment with a total size of 16777217 bytes");
  }

  @Test
  void unknownPeers_incompleteMessagesExceedTheBudget_theLargestIsRejected() throws Exception {
    int budget = LIMITS.messageBytes() / 4;
    RawPeer largest = connectAs(SECOND_IDENTITY).writeFrame(fragment(budget - 100, new byte[100]));

    connectAs(PeerFixture.identity(new MemberId(4), 1)).writeInt(101);

    assertRejected(largest, "incomplete messages from unknown members exceed 4194304 bytes");
  }

  @Test
  void unknownPeers_tooManyConnect_theOldestIsRejected() throws Exception {
    server.links().update(Map.of(THIRD_IDENTITY.member(), List.of()));
    RawPeer oldest = connectAs(SECOND_IDENTITY);

    for (int i = 0; i < UnknownPeerLimiter.MAX_CONNECTIONS; i++) {
      connectAs(PeerFixture.identity(new MemberId(100 + i), 1));
    }

    assertRejected(oldest, "too many connections from unknown members");
  }

  @Test
  void nestedFragments_sentByPeer_areRejected() throws Exception {
    byte[] inner = fragment(500, new byte[100]);

    RawPeer raw = connectAs(SECOND_IDENTITY).writeFrame(fragment(inner.length, inner));

    assertRejected(raw, "member 2 sent a nested fragment");
  }

  private static byte[] fragment(int totalBytes, byte[] content) {
    return Envelope.newBuilder()
        .setFragment(
            Fragment.newBuilder()
                .setTotalBytes(totalBytes)
                .setContent(ByteString.copyFrom(content)))
        .build()
        .toByteArray();
  }

  @Test
  void firstFrameNotHandshake_isRejected() throws Exception {
    RawPeer raw = fixture.raw(server).writeFrame(new byte[] {1, 2, 3});

    assertRejected(raw, "invalid handshake");
  }

  @Test
  void tlsHandshake_sent_isRejected() throws Exception {
    RawPeer raw = fixture.raw(server).write("\u0016\u0003\u0001\u0002\u0000");

    assertRejected(raw, "received a TLS handshake on a plaintext port");
  }

  @Test
  void httpPost_sent_isRejected() throws Exception {
    RawPeer raw = fixture.raw(server).write("POST /version HTTP/1.1\r\nHost: x\r\n\r\n");

    assertThat(raw.readToEof()).startsWith("HTTP/1.1 405");

    assertRejected(raw, "unsupported HTTP method");
  }

  @Test
  void httpGetOfUnknownPath_sent_returns404() throws Exception {
    RawPeer raw = fixture.raw(server).write("GET /raft HTTP/1.1\r\nHost: x\r\n\r\n");

    assertThat(raw.readToEof()).startsWith("HTTP/1.1 404");
    assertRejected(raw, "unknown HTTP path");
  }

  /// Every member that starts asks whether its peers are switching from etcd.
  @Test
  void httpGetOfAnAbsentPath_sentByAMember_returns404WithoutAWarning() throws Exception {
    RawPeer raw = fixture.raw(server).write("GET /adoption HTTP/1.1\r\nHost: peer\r\n\r\n");

    assertThat(raw.readToEof()).startsWith("HTTP/1.1 404");
    assertThirdIsServed(); // by the same event loop, which has thus finished with the request
    assertThat(lines.containing("rejected peer connection")).isEmpty();
  }

  @Test
  void httpGetOfKnownPath_sent_succeeds() throws Exception {
    RawPeer raw = fixture.raw(server).write("GET /ver").write("sion?x HTTP/1.1\r\nHost: x\r\n\r\n");

    assertThat(raw.readToEof())
        .startsWith("HTTP/1.1 200")
        .contains("content-type: application/json")
        .endsWith("{\"etcdserver\":\"3.6.0\"}");
    assertThat(lines.containing("rejected peer connection")).isEmpty();
  }

  @Test
  void messageBeforeHandshakeResponse_isRejected() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    PeerServer slow = slowServer(release);
    var _ = dial(slow, THIRD_IDENTITY); // blocks the validation of handshakes
    RawPeer raw = fixture.raw(slow).sendHandshake(SECOND_IDENTITY);

    raw.writeFrame(WireCodec.encode(numberedMessage(SECOND, 3)).toByteArray());

    assertRejected(raw, "data received before the handshake reply");
    release.countDown();
  }

  @Test
  void versionMismatch_isRejected() throws Exception {
    RawPeer raw = fixture.raw(server).writeFrame(RawPeer.handshakeBytes(0, SECOND_IDENTITY));

    assertThat(raw.readReply().getResult()).isEqualTo(Result.UNSUPPORTED_VERSION);
    assertRejected(raw, "member 2: unsupported version");
  }

  @Test
  void clusterIdMismatch_isRejected() throws Exception {
    RawPeer raw =
        fixture
            .raw(server)
            .sendHandshake(new PeerIdentity(0xc2, SECOND, SECOND_IDENTITY.storeUuid(), 5));

    assertThat(raw.readReply().getResult()).isEqualTo(Result.WRONG_CLUSTER);
    assertRejected(raw, "member 2: wrong cluster");
  }

  @Test
  void storeIdMismatch_forKnownMember_isRejectedEvenAfterRestart() throws Exception {
    dial(server, SECOND_IDENTITY).join();
    PeerIdentity wiped = new PeerIdentity(0xc1, SECOND, new UUID(9, 9), 9);
    RawPeer raw = fixture.raw(server).sendHandshake(wiped);

    assertThat(raw.readReply().getResult()).isEqualTo(Result.STORE_REPLACED);
    assertRejected(raw, "member 2: store replaced");

    server.close();
    PeerServer again = fixture.server(directory);
    assertThat(fixture.raw(again).sendHandshake(wiped).readReply().getResult())
        .isEqualTo(Result.STORE_REPLACED);
  }

  @Test
  void lowerBootEpoch_forKnownMember_isRejected() throws Exception {
    dial(server, SECOND_IDENTITY).join();
    RawPeer raw = fixture.raw(server).sendHandshake(identity(SECOND, 4));

    assertThat(raw.readReply().getResult()).isEqualTo(Result.STALE_EPOCH);
    assertRejected(raw, "member 2: stale epoch");
  }

  @Test
  void removedMember_connecting_receivesCurrentVoters() throws Exception {
    fixture.removed.add(SECOND);
    RecordingPeerListener secondEvents = new RecordingPeerListener();
    fixture.links(SECOND_IDENTITY, addressOf(server), LIMITS, secondEvents);

    secondEvents.await("removed by 1 of [1, 3]");
    secondEvents.await("removed by 1 of [1, 3]"); // repeated, since the voters may have changed

    assertThat(lines.containing("cannot connect to peer")).hasSize(1);
    assertThirdIsServed();
  }

  @Test
  void wrongMember_responds_isNotConnected() throws Exception {
    RecordingPeerListener secondEvents = new RecordingPeerListener();
    PeerLinks links = fixture.links(SECOND_IDENTITY, addressOf(server), LIMITS, secondEvents);
    secondEvents.await("connected 1 OUTGOING");

    links.update(java.util.Map.of(THIRD, List.of(PeerAddress.plaintext(addressOf(server)))));
    secondEvents.await("failed to connect 3");
    secondEvents.await("failed to connect 3");

    assertThat(lines.containing("member 1 responded instead")).hasSize(1);
  }

  @Test
  void handshakeTimeout_isRejected() throws Exception {
    PeerServer impatient =
        fixture.server(directory.resolve("other"), 0, limits(16, Duration.ofMillis(50)));

    assertRejected(fixture.raw(impatient), "handshake timed out");
    assertRejected(fixture.raw(impatient).write("GET /"), "handshake timed out");
    assertRejected(fixture.raw(impatient).writeInt(48), "handshake timed out");
  }

  @Test
  void idleSocketsFillThePort_peerConnects_theOldestSocketIsClosed() throws Exception {
    PeerServer small =
        fixture.server(directory.resolve("other"), 0, limits(2, Duration.ofSeconds(60)));
    RawPeer oldest = fixture.raw(small);
    fixture.raw(small);

    RawPeer peer = fixture.raw(small).sendHandshake(SECOND_IDENTITY);

    assertThat(peer.readReply().getResult()).isEqualTo(Result.ACCEPTED);
    assertRejected(oldest, "too many pending handshakes");
    for (int i = 0; i < 3; i++) {
      fixture.raw(small);
    }
    fixture.serverEvents.await("refused: too many pending handshakes");
    peer.writeFrame(WireCodec.encode(numberedMessage(SECOND, 17)).toByteArray());
    assertThat(numberOf(fixture.nextDelivered())).isEqualTo(17);
  }

  @Test
  @EnabledOnOs(OS.LINUX) // needs a second loopback address
  void anotherAddressFloodsThePort_slowPeer_keepsItsConnection() throws Exception {
    PeerServer small =
        fixture.server(directory.resolve("other"), 0, limits(2, Duration.ofSeconds(60)));
    RawPeer slow = fixture.raw(small);
    InetSocketAddress port = addressOf(small);
    InetAddress other = InetAddress.getByAddress(new byte[] {127, 0, 0, 2});

    try (Socket first = new Socket(port.getAddress(), port.getPort(), other, 0);
        Socket _ = new Socket(port.getAddress(), port.getPort(), other, 0)) {
      first.setSoTimeout(15_000);
      assertThat(first.getInputStream().read()).isEqualTo(-1);

      assertThat(slow.sendHandshake(SECOND_IDENTITY).readReply().getResult())
          .isEqualTo(Result.ACCEPTED);
    }
  }

  @Test
  void floodOfGarbage_rejected_logsALimitedNumberOfLines() throws Exception {
    for (int i = 0; i < RejectionLog.MAX_LINES_PER_MINUTE + 20; i++) {
      try (RawPeer raw = fixture.raw(server)) {
        raw.write("#noise").readToEof();
      }
    }

    assertThat(lines.containing("rejected peer connection"))
        .hasSize(RejectionLog.MAX_LINES_PER_MINUTE);
  }

  @Test
  void dialedPeer_notYetDurable_isNotAccepted() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    var result = dial(slowServer(release), SECOND_IDENTITY);

    assertThirdIsServed();
    assertThat(result).isNotDone();
    release.countDown();

    assertThat(result.join()).isEqualTo(HandshakeResult.ACCEPTED);
  }

  @Test
  void forgedHandshakes_accepted_doNotLockOutTheMember() throws Exception {
    connectAs(new PeerIdentity(0xc1, SECOND, new UUID(9, 9), 9));
    connectAs(identity(SECOND, 1_000_000));

    connectAs(SECOND_IDENTITY);

    assertThat(directory.resolve(KnownPeers.FILE)).doesNotExist();
  }

  @Test
  void claimOfUnreachablePeer_contradicted_holdsUntilThePeerIsDialed() throws Exception {
    server.rememberClaim(identity(SECOND, 1_000_000));
    assertThat(fixture.raw(server).sendHandshake(SECOND_IDENTITY).readReply().getResult())
        .isEqualTo(Result.STALE_EPOCH);

    dial(server, SECOND_IDENTITY).join();

    connectAs(SECOND_IDENTITY);
  }

  @Test
  void dialedPeer_cannotBeMadeDurable_isRejectedAndReported() throws Exception {
    FaultyFiles disk = new FaultyFiles();
    disk.setHook((operation, _) -> {
      if (operation == Operation.FORCE_DIRECTORY) {
        throw new IOException("the disk fails to force a directory");
      }
    });
    PeerServer failing = fixture.server(disk, 0, LIMITS);

    assertThatThrownBy(dial(failing, SECOND_IDENTITY)::join)
        .hasMessageContaining("failed to persist the peer's identity");
    assertThatThrownBy(dial(failing, SECOND_IDENTITY)::join)
        .hasMessageContaining("failed to persist the peer's identity");
    assertThat(fixture.serverEvents.count("failed")).isEqualTo(2);
  }

  /// Validates `peer` as if it had responded at its address.
  private static CompletableFuture<HandshakeResult> dial(PeerServer from, PeerIdentity peer) {
    return from.validate(HandshakeValidator.MAX_VERSION, peer, PeerListener.Direction.OUTGOING);
  }

  private PeerServer slowServer(CountDownLatch release) throws Exception {
    FaultyFiles disk = new FaultyFiles();
    disk.setHook((_, _) -> {
      try {
        release.await();
      } catch (InterruptedException e) {
        throw new InterruptedIOException("the test ends");
      }
    });
    return fixture.server(disk, 0, LIMITS);
  }

  private RawPeer connectAs(PeerIdentity peerIdentity) throws Exception {
    RawPeer raw = fixture.raw(server).sendHandshake(peerIdentity);
    assertThat(raw.readReply().getResult()).isEqualTo(Result.ACCEPTED);
    return raw;
  }

  private void assertRejected(RawPeer raw, String reason) throws Exception {
    raw.readToEof();
    fixture.serverEvents.await("refused: " + reason);
    assertThat(lines.containing("rejected peer connection"))
        .filteredOn(line -> line.contains(raw.localAddress()))
        .hasSize(1);
    assertThat(lines.containing("rejected peer connection"))
        .anySatisfy(line -> assertThat(line).contains(raw.localAddress()).contains(reason));
    assertThirdIsServed();
  }

  private void assertThirdIsServed() throws InterruptedException {
    third.send(numberedMessage(THIRD, 99));
    assertThat(numberOf(fixture.nextDelivered())).isEqualTo(99);
    assertThat(thirdEvents.events).containsExactly("connected 1 OUTGOING");
  }

  private static PeerLimits limits(int halfOpen, Duration handshake) {
    return new PeerLimits(
        LIMITS.frameBytes(),
        LIMITS.messageBytes(),
        LIMITS.queueMessages(),
        LIMITS.queueBytes(),
        LIMITS.inFlightBytes(),
        halfOpen,
        handshake,
        LIMITS.initialBackoff(),
        LIMITS.maxBackoff(),
        LIMITS.tcpUserTimeout(),
        LIMITS.unansweredPings(),
        LIMITS.snapshotIdleTimeout(),
        LIMITS.snapshotConnections());
  }
}
