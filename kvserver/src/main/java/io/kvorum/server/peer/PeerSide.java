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

/// Connects this member to its peers: listens on the peer port, dials the other members, and
/// carries Raft messages, snapshots and peer RPCs.
///
/// Delivers inbound Raft messages to the local Raft node, and notifies it when a peer becomes
/// unreachable or reachable again.
public final class PeerSide implements RaftPeers, AutoCloseable {
  private static final int BOOT_EPOCH_SHIFT = 32;

  private final RaftNode raft;
  private final Ending ending;
  private final PeerListener meter;
  private final Connections connections;
  private final PeerCalls calls;
  private final PeerTransport transport;
  private final Map<MemberId, String> rejections = new ConcurrentSkipListMap<>();

  /// Notified of conditions that require this member to shut down.
  public interface Ending {
    /// Member `by` rejected the connection because this member was removed from the cluster.
    /// `voters` is the current set of voters.
    void removed(MemberId by, Set<MemberId> voters);

    /// The peer transport has failed.
    void failed(Throwable cause);
  }

  /// Starts the transport. It does not accept connections until [#listen] or dial peers until
  /// [#follow].
  ///
  /// @param encryption secures connections on TLS URLs
  /// @param meter records connection, message and byte counts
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
            new Random(nanoClock.getAsLong())); // reconnect jitter
  }

  @Override
  public boolean send(Envelope envelope) {
    return transport.links().send(envelope);
  }

  private boolean send(MemberId to, ByteString note) {
    return transport.links().send(to, note);
  }

  /// Returns the RPC layer for requests to other members.
  public PeerCalls calls() {
    return calls;
  }

  /// Returns the tracker of connected peers.
  public Connections connections() {
    return connections;
  }

  /// Returns the reasons why peers reject this member's data directory, each with a suggested fix;
  /// one line per peer.
  public List<String> rejections() {
    return rejections.entrySet().stream()
        .map(entry -> "member " + entry.getKey() + ": " + entry.getValue())
        .toList();
  }

  /// Returns the snapshot transport.
  public SnapshotNetwork snapshots() {
    return transport.snapshots();
  }

  /// Connects to the members in `state` and disconnects from all other peers.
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

  /// Makes peers revalidate this member if installing a snapshot changed its backup fingerprint.
  public void updateBackupFingerprint(OptionalLong fingerprint) {
    transport.links().updateBackupFingerprint(fingerprint);
  }

  /// Opens the peer port. Call this before [#follow], because peers dial back immediately.
  ///
  /// @param known maps members to their stores; owned by the listener from now on
  /// @param cluster supplies the cluster state as of the last applied batch
  /// @param answers serves requests from peers
  /// @param snapshots receives inbound snapshots
  /// @throws IOException if a URL cannot be bound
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
        Files.deleteIfExists(Path.of(url.host())); // stale socket file from a killed process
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
      meter.droppedIncoming(envelope.from()); // the Raft inbox is full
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

  /// Forwards transport events to Raft, the RPC layer and the metrics.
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
