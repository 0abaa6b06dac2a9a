package io.kvorum.server.recovery.repair;

import io.kvorum.raft.Envelope;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerIdentity;
import io.kvorum.raft.peer.PeerListener;
import io.kvorum.raft.peer.PeerPort;
import io.kvorum.raft.peer.PeerServer;
import io.kvorum.raft.peer.PeerTransport;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.raft.snapshot.SnapshotMessage;
import io.kvorum.raft.snapshot.SnapshotReceiver;
import io.kvorum.raft.snapshot.SnapshotTarget;
import io.kvorum.raft.snapshot.SnapshotTransferListener;
import io.kvorum.replica.data.DamagedStorage;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.peer.PeerRpc;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.replica.proto.peer.RepairRequest;
import io.kvorum.replica.proto.peer.RepairResponse;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.health.SnapshotStatus;
import io.kvorum.server.recovery.replacement.AutoReplace;
import io.kvorum.server.recovery.replacement.StalenessMonitor;
import io.kvorum.server.transport.peer.PeerEndpoint;
import io.kvorum.server.transport.peer.PeerService;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/// The damaged side of a repair: connects to the peers, and receives a snapshot from one of them.
/// [RepairSource] is the other side.
///
/// The member has no Raft node at this point. The fetcher drops the peers' Raft messages and
/// rejects their requests, so the member casts no votes and acknowledges no entries. On every
/// [#poll], it tells all peers that the member is repairing, and asks the one that [SourceSelector]
/// has chosen for a snapshot.
///
/// Confined to the thread that runs the repair, except for the callbacks of the transport.
final class SnapshotFetcher implements AutoCloseable {
  static final String CONNECTING = "connecting to the peers";

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

  private final DamagedStorage storage;
  private final PeerEndpoint endpoint;
  private final List<Member> members;
  private final List<MemberId> peers;
  private final LongSupplier nanoClock;
  private final SourceSelector selector;
  private final PeerTransport transport;
  private final PeerRpc rpc;
  private final SnapshotReceiver receiver;
  private final Optional<StalenessMonitor> staleness;
  private final BlockingQueue<Envelope> delivered = new ArrayBlockingQueue<>(1);
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
  private final CompletableFuture<Void> removal = new CompletableFuture<>();
  private final Map<MemberId, String> statusByPeer = new ConcurrentSkipListMap<>();
  private final Map<MemberId, String> rejections = new ConcurrentSkipListMap<>();

  private Optional<Call> call = Optional.empty();

  /// A request for a snapshot. `response` completes with an empty value if the source does not
  /// respond.
  private record Call(MemberId source, CompletableFuture<Optional<RepairResponse>> response) {}

  /// @param autoReplace if present, watches whether the directory is also stale, in which case
  ///   [#poll] throws, and the member is replaced instead of repaired
  SnapshotFetcher(
      DamagedStorage storage,
      List<Member> members,
      PeerEndpoint endpoint,
      Optional<AutoReplace> autoReplace,
      LongSupplier nanoClock) {
    MemberId self = storage.identity().member();
    this.storage = storage;
    this.endpoint = endpoint;
    this.members = members;
    this.peers =
        members.stream()
            .map(member -> new MemberId(member.getId()))
            .filter(member -> !member.equals(self))
            .toList();
    this.nanoClock = nanoClock;
    this.selector = new SourceSelector(peers, nanoClock.getAsLong());
    Callbacks callbacks = new Callbacks();
    this.transport = endpoint.startTransport(storage.identity(), callbacks, nanoClock);
    this.rpc = PeerService.newRpc(storage.identity(), transport.links()::send, nanoClock);
    this.receiver =
        new SnapshotReceiver(
            self,
            SnapshotMessage.Kind.REPAIR,
            storage.snapshotDirectory(),
            callbacks,
            delivered::offer,
            SnapshotTransferListener.NONE,
            nanoClock);
    this.staleness =
        autoReplace.map(replacement ->
            replacement.watch(
                storage.storeIdentity(),
                storage.knownPeers().boot(),
                () -> members,
                () -> List.copyOf(rejections.values()),
                failure::complete));
  }

  /// Starts serving the peer port, and dials the peers.
  void connect(PeerPort port) {
    TermHistory history = storage.history();
    transport.links().setHistory(() -> history);
    transport.serve(
        port,
        new PeerServer.Context(
                storage.knownPeers(),
                member -> false,
                raftMessage -> {},
                rpc::onMessage,
                endpoint.withStatus(this::serveHttp, rejections))
            .withSnapshots(receiver));
    transport.links().update(PeerService.addresses(members));
  }

