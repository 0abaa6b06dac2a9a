package io.kvorum.raft.peer;

import static io.kvorum.raft.peer.PeerFixture.FIRST;
import static io.kvorum.raft.peer.PeerFixture.FIRST_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.LIMITS;
import static io.kvorum.raft.peer.PeerFixture.SECOND;
import static io.kvorum.raft.peer.PeerFixture.SECOND_IDENTITY;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.common.PortReservations;
import io.kvorum.e2e.proxy.TcpProxy;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.node.RaftNodeOptions;
import io.kvorum.raft.peer.PeerTransport.ChannelHook;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests two members, each with an inbound and an outbound transport.
class PeerTransportIT {
  /// A retry delay longer than any test.
  private static final Duration NEVER = Duration.ofHours(1);

  private final RecordingPeerListener firstEvents = new RecordingPeerListener();
  private final RecordingPeerListener secondEvents = new RecordingPeerListener();
  private final Deque<PeerTransport> opened = new ArrayDeque<>();
  @TempDir Path directory;

  @AfterEach
  void close() {
    opened.forEach(PeerTransport::close);
  }

  private PeerTransport start(
      PeerIdentity self, PeerLimits limits, RecordingPeerListener recorder) {
    PeerTransport transport =
        PeerTransport.start(
            self, limits, PeerTlsProvider.NONE, ChannelHook.NONE, recorder, new Random(1));
    opened.push(transport);
    return transport;
  }

  private InetSocketAddress listen(PeerTransport transport, PeerIdentity self, int port)
      throws IOException {
    return (InetSocketAddress)
        listen(transport, self, new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
  }

  private SocketAddress listen(PeerTransport transport, PeerIdentity self, SocketAddress address)
      throws IOException {
    Path files = Files.createDirectory(directory.resolve("of-" + self.member()));
    return transport
        .listen(
            List.of(PeerAddress.plaintext(address)),
            new PeerServer.Context(
                KnownPeers.open(DirectoryFiles.openDirectory(files), self.storeUuid()),
                _ -> false,
                _ -> {},
                (_, _) -> {},
                _ -> Optional.empty()))
        .addresses()
        .getFirst();
  }

  @Test
  void connectedMembers_measureRoundTripTime() throws Exception {
    PeerTransport first = start(FIRST_IDENTITY, LIMITS, firstEvents);
    PeerTransport second = start(SECOND_IDENTITY, LIMITS, secondEvents);
    InetSocketAddress ofFirst = listen(first, FIRST_IDENTITY, 0);
    InetSocketAddress ofSecond = listen(second, SECOND_IDENTITY, 0);

    first.links().update(Map.of(SECOND, List.of(PeerAddress.plaintext(ofSecond))));
    second.links().update(Map.of(FIRST, List.of(PeerAddress.plaintext(ofFirst))));

    firstEvents.await("round trip 2");
    secondEvents.await("round trip 1");
    assertThat(firstEvents.roundTripNanos.get()).isBetween(1L, TimeUnit.SECONDS.toNanos(15));
  }

  @Test
  void proxyDiscardsBytes_pingsAreUnanswered_reconnects() throws Exception {
    PeerTransport first = start(FIRST_IDENTITY, limits(LIMITS.initialBackoff(), 3), firstEvents);
    PeerTransport second = start(SECOND_IDENTITY, LIMITS, secondEvents);
    InetSocketAddress ofFirst = listen(first, FIRST_IDENTITY, 0);
    try (TcpProxy proxy = TcpProxy.start(listen(second, SECOND_IDENTITY, 0))) {
      first.links().update(Map.of(SECOND, List.of(PeerAddress.plaintext(proxy.address()))));
      second.links().update(Map.of(FIRST, List.of(PeerAddress.plaintext(ofFirst))));
      firstEvents.await("round trip 2");

      proxy.discardBytes();

      firstEvents.await("disconnected 2 OUTGOING");
      firstEvents.await("round trip 2");
    }
  }

  @Test
  void peerHangs_cannotBeDialedAgain_itsSilentConnectionIsNoFallback() throws Exception {
    PeerTransport first = start(FIRST_IDENTITY, limits(LIMITS.initialBackoff(), 3), firstEvents);
    PeerTransport second = start(SECOND_IDENTITY, LIMITS, secondEvents);
    try (TcpProxy toFirst = TcpProxy.start(listen(first, FIRST_IDENTITY, 0));
        TcpProxy toSecond = TcpProxy.start(listen(second, SECOND_IDENTITY, 0))) {
      first.links().update(Map.of(SECOND, List.of(PeerAddress.plaintext(toSecond.address()))));
      second.links().update(Map.of(FIRST, List.of(PeerAddress.plaintext(toFirst.address()))));
      firstEvents.await("round trip 2");
      secondEvents.await("round trip 1");
      var nowhere = UnixDomainSocketAddress.of(directory.resolve("nowhere"));
      first.links().update(Map.of(SECOND, List.of(PeerAddress.plaintext(nowhere))));

      toFirst.discardBytes();
      toSecond.discardBytes();

      firstEvents.await("disconnected 2 OUTGOING");
      firstEvents.await("failed to connect 2");
      firstEvents.await("failed to connect 2");
      assertThat(firstEvents.events.stream().dropWhile(event -> !event.startsWith("failed")))
          .doesNotContain("connected 2 OUTGOING");
    }
  }

  @Test
  void membersOnUnixSockets_measureRoundTripTime() throws Exception {
    PeerTransport first = start(FIRST_IDENTITY, LIMITS, firstEvents);
    PeerTransport second = start(SECOND_IDENTITY, LIMITS, secondEvents);
    SocketAddress ofFirst = UnixDomainSocketAddress.of(directory.resolve("first"));
    SocketAddress ofSecond = UnixDomainSocketAddress.of(directory.resolve("second"));
    var _ = listen(first, FIRST_IDENTITY, ofFirst);
    var _ = listen(second, SECOND_IDENTITY, ofSecond);

    first.links().update(Map.of(SECOND, List.of(PeerAddress.plaintext(ofSecond))));
    second.links().update(Map.of(FIRST, List.of(PeerAddress.plaintext(ofFirst))));

    firstEvents.await("round trip 2");
    secondEvents.await("round trip 1");
  }

  @Test
  void peerReconnects_isDialedBackImmediately() throws Exception {
    PeerTransport first = start(FIRST_IDENTITY, withRetryDelay(NEVER), firstEvents);
    InetSocketAddress ofFirst = listen(first, FIRST_IDENTITY, 0);
    int port = PortReservations.loopbackPort();
    first
        .links()
        .update(
            Map.of(
                SECOND,
                List.of(
                    PeerAddress.plaintext(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), port)))));
    firstEvents.await("failed to connect 2");

