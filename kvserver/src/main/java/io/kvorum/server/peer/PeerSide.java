package io.kvorum.server.peer;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.raft.node.RaftPeers;
import io.kvorum.raft.peer.KnownPeers;
import io.kvorum.raft.peer.PeerAddress;
import io.kvorum.raft.peer.PeerAddress.Traffic;
import io.kvorum.raft.peer.PeerEncryption;
import io.kvorum.raft.peer.PeerIdentity;
import io.kvorum.raft.peer.PeerLimits;
import io.kvorum.raft.peer.PeerListener;
import io.kvorum.raft.peer.PeerServer;
import io.kvorum.raft.peer.PeerTransport;
import io.kvorum.raft.snapshot.SnapshotInbox;
import io.kvorum.raft.snapshot.SnapshotNetwork;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.membership.MemberListJson;
import io.kvorum.replica.peer.Connections;
import io.kvorum.replica.peer.PeerCalls;
import io.kvorum.replica.peer.PeerHandler;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.config.MemberConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Connects the member to its peers. It opens the port for them, connects to theirs, and carries
/// Raft messages, snapshots, and the questions between the members' servers.
///
/// This member's Raft node gets the Raft messages from peers. It also learns from here which peers
/// cannot be reached, and which ones can be again.
public final class PeerSide implements RaftPeers, AutoCloseable {
  private static final int BOOT_EPOCH_SHIFT = 32;

  private final RaftNode raft;
  private final Ending ending;
  private final PeerListener meter;
  private final Connections connections;
  private final PeerCalls calls;
  private final PeerTransport transport;
  private final Map<MemberId, String> rejections = new ConcurrentSkipListMap<>();

  /// Learns why this member has to end.
  public interface Ending {
    /// The member `by` refuses this one because it was removed from the cluster, in which `voters`
    /// now vote.
    void removed(MemberId by, Set<MemberId> voters);

    /// The connections to the peers can no longer be served.
    void failed(Throwable cause);
  }

  /// Starts the transport. It accepts no connection before [#listen], and connects to no peer
  /// before [#follow].
  ///
  /// @param encryption protects the connections of encrypted URLs
  /// @param meter counts connections, messages and bytes
  public PeerSide(
      PeerIdentity self,
      PeerEncryption encryption,
      RaftNode raft,
      Ending ending,
      PeerListener meter,
      LongSupplier nanoClock) {
    this.raft = raft;
    this.ending = ending;
    this.meter = meter;
    this.connections = new Connections(nanoClock);
    this.calls =
        new PeerCalls(
            self.bootEpoch() << BOOT_EPOCH_SHIFT, this::send, PeerCalls.Limits.STANDARD, nanoClock);
    this.transport =
        PeerTransport.start(
            self,
            PeerLimits.standard(RequestSizes.peerMessageBytes(Runtime.getRuntime().maxMemory())),
            encryption,
            new Events(),
            new Random(nanoClock.getAsLong())); // spreads reconnects over time
  }

  @Override
  public boolean send(Envelope envelope) {
    return transport.links().send(envelope);
  }

  private boolean send(MemberId to, ByteString note) {
    return transport.links().send(to, note);
  }

  /// Asks questions of the servers of the other members.
  public PeerCalls calls() {
    return calls;
  }

  /// Tells which peers are connected.
  public Connections connections() {
    return connections;
  }

  /// Why peers reject this member's data directory, with the remedy; one line per peer.
  public List<String> rejections() {
    return rejections.entrySet().stream()
        .map(entry -> "member " + entry.getKey() + ": " + entry.getValue())
        .toList();
  }

  /// Carries snapshots to the peers.
  public SnapshotNetwork snapshots() {
    return transport.snapshots();
  }

  /// Connects to the members of this state, and disconnects everybody else.
  public void follow(ClusterState state) {
    Map<MemberId, List<PeerAddress>> peers = new TreeMap<>();
    for (Member member : state.membership().getMembersList()) {
      peers.put(
          new MemberId(member.getId()),
          member.getPeerUrlsList().stream()
              .flatMap(url -> PeerAddress.parse(url).stream())
              .toList());
    }
    connections.expect(peers.keySet());
    transport.links().update(peers);
  }

