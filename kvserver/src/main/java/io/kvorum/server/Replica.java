package io.kvorum.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.SnapshotMarker;
import io.kvorum.raft.StartRefused;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.raft.node.RaftNodeOptions;
import io.kvorum.replica.apply.Applier;
import io.kvorum.replica.apply.ApplyLimits;
import io.kvorum.replica.apply.ApplyListener;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.command.ProposalId;
import io.kvorum.replica.data.DiskMonitor;
import io.kvorum.replica.data.FlushSchedule;
import io.kvorum.replica.data.MemberFiles;
import io.kvorum.replica.data.MemberSnapshots;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.membership.ChangeRoute;
import io.kvorum.replica.membership.LeaderChanges;
import io.kvorum.replica.membership.Removal;
import io.kvorum.replica.peer.PeerHandler;
import io.kvorum.replica.proposal.ApplyBacklog;
import io.kvorum.replica.proposal.ProposalLimits;
import io.kvorum.replica.proposal.Proposals;
import io.kvorum.replica.proto.storage.ClusterVersion;
import io.kvorum.replica.read.AppliedIndex;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadLimits;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.TokenKind;
import io.kvorum.server.metrics.PeerMetrics;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.peer.PeerSide;
import io.kvorum.server.tls.PeerTls;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/// This member's copy of the replicated state, together with the pipeline that carries a command
/// from proposal to apply:
///
/// ```
/// Proposals ------> RaftNode --(committed)--> Applier --> store
///     |              ^    ^                      |
/// ChangeRouter ------+    |                      +--> responses, watchers, peer set
/// LinearizableReads ------+-- peer transport <--> other members
/// ```
///
/// [ClusterSide] and [ClientSide] are built on top of it.
final class Replica {
  private static final long APPLIED_POLL_MILLIS = 5;
  private static final int BOOT_EPOCH_SHIFT = 32;

  private final MemberConfig config;
  private final MemberFiles files;
  private final Lifetime lifetime;
  private final WatchHub watches;
  private final RaftNode raft;
  private final AppliedIndex appliedIndex;
  private final Proposals proposals;
  private final LinearizableReads reads;
  private final Applier applier;
  private final FlushSchedule flushes;
  private final DiskMonitor disk;
  private final Removal removal;
  private final PeerMetrics meter;
  private final PeerSide peers;
  private final LeaderChanges leaderChanges;
  private final ChangeRoute changes;
  private final MemberSnapshots snapshots;
  private final Object following = new Object();

  @GuardedBy("membershipLock")
  private boolean isOpen;

  /// Creates the components without starting them; see [#start].
  ///
  /// @param watches delivers applied changes to watchers
  /// @throws StartFailure if the log and the store are inconsistent
  Replica(
      MemberConfig config,
      MemberFiles files,
      WatchHub watches,
      ServerMetrics metrics,
      LongSupplier nanoClock,
      Lifetime lifetime)
      throws StartFailure {
    MemberConfig.Consensus consensus = config.consensus();
    long bootEpoch = files.identity().bootEpoch();
    this.config = config;
    this.files = files;
    this.lifetime = lifetime;
    this.raft = raftNode(nanoClock);
    this.watches = watches;
    this.proposals =
        new Proposals(
            new ProposalId.Proposer(self(), bootEpoch),
            ProposalLimits.of(consensus.electionTimeout()).withSizes(config.requests().sizes()),
            new Log(),
            new ApplyBacklog(),
            nanoClock);
    this.applier =
        lifetime.add(
            new Applier(
                files.store(),
                proposals,
                new Applied(),
                metrics.applied(),
                applyLimits(),
                nanoClock));
    this.appliedIndex = applier.appliedIndex();
    this.reads =
        new LinearizableReads(
            raft::readIndex,
            appliedIndex,
            ReadLimits.of(consensus.requestTimeout()),
            nanoClock,
            bootEpoch << BOOT_EPOCH_SHIFT);
    this.flushes =
        new FlushSchedule(
            config.storage().snapshotEntries(),
            appliedIndex::get,
            files.store()::flushSoon,
            files.store().appliedIndex(),
            nanoClock);
    this.disk =
        new DiskMonitor(
            new DiskMonitor.Raft(
                raft::diskLatency, raft::stateStoreBlocked, raft::stateStoreResumed),
            files.store()::pendingWrite,
            consensus.heartbeatInterval().multipliedBy(electionTimeoutTicks()));
    this.removal = new Removal(nanoClock, lifetime::removed);
    this.meter = metrics.peersOf(self());
    PeerTls encryption = lifetime.add(encryption(metrics));
    this.peers =
        lifetime.add(
            new PeerSide(files.identity(), encryption, raft, new Ending(), meter, nanoClock));
    this.leaderChanges = new LeaderChanges(raft);
    this.changes =
        new ChangeRoute(
            raft::status, leaderChanges, peers.calls(), proposals, consensus.requestTimeout());
    this.snapshots =
        lifetime.add(
            new MemberSnapshots(
                files,
                config.storage().catchUpEntries(),
                peers.snapshots(),
                raft,
                metrics.snapshots(),
                nanoClock));
  }

