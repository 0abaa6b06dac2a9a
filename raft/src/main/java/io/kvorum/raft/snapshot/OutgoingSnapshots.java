package io.kvorum.raft.snapshot;

import io.kvorum.raft.Ready.SnapshotWanted;
import io.kvorum.raft.SnapshotMarker;
import io.kvorum.raft.membership.MemberId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps the checkpoints that this member has taken for other members, as long as one of them may
/// need them. Owned by the thread `snapshots`, except for [#pinnedIndex] and [#verify].
public final class OutgoingSnapshots {
  private static final Logger LOG = LoggerFactory.getLogger(OutgoingSnapshots.class);
  private static final long NOTHING = Long.MAX_VALUE;

  private final MemberId self;
  private final long bootEpoch;
  private final SnapshotFolder folder;
  private final SnapshotStore store;
  private final SnapshotLimits limits;
  private final LongSupplier nanoClock;
  private final List<OutgoingSnapshot> kept = new ArrayList<>();
  private long taken;
  private Optional<Long> failedNanos = Optional.empty();
  private volatile long pinnedIndex = NOTHING; // any thread

  /// @param bootEpoch of the member
  public OutgoingSnapshots(
      MemberId self,
      long bootEpoch,
      SnapshotFolder folder,
      SnapshotStore store,
      SnapshotLimits limits,
      LongSupplier nanoClock) {
    this.self = self;
    this.bootEpoch = bootEpoch;
    this.folder = folder;
    this.store = store;
    this.limits = limits;
    this.nanoClock = nanoClock;
  }

  /// Returns the newest checkpoint that is new enough for the member, or takes a new one, and keeps
  /// it until it is offered. Empty if no checkpoint can be taken.
  Optional<OutgoingSnapshot> promise(SnapshotWanted wanted) {
    sweep();
    Optional<OutgoingSnapshot> found =
        kept.stream()
            .filter(snapshot -> snapshot.helps(wanted))
            .reduce((first, newer) -> newer)
            .or(() -> take().filter(snapshot -> snapshot.helps(wanted)));
    found.ifPresent(
        snapshot ->
            snapshot.keepFor(wanted.peer(), nanoClock.getAsLong() + limits.promise().toNanos()));
    pin();
    return found;
  }

  /// Returns the checkpoint that was kept for the member, if it still exists.
  Optional<OutgoingSnapshot> promised(MemberId peer, SnapshotMarker marker) {
    return kept.stream()
        .filter(snapshot -> snapshot.marker().equals(marker) && snapshot.isKeptFor(peer))
        .findFirst();
  }

  private Optional<OutgoingSnapshot> take() {
    long nowNanos = nanoClock.getAsLong();
    if (failedNanos.isPresent() && nowNanos - failedNanos.get() < limits.retry().toNanos()) {
      return Optional.empty();
    }
    taken++;
    pinnedIndex = Math.min(pinnedIndex, store.appliedIndex()); // what comes is not older
    Path directory = folder.outgoing(taken);
    try {
      SnapshotMarker marker = store.checkpoint(directory);
      SnapshotId id = new SnapshotId(self, bootEpoch, taken);
      OutgoingSnapshot snapshot = OutgoingSnapshot.of(id, directory, marker, nowNanos);
      kept.add(snapshot);
      failedNanos = Optional.empty();
      LOG.atInfo().addKeyValue("entry", marker.id()).log("took snapshot");
      return Optional.of(snapshot);
    } catch (IOException | RuntimeException e) {
      failedNanos = Optional.of(nowNanos);
      LOG.atWarn().addKeyValue("reason", e).log("cannot take a snapshot");
      delete(directory);
      return Optional.empty();
    }
  }

  /// Stops the member if the files of a checkpoint are damaged. Called by the thread that sends it.
  void verify(OutgoingSnapshot snapshot) {
    store.verifyOutgoing(snapshot.directory());
  }

  /// Deletes the checkpoints that no member needs any more.
  void sweep() {
    long nowNanos = nanoClock.getAsLong();
    kept.removeIf(
        snapshot -> {
          boolean isNeeded = snapshot.isNeeded(nowNanos);
          if (!isNeeded) {
            delete(snapshot.directory());
          }
          return !isNeeded;
        });
    pin();
  }

  private void pin() {
    long since = nanoClock.getAsLong() - limits.pin().toNanos();
    pinnedIndex =
        kept.stream()
            .filter(snapshot -> snapshot.isTakenSince(since))
            .mapToLong(OutgoingSnapshot::index)
            .min()
            .orElse(NOTHING);
  }

  private static void delete(Path directory) {
    try {
      SnapshotFolder.deleteTree(directory);
    } catch (IOException | RuntimeException e) {
      LOG.atWarn().setCause(e).log("cannot delete a snapshot that was sent");
    }
  }

  /// The log must not drop entries after this index, because a snapshot that is being sent would no
  /// longer connect to it (raft-S8). Any thread may call this.
  public long pinnedIndex() {
    return pinnedIndex;
  }
}
