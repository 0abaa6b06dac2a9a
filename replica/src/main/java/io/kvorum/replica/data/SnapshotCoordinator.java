package io.kvorum.replica.data;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.raft.snapshot.OutgoingSnapshotRegistry;
import io.kvorum.raft.snapshot.SnapshotConnectionHandler;
import io.kvorum.raft.snapshot.SnapshotConnector;
import io.kvorum.raft.snapshot.SnapshotLimits;
import io.kvorum.raft.snapshot.SnapshotMessage;
import io.kvorum.raft.snapshot.SnapshotReceiver;
import io.kvorum.raft.snapshot.SnapshotSender;
import io.kvorum.raft.snapshot.SnapshotTransferListener;
import io.kvorum.replica.peer.PeerConnectionTracker;
import java.util.function.LongSupplier;

/// Sends snapshots to lagging members and receives snapshots from peers.
public final class SnapshotCoordinator implements AutoCloseable {
  /// The default number of applied entries that Raft retains for slow followers, subject to a byte
  /// limit. If more are configured, the log retains them on disk regardless of their size.
  private static final long DEFAULT_ENTRIES = RaftOptions.defaults().retention().entries();

  private final StoreSnapshots snapshots;
  private final RaftNode raft;
  private final MvccStore store;
  private final long catchUpEntries;
  private final LogRetention retention;
  private final OutgoingSnapshotRegistry outgoing;
  private final SnapshotSender sender;
  private final SnapshotReceiver receiver;

  /// @param catchUpEntries the number of log entries to retain for slow followers
  /// @param connector the snapshot transport
  public SnapshotCoordinator(
      MemberStorage storage,
      long catchUpEntries,
      SnapshotConnector connector,
      PeerConnectionTracker connections,
      RaftNode raft,
      SnapshotTransferListener transferListener,
      LongSupplier nanoClock) {
    this.snapshots = storage.snapshots();
    this.raft = raft;
    this.store = storage.store();
    this.catchUpEntries = catchUpEntries;
    this.retention = new LogRetention(connections);
    SnapshotLimits limits = SnapshotLimits.defaults();
    this.outgoing =
        new OutgoingSnapshotRegistry(
            storage.self(),
            storage.identity().bootEpoch(),
            snapshots.snapshotDirectory(),
            snapshots,
            limits,
            nanoClock);
    this.sender =
        new SnapshotSender(outgoing, connector, raft, transferListener, limits, nanoClock);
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

  /// Allows Raft to discard the log up to `index`, which is now durable in the store. Entries are
  /// retained if an outgoing snapshot has pinned them or slow followers may need them.
  public void onStateDurable(long index) {
    long discardIndex =
        Math.min(
            retention.onFlush(index, store.sizeBytes(), raft.matchIndexes()),
            outgoing.pinnedIndex());
    if (catchUpEntries > DEFAULT_ENTRIES) {
      discardIndex = Math.min(discardIndex, Math.max(0, store.appliedIndex() - catchUpEntries));
    }
    raft.reportStateDurable(discardIndex);
    snapshots.onStateDurable(index);
  }

  /// Aborts in-flight transfers.
  @Override
  public void close() {
    try (receiver) {
      sender.close();
    }
  }
}
