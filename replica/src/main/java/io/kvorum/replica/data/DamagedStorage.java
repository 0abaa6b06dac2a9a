package io.kvorum.replica.data;

import io.kvorum.common.FileOperations;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.OfflineLog;
import io.kvorum.raft.peer.KnownPeers;
import io.kvorum.raft.peer.PeerIdentity;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.StateReplacement;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.raft.snapshot.SnapshotDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The open files of a member whose store has a [DamageMarker]: everything but the database, which
/// is never read. The marker outlives every step of [#install], so after a crash the repair simply
/// starts over (raft-S11).
///
/// Only the thread that opens it may install a snapshot or close it.
public final class DamagedStorage implements AutoCloseable {
  private final DataDirectory directory;
  private final DamageMarker marker;
  private final KnownPeers knownPeers;
  private final SnapshotFiles snapshots;
  private final OfflineLog log;
  private final Incarnation incarnation;

  private DamagedStorage(DataDirectory directory, LogOptions logOptions) throws IOException {
    this.directory = directory;
    this.incarnation = IncarnationFile.read(directory.path(), directory.wal());
    this.marker = new DamageMarker(directory.path());
    this.knownPeers =
        KnownPeers.open(
            directory.files(directory.knownPeersDirectory()), directory.identity().storeUuid());
    this.snapshots = SnapshotFiles.open(directory);
    snapshotDirectory().deleteReceivedUpTo(Long.MAX_VALUE); // no source has verified them
    this.log =
        OfflineLog.open(
            directory.files(directory.wal()), directory.identity().toLogIdentity(), logOptions);
  }

  /// Locks the data directory and recovers the log.
  public static DamagedStorage open(Path dataDirectory, Path logDirectory, LogOptions logOptions)
      throws IOException, DataDirectoryException {
    DataDirectory directory =
        DataDirectory.open(
            dataDirectory,
            Optional.of(logDirectory),
            logOptions.syncMode(),
            () -> {
              throw new DataDirectoryException(dataDirectory + " has no member to repair");
            });
    try {
      return new DamagedStorage(directory, logOptions);
    } catch (Throwable failure) {
      directory.close();
      throw failure;
    }
  }

  /// Returns the identity presented to peers.
  public PeerIdentity identity() {
    StoreIdentity identity = directory.identity();
    return new PeerIdentity(
            identity.clusterId(), identity.memberId(), identity.storeUuid(), log.bootEpoch())
        .withIncarnation(incarnation);
  }

  /// Returns what the log alone shows of the member's history.
  public TermHistory history() {
    return TermHistory.startingAt(log.lastCommitted());
  }

  public StoreIdentity storeIdentity() {
    return directory.identity();
  }

  public KnownPeers knownPeers() {
    return knownPeers;
  }

  public SnapshotDirectory snapshotDirectory() {
    return snapshots.snapshotDirectory();
  }

  /// Returns the lowest index that a snapshot should have.
  public long minSnapshotIndex() {
    return log.commitIndex();
  }

  /// Throws if another volume has taken the place of the damaged one.
  public void checkUnchanged() throws IOException {
    directory.pin().check();
  }

  /// Checks a received snapshot; see [io.kvorum.raft.snapshot.SnapshotTarget#verify].
  public void verify(Path snapshot, SnapshotMetadata expected) throws IOException {
    StoreSnapshots.verify(snapshot, expected, directory.tempDirectory());
  }

  /// Makes a received snapshot the member's state, and removes the marker.
  ///
  /// @param sourceTerm the term in the sender's offer
  /// @return the directory that now holds the damaged database, or empty if the snapshot is too old
  public Optional<Path> install(SnapshotMetadata snapshot, long sourceTerm, Instant now)
      throws IOException {
    checkUnchanged();
    if (log.prepareFor(snapshot, sourceTerm) == StateReplacement.REJECT_SNAPSHOT) {
      snapshotDirectory().deleteReceivedUpTo(snapshot.id().index());
      return Optional.empty();
    }
    // The database with the highest index is the current one, and the snapshot's can be lower.
    List<Path> databases = directory.databases();
    for (Path obsolete : databases.subList(0, databases.size() - 1)) {
      FileOperations.deleteTree(obsolete);
    }
    marker.quarantine(databases.getLast());
    SnapshotConfirmation.write(directory, snapshot.id().index()); // the source had it confirmed
    snapshots.moveIntoPlace(snapshot.id());
    marker.prune();
    return Optional.of(marker.markRepaired(now));
  }

  @Override
  public void close() throws IOException {
    try (directory) {
      log.close();
    }
  }
}
