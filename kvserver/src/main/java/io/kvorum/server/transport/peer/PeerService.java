package io.kvorum.server.transport.peer;

import static io.kvorum.server.config.KvorumSettings.ETCD_VERSION;

import com.google.protobuf.ByteString;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftMessageSender;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.raft.peer.KnownPeers;
import io.kvorum.raft.peer.PeerAddress;
import io.kvorum.raft.peer.PeerIdentity;
import io.kvorum.raft.peer.PeerListener;
import io.kvorum.raft.peer.PeerListener.Direction;
import io.kvorum.raft.peer.PeerServer;
import io.kvorum.raft.peer.PeerTransport;
import io.kvorum.raft.peer.ProtocolMismatch;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.raft.snapshot.SnapshotConnectionHandler;
import io.kvorum.raft.snapshot.SnapshotConnector;
import io.kvorum.replica.data.AdoptionRecord;
import io.kvorum.replica.membership.MemberListJson;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.membership.VersionJson;
import io.kvorum.replica.peer.PeerConnectionTracker;
import io.kvorum.replica.peer.PeerRpc;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.replica.proto.peer.ServerStatus;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.config.MemberConfig;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Connects this member to its peers: listens on the peer port, dials the other members, and
/// carries Raft messages, snapshots and peer RPCs.
///
/// Delivers inbound Raft messages to the local Raft node, and notifies it when a peer becomes
/// unreachable or reachable again.
public final class PeerService implements RaftMessageSender, AutoCloseable {
  private static final int BOOT_EPOCH_SHIFT = 32;
  private static final String EARLIER_REJECTION =
      "during an earlier start, the peer reported that this volume was rolled back";

  private final long clusterId;
  private final PeerEndpoint endpoint;
  private final RaftNode raft;
  private final ShutdownListener shutdownListener;
  private final PeerListener metrics;
  private final PeerConnectionTracker connections;
  private final PeerRpc rpc;
  private final PeerTransport transport;
  private final Map<MemberId, String> rejections = new ConcurrentSkipListMap<>();
  private final VoteGuard voteGuard = new VoteGuard();
  private volatile long highestAppliedIndex;
  private volatile boolean ignoresUnknownPeers;
  private volatile EntryId adoptedEntry = EntryId.NONE;

  /// Notified of conditions that require this member to shut down.
  public interface ShutdownListener {
    /// Called when member `peer` rejects the connection because this member was removed from the
    /// cluster. `voters` is the current set of voters.
    void onRemoved(MemberId peer, Set<MemberId> voters);

    /// Called when the peer transport fails.
    void onFailure(Throwable cause);
  }

  /// Starts the transport. It does not accept connections until [#listen] or dial peers until
  /// [#updatePeers].
  ///
  /// @param metrics records connection, message and byte counts
  public PeerService(
      PeerIdentity self,
      PeerEndpoint endpoint,
      RaftNode raft,
      ShutdownListener shutdownListener,
      PeerListener metrics,
      LongSupplier nanoClock) {
    this.clusterId = self.clusterId();
    this.endpoint = endpoint;
    this.raft = raft;
    this.shutdownListener = shutdownListener;
    this.metrics = metrics;
    this.connections = new PeerConnectionTracker(nanoClock);
    this.rpc = newRpc(self, this::send, nanoClock);
    this.transport = endpoint.startTransport(self, new TransportListener(), nanoClock);
  }

  /// Returns an RPC layer whose request IDs differ from those of all earlier boot epochs.
  public static PeerRpc newRpc(
      PeerIdentity self, PeerRpc.Transport transport, LongSupplier nanoClock) {
    return new PeerRpc(
        self.bootEpoch() << BOOT_EPOCH_SHIFT, transport, PeerRpc.Limits.DEFAULT, nanoClock);
  }

  @Override
  public boolean send(Envelope envelope) {
    return !voteGuard.blocks(envelope.message()) && transport.links().send(envelope);
  }

  private boolean send(MemberId to, ByteString message) {
    return transport.links().send(to, message);
  }

  /// Returns the transport's event loop, on which Raft runs too.
  public ScheduledExecutorService eventLoop() {
    return transport.eventLoop();
  }

  /// Returns the RPC layer for requests to other members.
  public PeerRpc rpc() {
    return rpc;
  }

  /// Returns the tracker of connected peers.
  public PeerConnectionTracker connections() {
    return connections;
  }

  public VoteGuard voteGuard() {
    return voteGuard;
  }

  /// Returns the highest index that a peer had applied when it was dialed.
  public long highestAppliedIndex() {
    return highestAppliedIndex;
  }

