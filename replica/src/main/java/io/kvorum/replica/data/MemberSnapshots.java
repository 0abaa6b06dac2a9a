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

/// Sends snapshots to members that lag behind, and receives them from other members.
public final class MemberSnapshots implements AutoCloseable {
  /// How many applied entries Raft keeps for slow followers by default. It also limits their bytes.
  /// If the settings ask for more entries than this, the log keeps them on disk, whatever their
  /// size.
  private static final long IN_MEMORY_ENTRIES = RaftOptions.defaults().tail().entries();

  private final StoreSnapshots snapshots;
  private final RaftNode raft;
  private final MvccStore store;
  private final long catchUpEntries;
  private final OutgoingSnapshots outgoing;
  private final SnapshotSender sender;
  private final SnapshotReceiver receiver;

  /// @param catchUpEntries entries of the log that are kept for slow followers
  /// @param network carries snapshots to the peers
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

  /// Receives the snapshots that peers send.
  public SnapshotInbox inbox() {
    return receiver;
  }

  /// Lets Raft drop the log up to `index`, since the store holds that state durably. Entries stay
  /// if a snapshot that is being sent needs them to continue, or if they are kept for slow
  /// followers.
  public void stateDurable(long index) {
    long droppable = Math.min(index, outgoing.pinnedIndex());
    if (catchUpEntries > IN_MEMORY_ENTRIES) {
      droppable = Math.min(droppable, Math.max(0, store.appliedIndex() - catchUpEntries));
    }
    raft.stateDurable(droppable);
    snapshots.stateDurable(index);
  }

  /// Ends the transfers in progress.
  @Override
  public void close() {
    try (receiver) {
      sender.close();
    }
  }
}
