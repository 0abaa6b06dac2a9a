package io.kvorum.raft.peer;

import static io.kvorum.raft.peer.PeerFixture.FIRST;
import static io.kvorum.raft.peer.PeerFixture.FIRST_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.SECOND_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.addressOf;
import static io.kvorum.raft.snapshot.SnapshotFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.proxy.TcpProxy;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.raft.snapshot.SnapshotConnection;
import io.kvorum.raft.snapshot.SnapshotFixture;
import io.kvorum.raft.snapshot.SnapshotMessage;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests snapshots over real sockets (raft-S3). Member 1 connects to member 2's peer port through a
/// proxy that drops the connection.
@Tag("slow")
class SnapshotSocketIT {
  private static final Map<String, byte[]> STATE =
      Map.of("CURRENT", bytes(250), "empty", new byte[0], "table-1.sst", bytes(7));

  @TempDir private Path directory;
  private final PeerFixture fixture = new PeerFixture();
  private PeerServer server;
  private TcpProxy proxy;
  private SnapshotDialer dialer;
  private SnapshotFixture snapshotFixture;

  @BeforeEach
  void open() throws IOException {
    snapshotFixture = new SnapshotFixture(directory, peer -> dialer.open(peer));
    PeerLinks receiving = links(SECOND_IDENTITY);
    server =
        new PeerServer(
                PeerPort.bind(
                    List.of(
                        PeerAddress.plaintext(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)))),
                new PeerServer.Context(
                        KnownPeers.open(
                            DirectoryFiles.openDirectory(directory.resolve("peers")),
                            SECOND_IDENTITY.storeUuid()),
                        fixture.removed::contains,
                        fixture.delivered::add,
                        (_, _) -> {},
                        _ -> Optional.empty())
                    .withSnapshots(snapshotFixture.receiver),
                receiving,
                PeerFixture.snapshots(receiving))
            .owningPort();
    proxy = TcpProxy.start(addressOf(server));
    dialer = dialer(FIRST_IDENTITY);
    snapshotFixture.senderState.advanceTo(9, STATE);
  }

  private PeerLinks links(PeerIdentity self) {
    return new PeerLinks(
        self, fixture.sockets(PeerFixture.LIMITS), fixture.serverEvents, new Random(1));
  }

  private SnapshotDialer dialer(PeerIdentity self) {
    return dialer(self, proxy.address());
  }

  private SnapshotDialer dialer(PeerIdentity self, InetSocketAddress receiver) {
    return dialer(self, receiver, fixture.sockets(PeerFixture.LIMITS));
  }

  private SnapshotDialer dialer(
      PeerIdentity self, InetSocketAddress receiver, PeerSockets sockets) {
    return new SnapshotDialer(
        () -> self,
        () -> TermHistory.EMPTY,
        sockets,
        _ -> List.of(PeerAddress.plaintext(receiver)),
        _ -> false,
        new RecordingPeerListener());
  }

  @AfterEach
  void close() throws Exception {
    snapshotFixture.close();
    proxy.close();
    server.close();
    fixture.close();
  }

  @Test
  void connectionDropped_atAnyByte_resumesUntilSnapshotIsComplete() throws Exception {
    proxy.disconnectAfter(Long.MAX_VALUE);
    assertThat(snapshotFixture.deliver()).isEqualTo(Delivery.DELIVERED);
    snapshotFixture.assertDelivered();
    long totalBytes = proxy.forwardedBytes();
    int stride = Boolean.getBoolean("kvorum.exhaustive") ? 1 : 5;

    for (long cut = 0; cut < totalBytes; cut += stride) {
      snapshotFixture.senderState.advanceTo(10 + cut, STATE);
      proxy.disconnectAfter(cut);
      assertThat(snapshotFixture.deliver())
          .as("disconnected after %d of %d bytes", cut, totalBytes)
          .isEqualTo(Delivery.FAILED);
      awaitIdleReceiver();

      proxy.disconnectAfter(Long.MAX_VALUE);
      assertThat(snapshotFixture.deliver()).isEqualTo(Delivery.DELIVERED);

      snapshotFixture.assertDelivered();
      assertThat(proxy.forwardedBytes())
          .isLessThanOrEqualTo(totalBytes + 16); // longer numbers in the offer
    }
  }

  /// Waits until the receiver has finished with all connections. The fixture retries without a
  /// backoff, so the old ones could still count toward the limit, or preempt the new one.
  private void awaitIdleReceiver() throws InterruptedException {
    fixture.group.submit(() -> {}).sync(); // the event loop starts a thread for each connection
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().equals("snapshot-in")) {
        thread.join();
      }
    }
  }

  @Test
  void connectionClosesBeforeTheDialerWakesUp_dialed_failsLikeAnyOtherConnection() {
    SnapshotDialer unlucky =
        dialer(
            FIRST_IDENTITY,
            proxy.address(),
            new PeerSockets(
                fixture.group.next(),
                PeerFixture.LIMITS,
                PeerTlsProvider.NONE,
                channel -> channel.pipeline().addFirst(new CloseOnConnectHandler())));

    assertThatThrownBy(() -> unlucky.open(SnapshotFixture.RECEIVER))
        .isInstanceOf(IOException.class);
  }

  /// Reports a connection only after it has closed again, and Netty has removed its handlers.
  private static final class CloseOnConnectHandler extends ChannelOutboundHandlerAdapter {
    private final CompletableFuture<Void> removed = new CompletableFuture<>();

    @Override
    public void connect(
        ChannelHandlerContext context,
        SocketAddress remote,
        SocketAddress local,
        ChannelPromise promise) {
      var _ = removed.thenRunAsync(promise::setSuccess, context.executor());
      var _ = context.connect(remote, local).addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
      removed.complete(null);
    }
  }

  @Test
  void verificationOutlastsTheIdleTimeout_streamed_isDelivered() throws Exception {
    PeerLimits usual = PeerFixture.LIMITS;
    PeerLimits impatient =
        new PeerLimits(
            usual.frameBytes(),
            usual.messageBytes(),
            usual.queueMessages(),
            usual.queueBytes(),
            usual.inFlightBytes(),
            usual.pendingHandshakes(),
            usual.handshakeTimeout(),
            usual.initialBackoff(),
            usual.maxBackoff(),
            usual.tcpUserTimeout(),
            usual.unansweredPings(),
            Duration.ofMillis(50),
            usual.snapshotConnections());
    dialer = dialer(FIRST_IDENTITY, addressOf(server), fixture.sockets(impatient));
    snapshotFixture.verifyForTimeouts(3);

    assertThat(snapshotFixture.deliver()).isEqualTo(Delivery.DELIVERED);

    snapshotFixture.assertDelivered();
  }

  @Test
  void largeFiles_streamed_arriveIntactInBoundedMemory() throws Exception {
    byte[] large = bytes(3_000_001);
    snapshotFixture.senderState.advanceTo(9, Map.of("a", large, "b", large));

    assertThat(snapshotFixture.deliver()).isEqualTo(Delivery.DELIVERED);

    snapshotFixture.assertDelivered();
  }

  @Test
  void receiverDoesNotRead_senderSends_waitsWithFewBytesInFlight() throws Exception {
    CountDownLatch stopped = new CountDownLatch(1);
    PeerLinks receiving = links(SECOND_IDENTITY);
    PeerServer silent =
        new PeerServer(
                PeerPort.bind(
                    List.of(
                        PeerAddress.plaintext(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)))),
                new PeerServer.Context(
                        KnownPeers.open(
                            DirectoryFiles.openDirectory(directory.resolve("others")),
                            SECOND_IDENTITY.storeUuid()),
                        _ -> false,
                        fixture.delivered::add,
                        (_, _) -> {},
                        _ -> Optional.empty())
                    .withSnapshots((_, _) -> awaitUninterruptibly(stopped)),
                receiving,
                PeerFixture.snapshots(receiving))
            .owningPort();
    SnapshotDialer direct = dialer(FIRST_IDENTITY, addressOf(silent));
    SnapshotConnection connection = direct.open(SnapshotFixture.RECEIVER);
    SnapshotMessage.Chunk chunk =
        new SnapshotMessage.Chunk(0, 0, ByteString.copyFrom(bytes(100_000)), 0);
    long[] sent = {0};
    Thread sender =
        Thread.ofPlatform()
            .start(() -> {
              try {
                while (true) {
                  connection.send(chunk);
                  sent[0] += chunk.bytes().size();
                }
              } catch (IOException _) {
                // closed below
              }
            });
    while (sender.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }
    sender.join(200); // let the socket buffers fill

    connection.close();
    sender.join();
    stopped.countDown();
    silent.close();

    assertThat(sent[0]).isLessThan(64 << 20);
  }

  private static void awaitUninterruptibly(CountDownLatch latch) {
    try {
      assertThat(latch.await(60, TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void wrongMemberResponds_dialed_isRejected() {
    assertThatThrownBy(() -> dialer(FIRST_IDENTITY).open(FIRST))
        .hasMessageContaining("responded instead");
  }

  @Test
  void removedMember_dials_isRejected() {
    fixture.removed.add(FIRST);

    assertThatThrownBy(() -> dialer(FIRST_IDENTITY).open(SnapshotFixture.RECEIVER))
        .hasMessageContaining("removed");
  }

  @Test
  void memberAcceptsNoSnapshots_dialed_closesTheConnection() throws IOException {
    PeerServer plain = fixture.server(directory.resolve("plain"));
    SnapshotDialer toPlain = dialer(SECOND_IDENTITY, addressOf(plain));

    SnapshotConnection connection = toPlain.open(FIRST);

    assertThatThrownBy(connection::receive).isInstanceOf(IOException.class);
  }

  // raft-S4: the core must not get an offer before the files are there.
  @Test
  void offer_onMessageConnection_isDropped() throws Exception {
    try (PeerLinks links =
        fixture.links(
            SECOND_IDENTITY,
            addressOf(fixture.server(directory.resolve("plain"))),
            PeerFixture.LIMITS,
            new RecordingPeerListener())) {
      var offer =
          PeerFixture.envelope(
              SECOND_IDENTITY.member(), new SnapshotOffer(SnapshotFixture.markerOf(9)));
      var after = PeerFixture.numberedMessage(SECOND_IDENTITY.member(), 77);
      do {
        links.send(offer);
        links.send(after);
      } while (fixture.delivered.isEmpty());

      assertThat(fixture.nextDelivered()).isEqualTo(after);
      assertThat(fixture.delivered).doesNotContain(offer);
    }
  }
}
