package io.kvorum.server;

import static io.kvorum.server.config.ClusteringSettings.PRE_VOTE;
import static io.kvorum.server.config.GeneralSettings.ELECTION_TIMEOUT;
import static io.kvorum.server.config.GeneralSettings.HEARTBEAT_INTERVAL;
import static io.kvorum.server.config.GeneralSettings.SNAPSHOT_CATCHUP_ENTRIES;
import static io.kvorum.server.config.GeneralSettings.SNAPSHOT_COUNT;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.RaftRecoveryException;
import io.kvorum.raft.Ready.SnapshotRequest;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftListener;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.raft.node.RaftNodeOptions;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.replica.apply.Applier;
import io.kvorum.replica.apply.ApplyAheadFilter;
import io.kvorum.replica.apply.ApplyLimits;
import io.kvorum.replica.apply.ApplyListener;
import io.kvorum.replica.command.ProposalId;
import io.kvorum.replica.data.DiskMonitor;
import io.kvorum.replica.data.FlushScheduler;
import io.kvorum.replica.data.HistoryEraser;
import io.kvorum.replica.data.IncarnationFile;
import io.kvorum.replica.data.LogRetentionLimits;
import io.kvorum.replica.data.MemberListFile;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.replica.data.SnapshotCoordinator;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.membership.ChangeRouter;
import io.kvorum.replica.membership.LeadershipTransferManager;
import io.kvorum.replica.membership.MemberChangeProposer;
import io.kvorum.replica.membership.MemberRemovalHandler;
import io.kvorum.replica.membership.ReplacementValidator;
import io.kvorum.replica.peer.PeerBroadcaster;
import io.kvorum.replica.proposal.ApplyBacklog;
import io.kvorum.replica.proposal.ProposalLimits;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.read.AppliedIndex;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadLimits;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.ServingState;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.TokenKind;
import io.kvorum.server.feature.MemberContext;
import io.kvorum.server.health.metrics.ServerMetrics;
import io.kvorum.server.lifecycle.LifecycleEvent;
import io.kvorum.server.member.MemberResources;
import io.kvorum.server.member.StartupException;
import io.kvorum.server.transport.peer.PeerService;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// This member's copy of the replicated state, together with the pipeline that carries a command
/// from proposal to apply:
///
/// ```
/// ProposalTracker -> RaftNode --(committed)--> Applier --> store
///     |               ^    ^                      |
/// ChangeRouter -------+    |                      +--> responses, watchers, peer set
/// LinearizableReads -------+-- peer transport <--> other members
/// ```
///
/// [LocalMember] builds the services on top of it.
final class Replica implements ServingState, MemberContext.ReplicatedLog {
  private static final Logger log = LoggerFactory.getLogger(Replica.class);

  /// Shorter delays are routine on a busy machine, even if the heartbeat interval is shorter still.
  private static final Duration MIN_LOGGED_HEARTBEAT_DELAY = Duration.ofMillis(100);

  private static final long APPLIED_POLL_MILLIS = 5;
  private static final int BOOT_EPOCH_SHIFT = 32;

  private final MemberConfig config;
  private final MemberStorage storage;
  private final MemberResources resources;
  private final WatchHub watches;
  private final RaftNode raft;
  private final AppliedIndex appliedIndex;
  private final ProposalTracker proposalTracker;
  private final LinearizableReads reads;
  private final Applier applier;
  private final FlushScheduler flushScheduler;
  private final DiskMonitor disk;
  private final MemberRemovalHandler removalHandler;
  private final Consumer<Set<MemberId>> knownPeersListener;
  private final PeerService peers;
  private final PeerBroadcaster broadcaster;
  private final ReplacementValidator replacementValidator;
  private final MemberChangeProposer memberChangeProposer;
  private final ChangeRouter changes;
  private final SnapshotCoordinator snapshots;
  private final HistoryEraser eraser;
  private final LeadershipTransferManager transfers;
  private final ServerMetrics metrics;
  private final Object membershipLock = new Object();

  @GuardedBy("membershipLock")
  private boolean isOpen;

  @GuardedBy("membershipLock")
  private Incarnation savedIncarnation = Incarnation.NONE;