  private ApplyLimits applyLimits() {
    MemberConfig.Consensus consensus = config.consensus();
    ApplyLimits limits = ApplyLimits.of(consensus.electionTimeout(), consensus.requestTimeout());
    return config.requests().logins().tokens() instanceof TokenKind.Simple(var life)
        ? limits.withTokenTtl(life)
        : limits;
  }

  private RaftNode raftNode(LongSupplier nanoClock) throws StartFailure {
    try {
      return new RaftNode(
          raftOptions(),
          files.recovery().log(),
          files.recovery().recovered(),
          files.applied(),
          nanoClock,
          new Random(self().value() ^ files.identity().bootEpoch()));
    } catch (StartRefused e) {
      throw new StartFailure(e);
    }
  }

  private PeerTls encryption(ServerMetrics metrics) throws StartFailure {
    try {
      return PeerTls.start(config.encryption().members(), metrics::observe);
    } catch (IOException e) {
      throw new StartFailure(e);
    }
  }

  /// Raft measures time in ticks. As in etcd, one tick is one heartbeat interval.
  private RaftNodeOptions raftOptions() {
    MemberConfig.Consensus consensus = config.consensus();
    RaftOptions core = RaftOptions.defaults();
    long tailEntries = Math.min(config.storage().catchUpEntries(), Integer.MAX_VALUE);
    return HeapLimits.ofProcess()
        .raft(
            self(),
            core.withElection(
                    new RaftOptions.Election(electionTimeoutTicks(), 1, consensus.preVote(), true))
                .withTail(new RaftOptions.Tail((int) tailEntries, core.tail().bytes())),
            consensus.heartbeatInterval());
  }

  private int electionTimeoutTicks() {
    MemberConfig.Consensus consensus = config.consensus();
    return Math.toIntExact(consensus.electionTimeout().dividedBy(consensus.heartbeatInterval()));
  }

  MemberId self() {
    return files.self();
  }

  MemberFiles files() {
    return files;
  }

  RaftNode raft() {
    return raft;
  }

  DiskMonitor disk() {
    return disk;
  }

  Proposals proposals() {
    return proposals;
  }

  LinearizableReads reads() {
    return reads;
  }

  Applier applier() {
    return applier;
  }

  /// The alarms, members and version of the cluster, as of the last applied batch.
  ClusterState clusterState() {
    return applier.clusterState();
  }

  PeerSide peers() {
    return peers;
  }

  /// Returns the component that proposes membership changes while this member is the leader.
  LeaderChanges leaderChanges() {
    return leaderChanges;
  }

  MemberSnapshots snapshots() {
    return snapshots;
  }

  /// Starts Raft and the `apply` thread. No peers are connected yet.
  void start(RaftEvents events) {
    lifetime.haltedBy(raft::halt);
    lifetime.add(raft).start(events, peers);
    lifetime.add(reads);
    lifetime.add(proposals);
    lifetime.add(peers.calls());
    files
        .store()
        .onDurable(
            index -> {
              flushes.stateDurable(index);
              snapshots.stateDurable(index);
            });
    applier.start();
  }

