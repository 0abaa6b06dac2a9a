package io.kvorum.raft.snapshot;

import io.kvorum.common.Invariant;
import io.kvorum.raft.Ready.SnapshotRequest;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.snapshot.SnapshotStore.Extent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// An on-disk checkpoint and the members that still need it. A member needs it while a transfer is
/// in progress, or while the checkpoint is reserved for that member and the core has yet to offer
/// it, or while that member could resume an interrupted transfer. Mutable state is confined to the
/// `snapshots` thread, except where it says otherwise.
final class OutgoingSnapshot {
  private final SnapshotId id;
  private final Path directory;
  private final SnapshotMetadata metadata;
  private final Extent extent;
  private final List<SnapshotFile> files;
  private final Map<MemberId, Long> reservedUntilNanos = new TreeMap<>();
  private final Map<MemberId, Long> resumableUntilNanos = new TreeMap<>();
  private final Set<MemberId> receivers = new TreeSet<>();

  /// How many of the files each running transfer has finished with. Its own thread updates that.
  private final Map<MemberId, Integer> sentFiles = new ConcurrentHashMap<>();

  private final ReentrantLock deletionLock = new ReentrantLock();
  private volatile int deletedFiles;

  private OutgoingSnapshot(
      SnapshotId id,
      Path directory,
      SnapshotMetadata metadata,
      Extent extent,
      List<SnapshotFile> files) {
    this.id = id;
    this.directory = directory;
    this.metadata = metadata;
    this.extent = extent;
    this.files = List.copyOf(files);
  }

  /// Lists the files of the checkpoint in `directory`.
  static OutgoingSnapshot of(
      SnapshotId id, Path directory, SnapshotMetadata metadata, Extent extent) throws IOException {
    List<SnapshotFile> files = new ArrayList<>();
    try (Stream<Path> paths = Files.list(directory)) {
      for (Path path : paths.sorted().toList()) {
        files.add(new SnapshotFile(String.valueOf(path.getFileName()), Files.size(path)));
      }
    }
    return new OutgoingSnapshot(id, directory, metadata, extent, files);
  }

  SnapshotId id() {
    return id;
  }

  Path directory() {
    return directory;
  }

  SnapshotMetadata metadata() {
    return metadata;
  }

  Extent extent() {
    return extent;
  }

  long index() {
    return metadata.id().index();
  }

  List<SnapshotFile> files() {
    return files;
  }

  long sizeBytes() {
    return files.stream().mapToLong(SnapshotFile::sizeBytes).sum();
  }

  /// Whether this snapshot satisfies the request (raft-S1, raft-S2).
  boolean satisfies(SnapshotRequest request) {
    return isWhole()
        && index() >= request.minIndex()
        && metadata.configuration().members().contains(request.peer());
  }

  boolean isWhole() {
    return deletedFiles == 0;
  }

  /// Records that the transfer to `peer` needs none of the first `count` files. Thread-safe.
  void onFilesSent(MemberId peer, int count) {
    sentFiles.put(peer, count);
  }

  /// Deletes the files that every running transfer has sent, unless another is about to begin. They
  /// are links, which keep the store's replaced files on disk.
  void deleteSentFiles() throws IOException {
    int count =
        receivers.stream().mapToInt(peer -> sentFiles.getOrDefault(peer, 0)).min().orElse(0);
    if (reservedUntilNanos.isEmpty() && deletionLock.tryLock()) {
      try {
        for (int file = deletedFiles; file < count; file++) {
          deletedFiles = file + 1;
          Files.delete(directory.resolve(files.get(file).name()));
        }
      } finally {
        deletionLock.unlock();
      }
    }
  }

  /// Passes the directory to `reader` if it has all its files, and keeps them meanwhile.
  /// Thread-safe.
  void readIfWhole(Consumer<Path> reader) {
    deletionLock.lock();
    try {
      if (isWhole()) {
        reader.accept(directory);
      }
    } finally {
      deletionLock.unlock();
    }
  }

  /// Reserves the checkpoint for `peer` until `untilNanos`.
  void reserveFor(MemberId peer, long untilNanos) {
    reservedUntilNanos.put(peer, untilNanos);
  }

  /// Keeps the checkpoint until `untilNanos` at most, because `peer` may have some of its files.
  void onInterrupted(MemberId peer, long untilNanos) {
    resumableUntilNanos.put(peer, untilNanos);
  }

  boolean isResumableBy(MemberId peer) {
    return resumableUntilNanos.containsKey(peer);
  }

  boolean isReservedFor(MemberId peer) {
    return reservedUntilNanos.containsKey(peer);
  }

  boolean isBeingSentTo(MemberId peer) {
    return receivers.contains(peer);
  }

  void startTransfer(MemberId peer) {
    reservedUntilNanos.remove(peer);
    resumableUntilNanos.remove(peer);
    Invariant.check(receivers.add(peer), "snapshot %s is already being sent to %s", id, peer);
  }

  void finishTransfer(MemberId peer) {
    Invariant.check(receivers.remove(peer), "snapshot %s is not being sent to %s", id, peer);
    sentFiles.remove(peer);
  }

  boolean isNeeded(long nowNanos, Predicate<MemberId> isWorthResuming) {
    resumableUntilNanos.values().removeIf(until -> until - nowNanos <= 0);
    resumableUntilNanos.keySet().removeIf(isWorthResuming.negate());
    reservedUntilNanos.values().removeIf(until -> until - nowNanos <= 0);
    boolean isWanted = !reservedUntilNanos.isEmpty() || !resumableUntilNanos.isEmpty();
    return (isWanted && isWhole()) || !receivers.isEmpty();
  }
}