  private BiConsumer<MemberId, Runnable> snapshotGate = (receiver, send) -> send.run();

  /// Creates the components without starting them; see [#start].
  ///
  /// @param watches delivers applied changes to watchers
  /// @throws StartupException if the log and the store are inconsistent
  Replica(
      KvorumServer server,
      MemberStorage storage,
      WatchHub watches,
      LongSupplier nanoClock,
      MemberResources resources)
      throws StartupException {
    long bootEpoch = storage.identity().bootEpoch();
    this.config = server.config;
    this.storage = storage;
    this.metrics = server.metrics;
    this.resources = resources;
    this.raft =
        createRaftNode(
            server.hooks.tune(raftOptions()).withAppliesAhead(server.isStandalone), nanoClock);
    this.eraser =
        new HistoryEraser(
            storage, raft, () -> snapshots().abandonInterruptedTransfers(), nanoClock);
    this.watches = watches;
    this.proposalTracker =
        new ProposalTracker(
            new ProposalId.Proposer(self(), bootEpoch),
            ProposalLimits.of(config.get(ELECTION_TIMEOUT)).withSizes(config.requestSizes()),
            new ProposalRouter(),
            new ApplyBacklog(),
            nanoClock,
            InstantSource.system());
    this.applier =
        resources.add(
            new Applier(
                storage.store(),
                proposalTracker,
                new ApplyEventDispatcher(),
                metrics.applyMetrics(),
                server.hooks.tune(applyLimits()),
                nanoClock));
    this.appliedIndex = applier.appliedIndex();
    this.reads =
        new LinearizableReads(
            raft::readIndex,
            appliedIndex,
            proposalTracker.backlog(),
            ReadLimits.of(config.requestTimeout()),
            nanoClock,
            bootEpoch << BOOT_EPOCH_SHIFT);
    this.flushScheduler =
        new FlushScheduler(
            config.get(SNAPSHOT_COUNT),
            appliedIndex::get,
            storage.store()::flushAsync,
            storage.store().appliedIndex(),
            nanoClock);
    this.disk =
        new DiskMonitor(
            new DiskMonitor.RaftHooks(
                raft::diskLatency, raft::reportStateStoreBlocked, raft::reportStateStoreResumed),
            storage.store()::pendingWrite,
            config.get(HEARTBEAT_INTERVAL).multipliedBy(electionTimeoutTicks()));
    this.removalHandler = new MemberRemovalHandler(nanoClock, resources::notifyRemoved);
    this.knownPeersListener = metrics.member().membershipListener(self());

    this.peers =
        resources.add(
            new PeerService(
                storage.identity(),
                server.peers,
                raft,
                new ShutdownHandler(),
                metrics.member().peerMetrics(self()),
                nanoClock));
    this.broadcaster = new PeerBroadcaster(self(), peers.rpc(), this::clusterState);
    this.replacementValidator =
        new ReplacementValidator(
            raft::status, applier::clusterState, peers.connections(), config.get(ELECTION_TIMEOUT));
    this.memberChangeProposer = new MemberChangeProposer(raft, replacementValidator::validate);
    memberChangeProposer.serve(peers.rpc());
    this.transfers =
        new LeadershipTransferManager(
            self(), raft, applier::clusterState, peers.connections(), config.requestTimeout());
    this.changes =
        new ChangeRouter(
            raft::status,
            memberChangeProposer,
            peers.rpc(),
            proposalTracker,
            config.requestTimeout());
    this.snapshots =
        resources.add(
            new SnapshotCoordinator(
                storage,
                config.get(SNAPSHOT_CATCHUP_ENTRIES),
                server.hooks.tune(LogRetentionLimits.DEFAULTS),
                peers.snapshots(),
                peers.connections(),
                raft,
                metrics.snapshots(),
                nanoClock));
  }

  private ApplyLimits applyLimits() {
    ApplyLimits limits = ApplyLimits.of(config.get(ELECTION_TIMEOUT), config.requestTimeout());
    return config.tokens() instanceof TokenKind.Simple(var ttl) ? limits.withTokenTtl(ttl) : limits;
  }

