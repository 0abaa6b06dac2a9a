package io.kvorum.raft.peer;

import io.kvorum.common.PortReservations;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage.ReadIndexRequest;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerAddress.Security;
import io.kvorum.raft.peer.PeerTransport.ChannelHook;
import io.kvorum.raft.snapshot.SnapshotConnectionHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// A member with a complete transport, listening on free local ports.
final class TransportNode implements AutoCloseable {
  final RecordingPeerListener events = new RecordingPeerListener();

  /// The messages that this member has received.
  final BlockingQueue<Envelope> delivered = new LinkedBlockingQueue<>();

  private final PeerIdentity self;
  private final PeerTransport transport;
  private final List<PeerAddress> addresses = new ArrayList<>();

  TransportNode(PeerIdentity self, PeerLimits limits, PeerTlsProvider tlsProvider) {
    this.self = self;
    this.transport =
        PeerTransport.start(self, limits, tlsProvider, ChannelHook.NONE, events, new Random(1));
  }

  /// @param files the directory in which known peers are stored
  /// @param ports the kinds of addresses to listen on
  TransportNode listen(Path files, SnapshotConnectionHandler snapshots, Security... ports)
      throws IOException {
    List<PeerAddress> free = new ArrayList<>();
    for (Security security : ports) {
      free.add(
          new PeerAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), security));
    }
    PeerServer server =
        transport.listen(
            free,
            new PeerServer.Context(
                    KnownPeers.open(DirectoryFiles.openDirectory(files), self.storeUuid()),
                    _ -> false,
                    delivered::add,
                    (_, _) -> {},
                    _ -> Optional.empty())
                .withSnapshots(snapshots));
    for (int i = 0; i < ports.length; i++) {
      addresses.add(new PeerAddress(server.addresses().get(i), ports[i]));
    }
    return this;
  }

  List<PeerAddress> addresses() {
    return addresses;
  }

  PeerTransport transport() {
    return transport;
  }

  /// From now on, the only other member is `peer`.
  void setPeer(MemberId peer, List<PeerAddress> peerAddresses) {
    transport.links().update(Map.of(self.member(), addresses, peer, peerAddresses));
  }

  /// Sends a message identified by its number. Returns false if it was dropped.
  boolean send(MemberId to, long number) {
    return transport.links().send(new Envelope(self.member(), to, 7, new ReadIndexRequest(number)));
  }

  /// The number of the next message that arrives.
  long nextDelivered() throws InterruptedException {
    Envelope next = delivered.poll(15, TimeUnit.SECONDS);
    if (next == null) {
      throw new AssertionError("nothing was delivered; the transport reported " + events.events);
    }
    return PeerFixture.numberOf(next);
  }

  /// An address that refuses connections.
  static PeerAddress unreachableAddress(Security security) throws IOException {
    return new PeerAddress(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), PortReservations.loopbackPort()),
        security);
  }

  @Override
  public void close() {
    transport.close();
  }
}