  /// Returns whether a peer outside the current configuration has been denied a vote, because this
  /// member's incarnation has no ID (raft-M19).
  public boolean ignoresUnknownPeers() {
    return ignoresUnknownPeers;
  }

  /// Returns one line for each of `members` that rejects this member's data directory.
  public List<String> rejections(Set<MemberId> members) {
    return rejections.entrySet().stream()
        .filter(entry -> members.contains(entry.getKey()))
        .map(entry -> "member " + entry.getKey() + ": " + entry.getValue())
        .toList();
  }

  /// Returns the rejections by all peers, for a health report.
  public List<ServerStatus.Rejection> rejections() {
    return StatusEndpoint.toProto(rejections);
  }

  /// Returns one line for each of `members` that speaks an incompatible peer protocol.
  public List<String> protocolMismatches(Set<MemberId> members) {
    return transport.links().protocolMismatches().stream()
        .filter(mismatch -> members.contains(mismatch.peer()))
        .map(ProtocolMismatch::describe)
        .toList();
  }

  /// Returns the mismatches with all peers, for a health report.
  public List<HealthReport.ProtocolMismatch> protocolMismatches() {
    return transport.links().protocolMismatches().stream()
        .map(mismatch ->
            HealthReport.ProtocolMismatch.newBuilder()
                .setMemberId(mismatch.peer().value())
                .setPeerVersion(mismatch.peerVersion())
                .setOwnVersion(mismatch.ownVersion())
                .build())
        .toList();
  }

  /// Records that a peer has stopped its Raft node to repair its store. If it was the leader, there
  /// is no need to wait for an election timeout.
  ///
  /// @return whether the peer was not known to be repairing
  public boolean onPeerRepairing(MemberId peer) {
    boolean isNew = connections.onRepairing(peer);
    if (isNew) {
      raft.reportPeerDown(peer);
    }
    return isNew;
  }

  /// Returns the snapshot transport.
  public SnapshotConnector snapshots() {
    return transport.snapshots();
  }

  /// Connects to the members in `state` and disconnects from all other peers.
  public void updatePeers(ClusterState state) {
    Map<MemberId, List<PeerAddress>> peers = addresses(state.membership().getMembersList());
    connections.setExpectedPeers(peers.keySet());
    voteGuard.dropRejections(state::isRemoved);
    rejections.keySet().removeIf(peer -> !peers.containsKey(peer) && !voteGuard.isRejectedBy(peer));
    ignoresUnknownPeers = false;
    transport.links().updateIncarnation(state.incarnation());
    transport.links().update(peers);
  }

  /// Returns the addresses at which each of the members is dialed.
  public static Map<MemberId, List<PeerAddress>> addresses(List<Member> members) {
    Map<MemberId, List<PeerAddress>> peers = new TreeMap<>();
    for (Member member : members) {
      peers.put(
          new MemberId(member.getId()),
          member.getPeerUrlsList().stream()
              .flatMap(url -> PeerAddress.parse(url).stream())
              .toList());
    }
    return peers;
  }

  /// Starts serving the peer port. Call this before [#updatePeers], because peers dial back
  /// immediately.
  ///
  /// @param knownPeers maps members to their stores; owned by the listener from now on
  /// @param cluster supplies the cluster state as of the last applied batch
  /// @param snapshots receives inbound snapshots
  /// @throws IOException if a URL cannot be bound
  public void listen(
      MemberConfig config,
      KnownPeers knownPeers,
      Supplier<ClusterState> cluster,
      Supplier<TermHistory> history,
      SnapshotConnectionHandler snapshots)
      throws IOException {
    Optional<String> adoption = AdoptionRecord.stored(config.identity().dataDirectory());
    adoptedEntry =
        AdoptionRecord.adoptedEntry(config.identity().dataDirectory()).orElse(EntryId.NONE);
    reportPeerApplied(adoptedEntry);
    knownPeers
        .all()
        .forEach((peer, known) -> {
          if (known.rejects()) {
            voteGuard.onRejected(peer);
            rejections.put(peer, EARLIER_REJECTION);
          }
        });
    transport.links().setHistory(history);
    transport.links().updateIncarnation(cluster.get().incarnation());
    transport.serve(
        endpoint.port(),
        new PeerServer.Context(
                knownPeers,
                member -> cluster.get().isRemoved(member),
                this::onMessageReceived,
                rpc::onMessage,
                endpoint.withStatus(
                    path ->
                        path.equals(AdoptionRecord.PATH)
                            ? adoption
                            : serveHttp(path, config, knownPeers, cluster.get(), history.get()),
                    rejections))
            .withSnapshots(snapshots)
            .withVoters(() ->
                ClusterState.toConfiguration(cluster.get().membership().getMembersList())
                    .voters()));
  }