  private RaftNode createRaftNode(RaftNodeOptions options, LongSupplier nanoClock)
      throws StartupException {
    try {
      return new RaftNode(
          options,
          storage.openedLog().log(),
          storage.openedLog().recoveredLog(),
          storage.appliedState(),
          nanoClock,
          new Random(self().value() ^ storage.identity().bootEpoch()));
    } catch (RaftRecoveryException e) {
      throw new StartupException(e);
    }
  }

  /// Raft measures time in ticks. As in etcd, one tick is one heartbeat interval.
  private RaftNodeOptions raftOptions() {
    RaftOptions core = RaftOptions.defaults();
    long cachedEntries = Math.min(config.get(SNAPSHOT_CATCHUP_ENTRIES), Integer.MAX_VALUE);
    return HeapLimits.forCurrentJvm()
        .raftOptions(
            self(),
            core.withElection(
                    new RaftOptions.Election(electionTimeoutTicks(), 1, config.get(PRE_VOTE), true))
                .withRetention(
                    new RaftOptions.Retention((int) cachedEntries, core.retention().bytes())),
            config.get(HEARTBEAT_INTERVAL));
  }

  private int electionTimeoutTicks() {
    return Math.toIntExact(config.get(ELECTION_TIMEOUT).dividedBy(config.get(HEARTBEAT_INTERVAL)));
  }

  MemberId self() {
    return storage.self();
  }

  MemberStorage storage() {
    return storage;
  }

  RaftNode raft() {
    return raft;
  }

  DiskMonitor disk() {
    return disk;
  }

  @Override
  public ProposalTracker proposals() {
    return proposalTracker;
  }

  @Override
  public LinearizableReads reads() {
    return reads;
  }

  Applier applier() {
    return applier;
  }

  @Override
  public ClusterState clusterState() {
    return applier.clusterState();
  }

  /// The voters as of the last applied batch.
  Set<MemberId> voters() {
    return ClusterState.toConfiguration(clusterState().membership().getMembersList()).voters();
  }

  @Override
  public boolean hasLeader() {
    return raft.status().leader().isPresent();
  }

  @Override
  public TermHistory history() {
    return applier.history();
  }

  @Override
  public HistoryEraser eraser() {
    return eraser;
  }

  @Override
  public boolean isLeader() {
    return raft.status().role() == RoleKind.LEADER;
  }

  @Override
  public boolean isLearner() {
    return clusterState().isLearner(self());
  }

  @Override
  public boolean isDiskHung() {
    return disk.checkLiveness().isPresent();
  }

  @Override
  public PeerBroadcaster broadcaster() {
    return broadcaster;
  }

  /// Until a new member has applied its own attributes, its store says nothing about the cluster's
  /// auth state: it is empty, or holds only the beginning of the log.
  boolean hasEverCaughtUp() {
    return clusterState().membership().getMembersList().stream()
        .anyMatch(member -> member.getId() == self().value() && member.getClientUrlsCount() > 0);
  }

  LifecycleEvent.RaftProgress progress(long nowNanos) {
    Set<MemberId> voters = voters();
    long connected =
        voters.stream()
            .filter(id -> id.equals(self()) || peers.connections().uptime(id).isPresent())
            .count();
    return new LifecycleEvent.RaftProgress(
        nowNanos,
        config.get(ELECTION_TIMEOUT),
        hasLeader(),
        (int) connected,
        voters.size(),
        storage.store().appliedIndex(),
        peers.rejections(voters),
        peers.protocolMismatches(voters),
        peers.voteGuard().abstains(),
        peers.ignoresUnknownPeers(),
        peers.highestAppliedIndex());
  }

  PeerService peers() {
    return peers;
  }

  LeadershipTransferManager transfers() {
    return transfers;
  }

  SnapshotCoordinator snapshots() {
    return snapshots;
  }

  /// Sets what decides whether a snapshot is sent to a member. Call it before [#start].
  void setSnapshotGate(BiConsumer<MemberId, Runnable> gate) {
    snapshotGate = gate;
  }

