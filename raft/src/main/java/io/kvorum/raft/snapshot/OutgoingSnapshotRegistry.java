package io.kvorum.raft.snapshot;

import io.kvorum.common.FileOperations;
import io.kvorum.raft.Ready.SnapshotRequest;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.snapshot.SnapshotStore.Extent;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Retains the checkpoints created for other members for as long as any of them might be needed.
/// Confined to the `snapshots` thread, except for [#peers], [#pinnedIndex] and [#verify].
public final class OutgoingSnapshotRegistry {
  private static final Logger LOG = LoggerFactory.getLogger(OutgoingSnapshotRegistry.class);
  private static final long NOT_PINNED = Long.MAX_VALUE;

  private final MemberId self;
  private final long bootEpoch;
  private final SnapshotDirectory snapshotDirectory;
  private final SnapshotStore store;
  private final SnapshotPeers peers;
  private final SnapshotLimits limits;
  private final LongSupplier nanoClock;
  private final List<OutgoingSnapshot> snapshots = new ArrayList<>();
  private final Set<MemberId> shortOfSpace = new TreeSet<>();
  private long lastNumber;
  private Optional<Long> lastFailureNanos = Optional.empty();
  private volatile long pinnedIndex = NOT_PINNED; // read from any thread

  /// @param bootEpoch this member's boot epoch
  public OutgoingSnapshotRegistry(
      MemberId self,
      long bootEpoch,
      SnapshotDirectory snapshotDirectory,
      SnapshotStore store,
      SnapshotPeers peers,
      SnapshotLimits limits,
      LongSupplier nanoClock) {
    this.self = self;
    this.bootEpoch = bootEpoch;
    this.snapshotDirectory = snapshotDirectory;
    this.store = store;
    this.peers = peers;
    this.limits = limits;
    this.nanoClock = nanoClock;
  }

  /// Returns a checkpoint that satisfies the request, and reserves it until it is offered: the one
  /// that the peer can resume, or else the latest, or else a new one. Empty if no checkpoint can be
  /// created.
  Optional<OutgoingSnapshot> reserve(SnapshotRequest request) {
    sweep();
    Extent extent = extentFor(request.peer());
    Optional<OutgoingSnapshot> selected =
        snapshots.stream()
            .filter(snapshot -> snapshot.extent() == extent && snapshot.satisfies(request))
            .reduce((older, newer) -> older.isResumableBy(request.peer()) ? older : newer)
            .or(() -> createCheckpoint(extent).filter(snapshot -> snapshot.satisfies(request)));
    selected.ifPresent(snapshot ->
        snapshot.reserveFor(
            request.peer(), nanoClock.getAsLong() + limits.reservationTimeout().toNanos()));
    updatePinnedIndex();
    return selected;
  }

  /// Has `peer` get only the smallest snapshots, until [#onDelivered] (raft-S14).
  void onNoSpace(MemberId peer) {
    shortOfSpace.add(peer);
  }

  void onDelivered(MemberId peer) {
    shortOfSpace.remove(peer);
  }

  private Extent extentFor(MemberId peer) {
    return shortOfSpace.contains(peer) ? Extent.SMALLEST : Extent.USUAL;
  }

  SnapshotPeers peers() {
    return peers;
  }

  MemberId self() {
    return self;
  }

  /// Returns the checkpoint reserved for `peer`, if it still exists and is not already being sent
  /// there for a repair.
  Optional<OutgoingSnapshot> findReserved(MemberId peer, SnapshotMetadata metadata) {
    return snapshots.stream()
        .filter(snapshot -> snapshot.metadata().equals(metadata) && snapshot.isReservedFor(peer))
        .filter(OutgoingSnapshot::isWhole)
        .filter(snapshot -> snapshot.extent() == extentFor(peer) && !snapshot.isBeingSentTo(peer))
        .findFirst();
  }

  private Optional<OutgoingSnapshot> createCheckpoint(Extent extent) {
    long nowNanos = nanoClock.getAsLong();
    if (lastFailureNanos.isPresent()
        && nowNanos - lastFailureNanos.get() < limits.retryBackoff().toNanos()) {
      return Optional.empty();
    }
    lastNumber++;
    pinnedIndex =
        Math.min(pinnedIndex, store.appliedIndex()); // a lower bound for the new checkpoint
    Path directory = snapshotDirectory.outgoing(lastNumber);
    try {
      SnapshotMetadata metadata = store.checkpoint(directory, extent);
      SnapshotId id = new SnapshotId(self, bootEpoch, lastNumber);
      OutgoingSnapshot snapshot = OutgoingSnapshot.of(id, directory, metadata, extent);
      snapshots.add(snapshot);
      lastFailureNanos = Optional.empty();
      LOG.atInfo().addKeyValue("entry", metadata.id()).log("took snapshot");
      return Optional.of(snapshot);
    } catch (IOException | RuntimeException e) {
      lastFailureNanos = Optional.of(nowNanos);
      LOG.atWarn().addKeyValue("reason", e).log("failed to take snapshot");
      delete(directory);
      return Optional.empty();
    }
  }

  /// Stops the member if the checkpoint's files are corrupt. Called on the sending thread.
  void verify(OutgoingSnapshot snapshot) {
    snapshot.readIfWhole(store::verifyOutgoing);
  }

  /// Deletes the checkpoints that are no longer needed, and if the disk is short of space, the
  /// files that have been sent (raft-S15).
  void sweep() {
    long nowNanos = nanoClock.getAsLong();
    snapshots.removeIf(snapshot -> {
      boolean isNeeded = snapshot.isNeeded(nowNanos, peer -> isWorthResuming(snapshot, peer));
      if (!isNeeded) {
        delete(snapshot.directory());
      }
      return !isNeeded;
    });
    updatePinnedIndex();
    if (peers.isDiskNeeded()) {
      snapshots.forEach(OutgoingSnapshotRegistry::deleteSentFiles);
    }
  }

  private static void deleteSentFiles(OutgoingSnapshot snapshot) {
    try {
      snapshot.deleteSentFiles();
    } catch (IOException e) {
      LOG.atWarn().setCause(e).log("failed to delete a sent file of an outgoing snapshot");
    }
  }

  private boolean isWorthResuming(OutgoingSnapshot snapshot, MemberId peer) {
    return snapshot.extent() == extentFor(peer)
        && peers.isWorthResuming(peer, snapshot.index(), snapshot.sizeBytes());
  }

  private void updatePinnedIndex() {
    pinnedIndex = snapshots.stream().mapToLong(OutgoingSnapshot::index).min().orElse(NOT_PINNED);
  }

  private static void delete(Path directory) {
    try {
      FileOperations.deleteTree(directory);
    } catch (IOException | RuntimeException e) {
      LOG.atWarn().setCause(e).log("failed to delete outgoing snapshot");
    }
  }

  /// The index beyond which the log must not be compacted. Compacting further would leave a gap
  /// between a snapshot being sent and the remaining entries (raft-S8). Thread-safe.
  public long pinnedIndex() {
    return pinnedIndex;
  }
}