  /// Waits until this member has applied every configuration known to be committed. It must not
  /// connect to peers before that: members of an older configuration may have been forcibly
  /// removed, and their messages would conflict with what this member has committed.
  void awaitCommitted() throws StartFailure {
    try {
      while (appliedIndex.get() < files.recovery().recovered().committedConfiguration()) {
        lifetime.requireNoFailure();
        Thread.sleep(APPLIED_POLL_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartFailure("interrupted while applying the log", e);
    }
  }

  /// Opens the peer port and connects to the other members.
  ///
  /// @param answers handles peer requests
  /// @throws StartFailure if the port cannot be opened
  void open(PeerHandler answers) throws StartFailure {
    try {
      peers.listen(config, files.knownPeers(), this::clusterState, answers, snapshots.inbox());
    } catch (IOException e) {
      throw new StartFailure(e);
    }
    synchronized (following) {
      isOpen = true;
    }
    follow();
  }

  /// Updates the peer set from the last applied membership and checks whether this member has been
  /// removed. Does nothing before [#open].
  private void follow() {
    ClusterState state;
    synchronized (following) {
      if (!isOpen) {
        return;
      }
      state = clusterState();
      reads.clusterHas(state.membership().getMembersCount());
      peers.follow(state);
      meter.follow(
          state.membership().getMembersList().stream()
              .map(member -> new MemberId(member.getId()))
              .collect(Collectors.toSet()));
    }
    if (state.isRemoved(self())) {
      removal.applied();
    }
  }

  /// Fails all pending and future requests that depend on Raft.
  void refuseRequests() {
    try (proposals;
        reads) {
      peers.calls().close();
    }
  }

  /// Fails timed-out requests and runs the other periodic tasks. Called a few times per second.
  void tick(long nowNanos) {
    proposals.tick(nowNanos);
    reads.tick(nowNanos);
    leaderChanges.tick();
    peers.calls().tick(nowNanos);
    flushes.tick(nowNanos);
    disk.tick();
    removal.endIfDue(nowNanos);
  }

  /// Routes commands to the local Raft node and membership changes to the leader.
  private final class Log implements Proposals.Log {
    @Override
    public boolean propose(long token, EntryKind kind, ByteString payload) {
      return switch (kind) {
        case NORMAL -> raft.proposeQuietly(token, payload);
        case CONFIGURATION -> changes.propose(token, payload);
      };
    }

    @Override
    public boolean hasReached(int level) {
      return level
          <= clusterState()
              .version()
              .map(ClusterVersion::getFeatureLevel)
              .orElse(FeatureLevel.FIRST);
    }

    @Override
    public void wake() {
      raft.wake();
    }
  }

  /// Stops this member when peers report its removal or the peer transport fails.
  private final class Ending implements PeerSide.Ending {
    @Override
    public void removed(MemberId by, Set<MemberId> voters) {
      removal.refusedBy(by, voters);
    }

    @Override
    public void failed(Throwable cause) {
      lifetime.fail(cause);
    }
  }

  /// Forwards events from the `apply` thread to Raft, the watchers and the peer transport.
  private final class Applied implements ApplyListener {
    @Override
    public void changed(List<ChangeSet> changes, long head, long compacted) {
      watches.publish(changes, head, compacted);
    }

    @Override
    public void configured(long index, Configuration configuration) {
      raft.configurationApplied(index, configuration);
    }

    @Override
    public void membershipChanged(ClusterState state) {
      follow();
    }

    @Override
    public void applied(long index) {
      raft.applied(index);
    }

    @Override
    public void install(SnapshotMarker snapshot) {
      files.snapshots().install(snapshot);
      peers.updateBackupFingerprint(files.identity().backupFingerprint());
    }

    @Override
    public void failed(Throwable cause) {
      lifetime.fail(cause);
    }
  }
}