  /// Starts Raft and the `apply` thread. No peers are connected yet.
  void start() {
    resources.setHaltAction(this::halt);
    resources.add(storage.store().flushGate()::onLogStopped);
    resources.add(raft).start(peers.eventLoop(), new RaftEventDispatcher(), peers);
    resources.add(reads);
    resources.add(proposalTracker);
    resources.add(peers.rpc());
    storage
        .store()
        .addDurableIndexListener(index -> {
          flushScheduler.onStateDurable(index);
          snapshots.onStateDurable(index);
        });
    saveMemberList(clusterState());
    applier.start();
  }

  /// Stops Raft at once; see [RaftNode#halt].
  void halt() {
    raft.halt();
    storage.store().flushGate().onLogStopped();
  }

  /// Runs on the `apply` thread once that has started. Membership changes are rare enough for the
  /// fsync not to matter.
  private void saveMemberList(ClusterState state) {
    MemberListFile.update(storage.directory(), state.membership().getMembersList());
  }

  /// Waits until this member has applied `index`, and meanwhile passes its applied index to
  /// `progress`.
  void awaitApplied(long index, LongConsumer progress) throws StartupException {
    try {
      while (appliedIndex.get() < index) {
        progress.accept(appliedIndex.get());
        resources.checkNotFailed();
        Thread.sleep(APPLIED_POLL_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("interrupted while applying the log", e);
    }
  }

  /// Starts serving the peer port, and connects to the other members.
  ///
  /// @throws StartupException if the port cannot be opened
  void open() throws StartupException {
    try {
      peers.listen(
          config, storage.knownPeers(), this::clusterState, applier::history, snapshots.receiver());
    } catch (IOException e) {
      throw new StartupException(e);
    }
    synchronized (membershipLock) {
      isOpen = true;
    }
    syncMembership();
  }

  /// Updates the peer set from the last applied membership and checks whether this member has been
  /// removed. Does nothing before [#open].
  private void syncMembership() {
    ClusterState state;
    synchronized (membershipLock) {
      if (!isOpen) {
        return;
      }
      state = clusterState();
      saveIncarnation(state.incarnation());
      reads.setClusterSize(state.membership().getMembersCount());
      peers.updatePeers(state);
      knownPeersListener.accept(
          state.membership().getMembersList().stream()
              .map(member -> new MemberId(member.getId()))
              .collect(Collectors.toSet()));
    }
    if (state.isRemoved(self())) {
      removalHandler.onRemovalApplied();
    }
  }

  /// Writes only at the first start of an incarnation, before the member serves clients.
  @GuardedBy("membershipLock")
  private void saveIncarnation(Incarnation incarnation) {
    if (!incarnation.equals(savedIncarnation)) {
      try {
        IncarnationFile.update(storage.directory(), incarnation);
      } catch (IOException e) {
        throw new UncheckedIOException("failed to save the incarnation", e);
      }
      savedIncarnation = incarnation;
      log.atInfo()
          .addKeyValue("incarnation", incarnation)
          .addKeyValue("origin", Long.toHexString(incarnation.origin()))
          .log("identified the cluster's incarnation");
    }
  }

  /// Fails all pending and future requests that depend on Raft.
  void rejectRequests() {
    try (proposalTracker;
        reads) {
      peers.rpc().close();
    }
  }

  /// Fails timed-out requests and runs the other periodic tasks. Called a few times per second.
  void tick(long nowNanos) {
    proposalTracker.tick(nowNanos);
    reads.tick(nowNanos);
    replacementValidator.tick(nowNanos);
    memberChangeProposer.tick();
    peers.rpc().tick(nowNanos);
    flushScheduler.tick(nowNanos);
    disk.tick();
    removalHandler.maybeShutDown(nowNanos);
  }

  /// Routes commands to the local Raft node and membership changes to the leader.
  private final class ProposalRouter implements ProposalTracker.Log {
    @Override
    public boolean propose(long token, EntryKind kind, ByteString payload) {
      return switch (kind) {
        case NORMAL -> raft.proposeWithoutWakeup(token, payload);
        case CONFIGURATION -> changes.propose(token, payload);
      };
    }

    @Override
    public boolean supportsFeatureLevel(int level) {
      return level <= clusterState().featureLevel();
    }

    @Override
    public void wake() {
      raft.wake();
    }
  }

  /// Stops this member when peers report its removal or the peer transport fails.
  private final class ShutdownHandler implements PeerService.ShutdownListener {
    @Override
    public void onRemoved(MemberId reporter, Set<MemberId> voters) {
      removalHandler.onRejectedBy(reporter, voters);
    }

    @Override
    public void onFailure(Throwable cause) {
      resources.fail(cause);
    }
  }

  /// Forwards events from the `apply` thread to Raft, the watchers and the peer transport.
  private final class ApplyEventDispatcher implements ApplyListener {
    @Override
    public void onChanges(
        Supplier<List<ChangeSet>> changes, long currentRevision, long compactedRevision) {
      watches.publish(
          wantsChanges() ? changes.get() : List.of(), currentRevision, compactedRevision);
    }

    @Override
    public boolean wantsChanges() {
      return watches.hasStreams();
    }

    @Override
    public void onConfigurationApplied(long index, Configuration configuration) {
      raft.reportConfigurationApplied(index, configuration);
    }

    @Override
    public void onMembershipChanged(ClusterState state) {
      syncMembership();
      saveMemberList(state);
    }

    @Override
    public void onApplied(long index) {
      raft.reportApplied(index);
    }

    @Override
    public void install(SnapshotMetadata snapshot) {
      storage.snapshots().install(snapshot);
    }

    @Override
    public void onFailure(Throwable cause) {
      resources.fail(cause);
    }
  }

  /// Dispatches the Raft node's events. Runs on the `peer` thread and never blocks.
  private final class RaftEventDispatcher implements RaftListener {
    private final RaftStatusLog statusLog = new RaftStatusLog();
    private final ApplyAheadFilter committed =
        new ApplyAheadFilter(storage.store().flushGate(), applier::onCommitted);

    @Override
    public void onAppended(List<Entry> entries) {
      applier.onAppended(entries);
    }

    @Override
    public void onCommitted(List<Entry> entries) {
      committed.onCommitted(entries);
    }

    @Override
    public void onDurable(long index) {
      committed.onLogDurable(index);
    }

    @Override
    public void onInstallSnapshot(SnapshotMetadata marker) {
      applier.install(marker);
    }

    @Override
    public void onSnapshotRequested(SnapshotRequest request) {
      snapshotGate.accept(request.peer(), () -> snapshots.sender().requestSnapshot(request));
    }

    @Override
    public void onSnapshotOffered(Envelope offer) {
      snapshots.sender().offer(offer);
    }

    @Override
    public void onReadIndexReady(long token, long index) {
      reads.onReadIndex(token, index);
    }

    @Override
    public void onReadIndexAborted(long token) {
      reads.onReadIndexAborted(token);
    }

    @Override
    public void onProposed(long token, long term) {
      proposalTracker.onProposed(token, term);
    }

    @Override
    public void onTermApplied(long term) {
      proposalTracker.onTermApplied(term);
    }

    @Override
    public void onProposalRejected(long token, ProposalRejection rejection) {
      if (!memberChangeProposer.onRejected(token, rejection)) {
        proposalTracker.onRejected(token, rejection);
      }
    }

    @Override
    public void onStatusChanged(RaftStatus status) {
      statusLog.onStatusChanged(status);
      applier.onStatusChanged(status);
      proposalTracker.onLeaderChanged(status.leader());
      transfers.onStatusChange(status);
      metrics.health().recordLeader(status.term(), status.leader());
      if (status.leader().isPresent()) {
        reads.onNewLeader();
        peers.voteGuard().onLeader();
        metrics.recordLeaderChange();
      }
    }

    @Override
    public void onHeartbeatDelayed(long nanos) {
      if (clusterState().membership().getMembersCount() <= 1) {
        return;
      }
      metrics.recordDelayedHeartbeat();
      if (nanos >= MIN_LOGGED_HEARTBEAT_DELAY.toNanos()) {
        log.atWarn()
            .addKeyValue("exceeded-duration", Duration.ofNanos(nanos))
            .log(
                "leader failed to send out heartbeat on time; the machine is overloaded or was"
                    + " paused");
      }
    }

    @Override
    public void onFailure(Throwable cause) {
      resources.fail(cause);
    }
  }
}
