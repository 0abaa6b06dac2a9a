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

/// Retains the checkpoints created for other members for as long as any of them might be needed.
/// Confined to the `snapshots` thread, except for [#pinnedIndex] and [#verify].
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
  private volatile long pinnedIndex = NOTHING; // read from any thread

  /// @param bootEpoch this member's boot epoch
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

  /// Returns the latest checkpoint that satisfies the request, creating one if necessary, and
  /// reserves it until it is offered. Empty if no checkpoint can be created.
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

  /// Returns the checkpoint reserved for `peer`, if it still exists.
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
    pinnedIndex =
        Math.min(pinnedIndex, store.appliedIndex()); // a lower bound for the new checkpoint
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

  /// Stops the member if the checkpoint's files are corrupt. Called on the sending thread.
  void verify(OutgoingSnapshot snapshot) {
    store.verifyOutgoing(snapshot.directory());
  }

  /// Deletes the checkpoints that are no longer needed.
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
      LOG.atWarn().setCause(e).log("failed to delete outgoing snapshot");
    }
  }

  /// The index beyond which the log must not be compacted, or a snapshot being sent would leave a
  /// gap before the remaining entries (raft-S8). Thread-safe.
  public long pinnedIndex() {
    return pinnedIndex;
  }
}