  /// Tells a starting peer that this member is running, and what it has recorded about its peers
  /// (decision 16).
  private Optional<String> serveHttp(String path) {
    if (!path.equals(PeerReports.PATH) && !path.equals(PeerReports.MEMBER_PATH)) {
      return Optional.empty();
    }
    PeerIdentity self = storage.identity();
    return Optional.of(
        PeerReports.encode(
            PeerReports.newBuilder(
                    self.clusterId(), self.incarnation(), self.member(), storage.knownPeers())
                .setState(PeerReport.State.CHECKING)
                .build()));
  }

  /// Asks for a snapshot, and waits briefly for it.
  ///
  /// @return the `SnapshotOffer` message that describes a snapshot whose files have been received,
  ///   verified, and synced; empty if there is none yet
  /// @throws ExecutionException if the disk or the transport has failed, or the directory is stale
  Optional<Envelope> poll() throws InterruptedException, ExecutionException {
    announce();
    request();
    return Optional.ofNullable(delivered.poll(POLL_INTERVAL.toNanos(), TimeUnit.NANOSECONDS));
  }

  /// Waits briefly without asking for a snapshot.
  void idle() throws InterruptedException, ExecutionException {
    announce();
    Thread.sleep(POLL_INTERVAL);
  }

  private void request() {
    long nowNanos = nanoClock.getAsLong();
    if (call.filter(pending -> pending.response().isDone()).isPresent()) {
      onResponse(call.get().source(), call.get().response().join(), nowNanos);
      call = Optional.empty();
    }
    if (call.isEmpty()) {
      call = selector.source(nowNanos).map(source -> new Call(source, send(source, true)));
    }
  }

  private void onResponse(MemberId source, Optional<RepairResponse> response, long nowNanos) {
    if (response.isEmpty()) {
      statusByPeer.put(source, rejections.getOrDefault(source, "it is down or damaged"));
      selector.onNoResponse(nowNanos);
    } else if (response.get().getRejection().isEmpty()) {
      statusByPeer.put(source, "it is sending a snapshot");
      selector.onProgress(nowNanos);
    } else {
      statusByPeer.put(source, response.get().getRejection());
      selector.onRejection(nowNanos);
    }
  }

  /// Tells every peer that this member is repairing. This has to be repeated, because a peer
  /// forgets it when their connection closes.
  private void announce() throws ExecutionException {
    if (failure.isDone()) {
      throw new ExecutionException("cannot receive a snapshot", failure.join());
    }
    rpc.tick(nanoClock.getAsLong());
    for (MemberId peer : peers) {
      var unused = send(peer, false);
    }
  }

  private CompletableFuture<Optional<RepairResponse>> send(MemberId peer, boolean wantsSnapshot) {
    RepairRequest request =
        RepairRequest.newBuilder()
            .setMemberId(storage.identity().member().value())
            .setWantsSnapshot(wantsSnapshot)
            .setMinIndex(storage.minSnapshotIndex())
            .build();
    return rpc.call(peer, RepairSource.METHOD, request, REQUEST_TIMEOUT);
  }

  /// Describes what each peer said when it was last asked.
  String status() {
    if (statusByPeer.isEmpty()) {
      return CONNECTING;
    }
    return statusByPeer.entrySet().stream()
        .map(entry -> "member " + entry.getKey() + ": " + entry.getValue())
        .collect(Collectors.joining("; "));
  }

  /// Returns the [#status], and how far the transfer has come if one has begun.
  String progress() {
    return receiver
        .progress()
        .map(snapshot -> status() + "; this member is " + SnapshotStatus.describe(snapshot))
        .orElseGet(this::status);
  }

  /// Returns whether a peer has reported this member's removal. A removed member normally keeps
  /// running until the others have learned of its removal (raft-M10). This one has no Raft node
  /// with which to help them, so it can stop at once.
  boolean isRemoved() {
    return removal.isDone();
  }

  @Override
  public void close() {
    try (transport;
        rpc) {
      staleness.ifPresent(StalenessMonitor::close);
      receiver.close();
    }
  }

  private final class Callbacks implements PeerListener, SnapshotTarget {
    @Override
    public void onRemoved(MemberId peer, Set<MemberId> voters) {
      Runnable leave = () -> removal.complete(null);
      staleness.ifPresentOrElse(monitor -> monitor.onRemoved(leave), leave);
    }

    @Override
    public void onRejected(MemberId peer, String reason) {
      rejections.put(peer, reason);
    }

    @Override
    public void onFailure(Throwable cause) {
      failure.complete(cause);
    }

    @Override
    public void verify(Path directory, SnapshotMetadata metadata) throws IOException {
      storage.verify(directory, metadata);
    }

    @Override
    public void onDiskFailure(IOException cause) {
      failure.complete(cause);
    }

    @Override
    public long appliedIndex() {
      return -1; // the member has no state, so it needs the files of any snapshot
    }
  }
}
