package io.kvorum.server.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.KnownPeers;
import io.kvorum.raft.peer.PeerAddress;
import io.kvorum.raft.peer.PeerAddress.Security;
import io.kvorum.raft.peer.PeerIdentity;
import io.kvorum.raft.peer.PeerLimits;
import io.kvorum.raft.peer.PeerListener;
import io.kvorum.raft.peer.PeerServer;
import io.kvorum.raft.peer.PeerTransport;
import io.kvorum.raft.peer.PeerTransport.ChannelHook;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/// Tests mutual TLS between two members. On Linux, 127.0.0.1 to 127.255.255.254 are all local
/// addresses; connections originate from 127.0.0.1.
class PeerTlsIT {
  private static final Logger LOG = (Logger) LoggerFactory.getLogger("io.kvorum");
  private static final MemberId FIRST = new MemberId(1);
  private static final MemberId SECOND = new MemberId(2);
  private static final String LOOPBACK = "127.0.0.1";

  @TempDir private Path directory;
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final LogLines lines = new LogLines();
  private final AtomicInteger snapshots = new AtomicInteger();
  private TestCa ca;

  @BeforeEach
  void createCa() throws Exception {
    lines.start();
    LOG.addAppender(lines);
    ca = new TestCa(directory.resolve("certificates"));
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable one : opened) {
      one.close();
    }
    LOG.detachAppender(lines);
  }

  private static final class LogLines extends AppenderBase<ILoggingEvent> {
    private final List<String> lines = new CopyOnWriteArrayList<>();

    @Override
    protected void append(ILoggingEvent event) {
      lines.add(event.getMessage() + " " + event.getKeyValuePairs());
    }

    Stream<String> containing(String text) {
      return lines.stream().filter(line -> line.contains(text));
    }
  }

  /// A member with a complete peer transport.
  private final class Node implements PeerListener {
    private final MemberId self;
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    private final List<Tls> started = new CopyOnWriteArrayList<>();
    private final PeerTransport transport;
    private final PeerIdentity identity;
    private List<PeerAddress> addresses = List.of();

    Node(MemberId self, TlsConfig config) throws IOException {
      this.self = self;
      this.identity = new PeerIdentity(7, self, new UUID(self.value(), 1), 1);
      PeerTls tls = PeerTls.start(config, started::add);
      this.transport =
          PeerTransport.start(
              identity, PeerLimits.defaults(0), tls, ChannelHook.NONE, this, new Random(1));
      opened.push(tls);
      opened.push(transport);
    }

    /// Listens on a free port at a URL such as `https://127.0.0.1`.
    Node listen(String url) throws IOException {
      PeerAddress free = PeerAddress.parse(url + ":0").orElseThrow().resolve().getFirst();
      PeerServer server =
          transport.listen(
              List.of(free),
              new PeerServer.Context(
                      KnownPeers.open(
                          DirectoryFiles.openDirectory(
                              Files.createTempDirectory(directory, "peers")),
                          identity.storeUuid()),
                      _ -> false,
                      _ -> {},
                      (_, _) -> {},
                      _ -> Optional.empty())
                  .withSnapshots((_, _) -> snapshots.incrementAndGet()));
      int port = ((InetSocketAddress) server.addresses().getFirst()).getPort();
      addresses = List.of(PeerAddress.parse(url + ":" + port).orElseThrow());
      return this;
    }

    void setPeer(Node other) {
      setPeer(other.self, other.addresses);
    }

    void setPeer(MemberId other, List<PeerAddress> peerAddresses) {
      transport.links().update(Map.of(self, addresses, other, peerAddresses));
    }

    void await(String event) throws InterruptedException {
      String next = events.poll(30, TimeUnit.SECONDS);
      while (next != null && !next.equals(event)) {
        next = events.poll(30, TimeUnit.SECONDS);
      }
      assertThat(next).as("log: %s", lines.lines).isEqualTo(event);
    }

    @Override
    public void onConnected(MemberId peer, Direction direction) {
      events.add("connected " + direction);
    }

    @Override
    public void onRoundTrip(MemberId peer, long nanos) {
      events.add("round trip");
    }

    @Override
    public void onConnectFailed(MemberId peer) {
      events.add("failed");
    }
  }

  private Node member(MemberId self, String... hosts) throws Exception {
    return new Node(self, ca.tlsConfig(ca.issue("member-" + self, hosts), true));
  }

  private static PeerAddress withSecurity(PeerAddress address, Security security) {
    return new PeerAddress(address.socket(), security);
  }

  @Test
  void certificatesMatchAddresses_connected_exchangeMessages() throws Exception {
    Node first = member(FIRST, LOOPBACK).listen("https://" + LOOPBACK);
    Node second = member(SECOND, LOOPBACK).listen("https://" + LOOPBACK);

    first.setPeer(second);
    second.setPeer(first);

    first.await("round trip");
    second.await("round trip");
    assertThat(first.started).hasSize(1);
  }

  @Test
  void certificatesForHostName_nameResolvesToAddress_areAccepted() throws Exception {
    Node first = member(FIRST, "localhost").listen("https://localhost");
    Node second = member(SECOND, "localhost").listen("https://localhost");

    first.setPeer(second);
    second.setPeer(first);

    first.await("round trip");
    second.await("round trip");
  }

  @Test
  void certificateForWrongHost_connectionFails() throws Exception {
    Node first = member(FIRST, LOOPBACK);
    Node second = member(SECOND, LOOPBACK).listen("https://localhost");

    first.setPeer(second);

    first.await("failed");
    assertThat(lines.containing("cannot connect to peer"))
        .singleElement()
        .asString()
        .contains("localhost");
  }

  @Test
  void sourceAddressNotInCertificate_isRejected() throws Exception {
    Node first = member(FIRST, "10.1.2.3");
    Node second = member(SECOND, LOOPBACK).listen("https://" + LOOPBACK);

    first.setPeer(second);

    first.await("failed");
    assertThat(lines.containing("rejected connection on peer endpoint"))
        .first()
        .asString()
        .contains("the remote address does not match the certificate");
    assertThat(second.started.getFirst().rejectedConnections()).isPositive();
  }

  /// Creates member 2, configured with a different host in member 1's URL.
  private Node secondMemberWithWrongPeerHost(boolean verifyAddresses) throws Exception {
    Node second =
        new Node(SECOND, ca.tlsConfig(ca.issue("second", LOOPBACK), verifyAddresses))
            .listen("https://" + LOOPBACK);
    second.setPeer(FIRST, List.of(PeerAddress.parse("https://127.0.0.2:1").orElseThrow()));
    return second;
  }

  @Test
  void otherMembersCertificate_cannotBeUsedToImpersonate() throws Exception {
    Node second = secondMemberWithWrongPeerHost(true);
    Node impostor = member(FIRST, LOOPBACK);

    impostor.setPeer(second);

    impostor.await("failed");
    assertThat(lines.containing("the peer rejected this member: wrong certificate")).hasSize(1);
    assertThat(lines.containing("rejected connection on peer endpoint"))
        .first()
        .asString()
        .contains("does not match the member's peer hosts 127.0.0.2");
    assertThatThrownBy(() -> impostor.transport.snapshots().open(SECOND))
        .hasMessageContaining("wrong certificate");
    assertThat(snapshots).hasValue(0);

    Node owner = member(FIRST, LOOPBACK, "127.0.0.2");
    owner.setPeer(second);
    owner.await("connected OUTGOING");
  }

  @Test
  void otherMembersCertificate_addressVerificationDisabled_isAccepted() throws Exception {
    Node second = secondMemberWithWrongPeerHost(false);
    Node other = member(FIRST, "10.1.2.3");

    other.setPeer(second);

    other.await("connected OUTGOING");
  }

  @Test
  void certificateFromUnknownCa_isRejectedOnBothSides() throws Exception {
    Node second = member(SECOND, LOOPBACK).listen("https://" + LOOPBACK);
    TestCa unknown = new TestCa(directory.resolve("unknown"));
    TlsConfig.KeyPair foreign = unknown.issue("foreign", LOOPBACK);

    Node trusting = new Node(FIRST, ca.tlsConfig(foreign, true));
    trusting.setPeer(second);
    trusting.await("failed");
    assertThat(lines.containing("rejected connection on peer endpoint"))
        .first()
        .asString()
        .contains("the certificate for CN=foreign was rejected");

    Node untrusting = new Node(FIRST, unknown.tlsConfig(foreign, true));
    untrusting.setPeer(second);
    untrusting.await("failed");
    assertThat(lines.containing("cannot connect to peer"))
        .last()
        .asString()
        .contains("the certificate for CN=member-2 was rejected");
  }

  @Test
  void plaintextConnection_toTlsAddress_logsCauseOnBothSides() throws Exception {
    Node first = member(FIRST, LOOPBACK);
    Node second = member(SECOND, LOOPBACK).listen("https://" + LOOPBACK);

    first.setPeer(SECOND, List.of(withSecurity(second.addresses.getFirst(), Security.PLAINTEXT)));

    first.await("failed");
    first.await("failed");
    assertThat(lines.containing("cannot connect to peer"))
        .singleElement()
        .asString()
        .contains("the port requires TLS");
    assertThat(lines.containing("but this port requires TLS")).isNotEmpty();
    assertThat(lines.containing("rejected peer connection")).isEmpty();
  }

  @Test
  void tlsConnection_toPlaintextAddress_logsCauseOnBothSides() throws Exception {
    Node first = member(FIRST, LOOPBACK);
    Node second = member(SECOND, LOOPBACK).listen("http://" + LOOPBACK);

    first.setPeer(SECOND, List.of(withSecurity(second.addresses.getFirst(), Security.TLS)));

    first.await("failed");
    first.await("failed");
    assertThat(lines.containing("cannot connect to peer"))
        .singleElement()
        .asString()
        .contains("the remote endpoint is not using TLS");
    assertThat(lines.containing("rejected peer connection"))
        .first()
        .asString()
        .contains("received a TLS handshake on a plaintext port");
  }

  /// Such a member uses the JDK's default trust store, which lacks the test CA.
  @Test
  void memberWithoutCertificates_usesTlsOnlyWhenDialingTlsAddresses() throws Exception {
    TlsConfig.Trust everybody =
        new TlsConfig.Trust(Optional.empty(), false, Optional.empty(), List.of(), List.of(), true);
    Node plain =
        new Node(
            FIRST,
            new TlsConfig(
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                everybody,
                new TlsConfig.Protocols(List.of("TLSv1.2", "TLSv1.3"), List.of())));
    Node second = member(SECOND, LOOPBACK).listen("https://" + LOOPBACK);
    assertThat(plain.started).isEmpty();

    plain.setPeer(second);

    plain.await("failed");
    assertThat(plain.started).hasSize(1);
    assertThat(lines.containing("cannot connect to peer"))
        .singleElement()
        .asString()
        .contains("the certificate for CN=member-2 was rejected");
  }
}
