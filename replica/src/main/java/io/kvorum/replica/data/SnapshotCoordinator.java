package io.kvorum.replica.data;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.raft.snapshot.OutgoingSnapshotRegistry;
import io.kvorum.raft.snapshot.SnapshotConnectionHandler;
import io.kvorum.raft.snapshot.SnapshotConnector;
import io.kvorum.raft.snapshot.SnapshotLimits;
import io.kvorum.raft.snapshot.SnapshotMessage;
import io.kvorum.raft.snapshot.SnapshotPeers;
import io.kvorum.raft.snapshot.SnapshotProgress;
import io.kvorum.raft.snapshot.SnapshotReceiver;
import io.kvorum.raft.snapshot.SnapshotSender;
import io.kvorum.raft.snapshot.SnapshotTransferListener;
import io.kvorum.replica.peer.PeerConnectionTracker;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets lagging members catch up: keeps the log that they lack, sends snapshots to them, and
/// receives snapshots from peers.
public final class SnapshotCoordinator implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotCoordinator.class);

  /// The default number of applied entries that Raft retains for slow followers, subject to a byte
  /// limit. If more are configured, the log retains them on disk regardless of their size. If fewer
  /// are, it retains no more for a larger store.
  private static final long DEFAULT_ENTRIES = RaftOptions.defaults().retention().entries();

  private final StoreSnapshots snapshots;
  private final RaftNode raft;
  private final MvccStore store;
  private final long catchUpEntries;
  private final LogRetention retention;
  private final InterruptedTransfers interrupted;
  private final PeerConnectionTracker connections;
  private final long segmentBytes;
  private final OutgoingSnapshotRegistry outgoing;
  private final SnapshotSender sender;
  private final SnapshotReceiver receiver;
  private final MemberId self;
  private final SegmentedLog log;
  private final boolean isLogInDataDirectory;
  private final long initialIndex;

  private volatile DiskSpace logSpace = DiskSpace.UNKNOWN;
  private volatile long durableIndex;
  private volatile long discardedIndex;

  /// @param catchUpEntries the number of log entries to retain for slow followers
  /// @param connector the snapshot transport
  public SnapshotCoordinator(
      MemberStorage storage,
      long catchUpEntries,
      LogRetentionLimits retentionLimits,
      SnapshotConnector connector,
      PeerConnectionTracker connections,
      RaftNode raft,
      SnapshotTransferListener transferListener,
      LongSupplier nanoClock) {
    this.snapshots = storage.snapshots();
    this.raft = raft;
    this.store = storage.store();
    this.catchUpEntries = catchUpEntries;
    this.self = storage.self();
    this.log = storage.openedLog().log();
    this.isLogInDataDirectory = storage.directory().wal().startsWith(storage.directory().path());
    this.initialIndex = storage.openedLog().recoveredLog().previous().index();
    this.durableIndex = store.durableIndex();
    this.discardedIndex = initialIndex;
    this.segmentBytes = retentionLimits.segmentBytes();
    this.retention =
        new LogRetention(
            new LogRetention.Sources(
                log::bytesAfter, store::sizeBytes, peer -> connections.uptime(peer).isPresent()),
            retentionLimits,
            catchUpEntries < DEFAULT_ENTRIES);
    this.interrupted =
        new InterruptedTransfers(
            log::bytesAfter, retentionLimits.minBytes(), retention::onSnapshotDelivered);
    this.connections = connections;
    setMembers(storage.configuration().members());
    SnapshotLimits limits = SnapshotLimits.defaults();
    this.outgoing =
        new OutgoingSnapshotRegistry(
            storage.self(),
            storage.identity().bootEpoch(),
            snapshots.snapshotDirectory(),
            snapshots,
            new Peers(),
            limits,
            nanoClock);
    this.sender =
        new SnapshotSender(
            outgoing, connector, new SenderCallbacks(), transferListener, limits, nanoClock);
    this.receiver =
        new SnapshotReceiver(
            storage.self(),
            SnapshotMessage.Kind.CATCH_UP,
            snapshots.snapshotDirectory(),
            snapshots,
            raft::receive,
            transferListener,
            nanoClock);
  }

  public SnapshotSender sender() {
    return sender;
  }

  /// Returns the receiver for incoming snapshots.
  public SnapshotConnectionHandler receiver() {
    return receiver;
  }

  public Optional<SnapshotProgress> incoming() {
    return receiver.progress();
  }

  /// Allows Raft to discard the log up to `index`, which is now durable in the store. Entries are
  /// retained if an outgoing snapshot has pinned them or slow followers may need them.
  public void onStateDurable(long index) {
    durableIndex = index;
    discard(discardIndex());
    snapshots.onStateDurable(index);
    try {
      receiver.discardUpTo(index);
    } catch (IOException e) {
      LOG.atWarn().setCause(e).log("failed to delete an interrupted snapshot");
    }
  }

  /// Releases the checkpoints that are kept only so that a transfer could resume.
  public void abandonInterruptedTransfers() {
    interrupted.clear();
  }

  /// Takes in the members' latest reports. Performs no I/O.
  ///
  /// @param appliedIndexes those of the members that have responded
  /// @param executor releases the log, if a peer has caught up or the disk is filling. A quiet
  ///   cluster would otherwise keep it until a flush that may never come
  public void onReports(
      Collection<MemberId> members,
      Map<MemberId, Long> appliedIndexes,
      DiskSpaceMonitor disks,
      Executor executor) {
    // The data's reserve is the larger one, and applies to a log in the same directory.
    logSpace = isLogInDataDirectory ? disks.dataSpace() : disks.logSpace();
    setMembers(members);
    Map<MemberId, Long> peerIndexes = withAcknowledgments(appliedIndexes);
    peerIndexes.forEach(retention::onReport);
    interrupted.onReports(members, peerIndexes, disks.dataSpace());
    long index = discardIndex();
    long heldBytes = log.bytesAfter(discardedIndex);
    if (index > discardedIndex && heldBytes - log.bytesAfter(index) > segmentBytes) {
      executor.execute(() -> discard(index));
    }
  }

  /// A leader goes by what its followers have acknowledged. While one of them replays the log over
  /// a slow link, the requests for its reports wait behind the entries, and time out.
  private Map<MemberId, Long> withAcknowledgments(Map<MemberId, Long> appliedIndexes) {
    Map<MemberId, Long> indexes = new TreeMap<>(appliedIndexes);
    raft.matchIndexes()
        .forEach((peer, index) -> {
          if (index > 0) { // otherwise it has acknowledged nothing in this term
            indexes.put(peer, index);
          }
        });
    return indexes;
  }

  private void setMembers(Collection<MemberId> members) {
    retention.setPeers(members.stream().filter(id -> !id.equals(self)).toList(), initialIndex);
  }

  private long discardIndex() {
    long index = retention.discardIndex(durableIndex, outgoing.pinnedIndex(), logSpace);
    return catchUpEntries > DEFAULT_ENTRIES
        ? Math.min(index, Math.max(0, store.appliedIndex() - catchUpEntries))
        : index;
  }

  private void discard(long index) {
    discardedIndex = index;
    raft.reportStateDurable(index);
  }

  private final class Peers implements SnapshotPeers {
    @Override
    public boolean hasBeenUpFor(MemberId peer, Duration duration) {
      return connections.isRunningFor(peer, duration);
    }

    @Override
    public void onInterrupted(MemberId peer, long index) {
      interrupted.add(peer, index);
    }

    @Override
    public boolean isDiskNeeded() {
      return interrupted.isDiskNeeded();
    }

    @Override
    public boolean isWorthResuming(MemberId peer, long index, long sizeBytes) {
      return interrupted.isWorthResuming(peer, index, sizeBytes);
    }
  }

  /// Hands the log that a snapshot has pinned over to [LogRetention], before the pin is released.
  private final class SenderCallbacks implements SnapshotSender.Callbacks {
    @Override
    public void snapshotReady(MemberId peer, long term, SnapshotMetadata metadata) {
      raft.snapshotReady(peer, term, metadata);
    }

    @Override
    public void snapshotSent(MemberId peer, long index, Delivery delivery) {
      if (delivery == Delivery.DELIVERED) {
        retention.onSnapshotDelivered(peer, index);
      }
      raft.snapshotSent(peer, index, delivery);
    }
  }

  /// Aborts in-flight transfers.
  @Override
  public void close() {
    try (receiver) {
      sender.close();
    }
  }
}