  /// A log that was adopted from etcd counts as applied by a peer, even if no peer has it any more.
  /// The members that await it are empty, and would otherwise vote for any log (raft-M17).
  private void reportPeerApplied(EntryId entry) {
    EntryId required = entry.compareTo(adoptedEntry) > 0 ? entry : adoptedEntry;
    highestAppliedIndex = required.index();
    raft.reportPeerApplied(required);
  }

  private void onMessageReceived(Envelope envelope) {
    if (!raft.receive(envelope)) {
      metrics.onIncomingDropped(envelope.from()); // the Raft inbox is full
    }
  }

  private Optional<String> serveHttp(
      String path,
      MemberConfig config,
      KnownPeers knownPeers,
      ClusterState cluster,
      TermHistory history) {
    return switch (path) {
      case "/members" -> Optional.of(MemberListJson.write(cluster.membership().getMembersList()));
      case "/version" -> Optional.of(VersionJson.forPeers(config.get(ETCD_VERSION), cluster));
      case PeerReports.PATH, PeerReports.MEMBER_PATH ->
          Optional.of(PeerReports.encode(report(knownPeers, cluster, history)));
      default -> Optional.empty();
    };
  }

  private PeerReport report(KnownPeers knownPeers, ClusterState cluster, TermHistory history) {
    RaftStatus status = raft.status();
    return PeerReports.newBuilder(clusterId, cluster.incarnation(), status.self(), knownPeers)
        .setState(PeerReport.State.RUNNING)
        .setLeaderId(status.leader().map(MemberId::value).orElse(0L))
        .setAppliedIndex(history.lastIndex())
        .setTermStarts(history.encodeStarts())
        .setMembership(cluster.membership())
        .build();
  }

  @Override
  public void close() {
    transport.close();
  }

  /// Forwards transport events to Raft, the RPC layer and the metrics.
  private final class TransportListener implements PeerListener {
    @Override
    public void onUnreachable(MemberId peer) {
      raft.reportUnreachable(peer);
      rpc.onConnectionLost(peer);
    }

    @Override
    public void onPeerDown(MemberId peer) {
      raft.reportPeerDown(peer);
    }

    @Override
    public void onRemoved(MemberId peer, Set<MemberId> voters) {
      shutdownListener.onRemoved(peer, voters);
    }

    @Override
    public void onPeerApplied(EntryId entry) {
      reportPeerApplied(entry);
    }

    @Override
    public void onRejected(MemberId peer, String reason) {
      rejections.put(peer, reason);
    }

    @Override
    public void onRejectedAsStale(MemberId peer) {
      voteGuard.onRejected(peer);
    }

    @Override
    public void onDifferentIncarnation(MemberId peer) {
      voteGuard.dropRejection(peer);
    }

    @Override
    public void onIntroductionIgnored() {
      ignoresUnknownPeers = true;
    }

    @Override
    public void onFailure(Throwable cause) {
      shutdownListener.onFailure(cause);
    }

    @Override
    public void onConnected(MemberId peer, Direction direction) {
      if (direction == Direction.OUTGOING) {
        rejections.remove(peer);
        voteGuard.dropRejection(peer);
      }
      connections.onConnected(peer, direction);
      metrics.onConnected(peer, direction);
      if (connections.uptime(peer).isPresent()) {
        raft.reportPeerConnected(peer);
      }
    }

    @Override
    public void onDisconnected(MemberId peer, Direction direction) {
      connections.onDisconnected(peer, direction);
      metrics.onDisconnected(peer, direction);
      rpc.onConnectionLost(peer);
    }

    @Override
    public void onBytesSent(MemberId peer, long bytes) {
      metrics.onBytesSent(peer, bytes);
    }

    @Override
    public void onBytesReceived(MemberId peer, long bytes) {
      metrics.onBytesReceived(peer, bytes);
    }

    @Override
    public void onRoundTrip(MemberId peer, long nanos) {
      metrics.onRoundTrip(peer, nanos);
    }

    @Override
    public void onOutgoingDropped(MemberId peer) {
      metrics.onOutgoingDropped(peer);
    }

    @Override
    public void onIncomingDropped(MemberId peer) {
      metrics.onIncomingDropped(peer);
    }
  }
}
