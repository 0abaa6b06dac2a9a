package io.kvorum.replica.data;

import io.kvorum.common.DirectoryPin;
import io.kvorum.common.FileOperations;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.LogOptions.SyncMode;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.log.UnusableLogException;
import io.kvorum.raft.peer.Boot;
import io.kvorum.raft.peer.KnownPeers;
import io.kvorum.raft.recovery.TermHistory.Position;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Optional;

/// An existing data directory that is locked but not open, while the member finds out whether it
/// may use it (decision 16).
public final class LockedDirectory implements AutoCloseable {
  private final Path memberDirectory;
  private final Path wal;
  private final FileChannel lockFile;
  private final DirectoryPin pin;

  private LockedDirectory(Path memberDirectory, Path wal, FileChannel lockFile) throws IOException {
    this.memberDirectory = memberDirectory;
    this.wal = wal;
    this.lockFile = lockFile;
    this.pin = DataDirectory.pinLocked(memberDirectory, wal, SyncMode.ALWAYS);
  }

  /// Locks the data directory, and finishes quarantining it if that was interrupted.
  ///
  /// @return empty if no member has ever used it
  /// @throws DataDirectoryException if it is in use
  public static Optional<LockedDirectory> lock(Path dataDirectory, Path wal)
      throws IOException, DataDirectoryException {
    Path memberDirectory = dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY);
    if (!FileOperations.isDirectory(memberDirectory)) {
      return Optional.empty();
    }
    FileChannel lockFile = LockFiles.lock(memberDirectory.resolve(DataDirectory.LOCK));
    try {
      new StaleFiles(memberDirectory, wal).resume();
      return Optional.of(new LockedDirectory(memberDirectory, wal, lockFile));
    } catch (Throwable failure) {
      lockFile.close();
      throw failure;
    }
  }

  /// Returns the pin on the directories that were locked.
  public DirectoryPin pin() {
    return pin;
  }

  /// Returns the identity, or empty if the directory has not been bootstrapped.
  ///
  /// @throws DataDirectoryException if the file is corrupt or has another format
  public Optional<StoreIdentity> identity() throws IOException, DataDirectoryException {
    return StoreIdentity.read(memberDirectory.resolve(StoreIdentity.FILE_NAME))
        .filter(identity -> identity.state() == StoreIdentity.State.MEMBER);
  }

  /// Returns the latest start, as the member has presented it to its peers.
  public Boot boot(StoreIdentity identity) throws IOException {
    return knownPeers(identity).boot();
  }

  /// Returns the last entry that the log knows to be committed, or [Position#NONE] if the log is
  /// lost or damaged. Reads the whole log.
  public Position lastCommitted(StoreIdentity identity) throws IOException {
    try {
      return SegmentedLog.readLastCommitted(
          DirectoryFiles.openDirectory(wal), identity.toLogIdentity());
    } catch (UnusableLogException e) {
      return Position.NONE;
    }
  }

  public KnownPeers knownPeers(StoreIdentity identity) throws IOException {
    return KnownPeers.open(DirectoryFiles.openDirectory(memberDirectory), identity.storeUuid());
  }

  /// Creates the [RollbackMarker], unless another volume has taken the directory's place.
  public void markRolledBack() throws IOException {
    pin.check();
    new RollbackMarker(memberDirectory.resolveSibling("")).create();
  }

  /// Durably moves the member's files out of the way, so that the directory counts as empty.
  ///
  /// @return the name of the subdirectory that now holds them, in both the member directory and the
  ///   log directory
  public String quarantine() throws IOException {
    pin.check();
    return new StaleFiles(memberDirectory, wal).quarantine();
  }

  @Override
  public void close() throws IOException {
    lockFile.close();
  }
}
