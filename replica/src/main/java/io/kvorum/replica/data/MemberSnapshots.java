package io.kvorum.replica.data;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.raft.snapshot.OutgoingSnapshots;
import io.kvorum.raft.snapshot.SnapshotInbox;
import io.kvorum.raft.snapshot.SnapshotLimits;
import io.kvorum.raft.snapshot.SnapshotMeter;
import io.kvorum.raft.snapshot.SnapshotNetwork;
import io.kvorum.raft.snapshot.SnapshotReceiver;
import io.kvorum.raft.snapshot.SnapshotSender;
import java.util.function.LongSupplier;

/// Sends snapshots to lagging members and receives snapshots from peers.
public final class MemberSnapshots implements AutoCloseable {
  /// The default number of applied entries that Raft retains for slow followers, subject to a byte
  /// limit. If more are configured, the log retains them on disk regardless of their size.
  private static final long IN_MEMORY_ENTRIES = RaftOptions.defaults().tail().entries();

  private final StoreSnapshots snapshots;
  private final RaftNode raft;
  private final MvccStore store;
  private final long catchUpEntries;
  private final OutgoingSnapshots outgoing;
  private final SnapshotSender sender;
  private final SnapshotReceiver receiver;

  /// @param catchUpEntries the number of log entries to retain for slow followers
  /// @param network the snapshot transport
  public MemberSnapshots(
      MemberFiles files,
      long catchUpEntries,
      SnapshotNetwork network,
      RaftNode raft,
      SnapshotMeter meter,
      LongSupplier nanoClock) {
    this.snapshots = files.snapshots();
    this.raft = raft;
    this.store = files.store();
    this.catchUpEntries = catchUpEntries;
    SnapshotLimits limits = SnapshotLimits.standard();
    this.outgoing =
        new OutgoingSnapshots(
            files.self(),
            files.identity().bootEpoch(),
            snapshots.folder(),
            snapshots,
            limits,
            nanoClock);
    this.sender = new SnapshotSender(outgoing, network, raft, meter, limits, nanoClock);
    this.receiver =
        new SnapshotReceiver(
            files.self(), snapshots.folder(), snapshots, raft::receive, meter, nanoClock);
  }

  public SnapshotSender sender() {
    return sender;
  }

  /// Returns the receiver for incoming snapshots.
  public SnapshotInbox inbox() {
    return receiver;
  }

  /// Allows Raft to discard the log up to `index`, which is now durable in the store. Entries are
  /// retained if an outgoing snapshot has pinned them or slow followers may need them.
  public void stateDurable(long index) {
    long droppable = Math.min(index, outgoing.pinnedIndex());
    if (catchUpEntries > IN_MEMORY_ENTRIES) {
      droppable = Math.min(droppable, Math.max(0, store.appliedIndex() - catchUpEntries));
    }
    raft.stateDurable(droppable);
    snapshots.stateDurable(index);
  }

  /// Aborts in-flight transfers.
  @Override
  public void close() {
    try (receiver) {
      sender.close();
    }
  }
}