    PeerTransport second = start(SECOND_IDENTITY, LIMITS, secondEvents);
    listen(second, SECOND_IDENTITY, port);
    second.links().update(Map.of(FIRST, List.of(PeerAddress.plaintext(ofFirst))));

    firstEvents.await("connected 2 OUTGOING");
  }

  /// Decision 6.
  @Test
  void peerProcessExits_isReportedDownOnce() throws Exception {
    connectFirstToSecondAndStopIt(ofSecond -> List.of(ofSecond, ofSecond));

    firstEvents.await("gone 2");
    firstEvents.await("failed to connect 2");
    firstEvents.await("failed to connect 2");
    assertThat(firstEvents.count("gone 2")).isEqualTo(1);
  }

  /// Decision 6: the peer may be listening elsewhere, or not yet listening.
  @Test
  void peerNeverConnected_refusesConnection_isNotReportedDown() throws Exception {
    PeerTransport first = start(FIRST_IDENTITY, LIMITS, firstEvents);
    listen(first, FIRST_IDENTITY, 0);

    first
        .links()
        .update(
            Map.of(
                SECOND,
                List.of(
                    PeerAddress.plaintext(
                        new InetSocketAddress(
                            InetAddress.getLoopbackAddress(), PortReservations.loopbackPort())))));

    for (int attempt = 0; attempt < 5; attempt++) {
      firstEvents.await("failed to connect 2");
    }
    assertThat(firstEvents.count("gone 2")).isZero();
  }

  /// Decision 6: the server that listens at one of the addresses may be the peer.
  @Test
  void peerWithReachableAddress_isNotReportedDown() throws Exception {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      connectFirstToSecondAndStopIt(
          ofSecond -> List.of(ofSecond, (InetSocketAddress) other.getLocalSocketAddress()));

      for (int accepted = 0; accepted < 3; accepted++) {
        other.accept().close();
        firstEvents.await("failed to connect 2");
      }
      assertThat(firstEvents.count("gone 2")).isZero();
    }
  }

  /// @param addresses maps the second member's listen address to the addresses given to the first
  ///   member
  private void connectFirstToSecondAndStopIt(
      Function<InetSocketAddress, List<SocketAddress>> addresses) throws Exception {
    PeerTransport first = start(FIRST_IDENTITY, LIMITS, firstEvents);
    PeerTransport second = start(SECOND_IDENTITY, LIMITS, secondEvents);
    listen(first, FIRST_IDENTITY, 0);
    InetSocketAddress ofSecond = listen(second, SECOND_IDENTITY, 0);
    first
        .links()
        .update(
            Map.of(
                SECOND, addresses.apply(ofSecond).stream().map(PeerAddress::plaintext).toList()));
    firstEvents.await("connected 2 OUTGOING");
    opened.remove(second);
    second.close();
    firstEvents.await("disconnected 2 OUTGOING");
  }

  @Test
  void fullWindowOfAppends_fitsSendQueueAndPeerInbox() {
    long windowBytes = RaftOptions.defaults().replication().windowBytes();

    assertThat(PeerLimits.defaults(0).queueBytes()).isGreaterThan(windowBytes);
    assertThat(RaftNodeOptions.defaults(FIRST).inboxBytes()).isGreaterThan(windowBytes);
  }

  private static PeerLimits withRetryDelay(Duration retryDelay) {
    return limits(retryDelay, LIMITS.unansweredPings());
  }

  private static PeerLimits limits(Duration retryDelay, int unansweredPings) {
    return new PeerLimits(
        LIMITS.frameBytes(),
        LIMITS.messageBytes(),
        LIMITS.queueMessages(),
        LIMITS.queueBytes(),
        LIMITS.inFlightBytes(),
        LIMITS.pendingHandshakes(),
        LIMITS.handshakeTimeout(),
        retryDelay,
        retryDelay,
        LIMITS.tcpUserTimeout(),
        unansweredPings,
        LIMITS.snapshotIdleTimeout(),
        LIMITS.snapshotConnections());
  }
}