  /// Has the peers check this member again if a snapshot has changed its backup fingerprint.
  public void updateBackupFingerprint(OptionalLong fingerprint) {
    transport.links().updateBackupFingerprint(fingerprint);
  }

  /// Opens the peer port. This comes before [#follow], because peers connect back at once.
  ///
  /// @param known records which store belongs to which member; from now on, only the port uses it
  /// @param cluster the cluster's state as of the last applied batch
  /// @param answers answers questions from the servers of the peers
  /// @param snapshots receives the snapshots that peers send
  /// @throws IOException if one of the URLs cannot be listened on
  public void listen(
      MemberConfig config,
      KnownPeers known,
      Supplier<ClusterState> cluster,
      PeerHandler answers,
      SnapshotInbox snapshots)
      throws IOException {
    List<PeerAddress> addresses = new ArrayList<>();
    for (ListenUrl url : config.listeners().peerUrls()) {
      if (url.scheme().isSocketFile()) {
        Files.deleteIfExists(Path.of(url.host())); // left by a process that was killed
      }
      addresses.add(
          new PeerAddress(
              url.scheme().isSocketFile()
                  ? UnixDomainSocketAddress.of(url.host())
                  : new InetSocketAddress(url.host(), url.port()),
              url.scheme().isEncrypted() ? Traffic.ENCRYPTED : Traffic.PLAIN));
    }
    transport.listen(
        addresses,
        new PeerServer.Member(
                known,
                member -> cluster.get().isRemoved(member),
                this::received,
                (from, note) -> calls.noted(from, note, answers),
                path -> page(path, config, cluster.get()))
            .withSnapshots(snapshots)
            .withVoters(
                () -> ClusterState.votersOf(cluster.get().membership().getMembersList()).voters()));
  }

  private void received(Envelope envelope) {
    if (!raft.receive(envelope)) {
      meter.droppedIncoming(envelope.from()); // Raft's inbox is full
    }
  }

  private static Optional<String> page(String path, MemberConfig config, ClusterState cluster) {
    return switch (path) {
      case "/members" -> Optional.of(MemberListJson.write(cluster.membership().getMembersList()));
      case "/version" -> Optional.of(VersionPage.forPeers(config, cluster));
      default -> Optional.empty();
    };
  }

  @Override
  public void close() {
    transport.close();
  }

  /// Passes the events of the transport on to Raft, the open calls and the metrics.
  private final class Events implements PeerListener {
    @Override
    public void unreachable(MemberId peer) {
      raft.unreachable(peer);
      calls.connectionLost(peer);
    }

    @Override
    public void gone(MemberId peer) {
      raft.gone(peer);
    }

    @Override
    public void removed(MemberId by, Set<MemberId> voters) {
      ending.removed(by, voters);
    }

    @Override
    public void rejected(MemberId by, String reason) {
      rejections.put(by, reason);
    }

    @Override
    public void failed(Throwable cause) {
      ending.failed(cause);
    }

    @Override
    public void connected(MemberId peer, Direction direction) {
      if (direction == Direction.OUTGOING) {
        rejections.remove(peer);
      }
      connections.connected(peer, direction);
      meter.connected(peer, direction);
      if (connections.upTime(peer).isPresent()) {
        raft.reached(peer);
      }
    }

    @Override
    public void disconnected(MemberId peer, Direction direction) {
      connections.disconnected(peer, direction);
      meter.disconnected(peer, direction);
      calls.connectionLost(peer);
    }

    @Override
    public void sent(MemberId peer, long bytes) {
      meter.sent(peer, bytes);
    }

    @Override
    public void received(MemberId peer, long bytes) {
      meter.received(peer, bytes);
    }

    @Override
    public void roundTrip(MemberId peer, long nanos) {
      meter.roundTrip(peer, nanos);
    }

    @Override
    public void droppedOutgoing(MemberId peer) {
      meter.droppedOutgoing(peer);
    }

    @Override
    public void droppedIncoming(MemberId peer) {
      meter.droppedIncoming(peer);
    }
  }
}
