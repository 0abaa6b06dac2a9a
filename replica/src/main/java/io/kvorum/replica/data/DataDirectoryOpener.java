package io.kvorum.replica.data;

import static io.kvorum.replica.data.DataDirectory.ETCD_GUARD_FILE;
import static io.kvorum.replica.data.DataDirectory.LOST_AND_FOUND;
import static io.kvorum.replica.data.DataDirectory.WAL;
import static io.kvorum.replica.data.DataDirectory.database;
import static io.kvorum.replica.data.DataDirectory.entries;
import static io.kvorum.replica.data.DataDirectory.hasEntries;

import io.kvorum.common.DirectoryChangedException;
import io.kvorum.common.DirectoryPin;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.LogFiles;
import io.kvorum.raft.log.LogOptions.SyncMode;
import io.kvorum.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Checks and locks a [DataDirectory], and starts its initialization if it is new.
record DataDirectoryOpener(Path dataDirectory, Path memberDirectory, Path wal, SyncMode syncMode) {
  private static final Logger log = LoggerFactory.getLogger(DataDirectoryOpener.class);

  DataDirectory open(DataDirectory.Bootstrapper bootstrapper)
      throws IOException, DataDirectoryException {
    prepare();
    FileChannel lockFile = LockFiles.lock(memberDirectory.resolve(DataDirectory.LOCK));
    try {
      return openLocked(lockFile, bootstrapper);
    } catch (Throwable failure) {
      lockFile.close();
      throw failure;
    }
  }

  private void prepare() throws IOException, DataDirectoryException {
    if (!FileOperations.exists(dataDirectory)) {
      var unused = DirectoryFiles.openDirectory(dataDirectory, syncMode);
    }
    if (!Files.isDirectory(dataDirectory)) {
      throw new DataDirectoryException("data directory " + dataDirectory + " is not a directory");
    }
    if (FileOperations.exists(dataDirectory.resolve("proxy"))) {
      throw new DataDirectoryException(
          "data directory " + dataDirectory + " contains v2 proxy data, which is not supported");
    }
    if (FileOperations.exists(dataDirectory.resolve(RestoreStagingArea.NAME))
        && !FileOperations.exists(memberDirectory)) {
      throw new DataDirectoryException(
          "data directory "
              + dataDirectory
              + " is incomplete because a restore was interrupted; rerun the restore");
    }
    try (Stream<Path> entries = Files.list(dataDirectory)) {
      entries
          .filter(entry -> !entry.equals(memberDirectory) && !entry.endsWith(LOST_AND_FOUND))
          .sorted()
          .forEach(entry ->
              log.atWarn()
                  .addKeyValue("path", entry)
                  .log("found invalid file under data directory"));
    }
    if (!FileOperations.exists(memberDirectory)) {
      var unused = DirectoryFiles.openDirectory(memberDirectory, syncMode);
    }
  }

  private DataDirectory openLocked(FileChannel lockFile, DataDirectory.Bootstrapper bootstrapper)
      throws IOException, DataDirectoryException {
    DirectoryPin pin = DataDirectory.pinLocked(memberDirectory, wal, syncMode);
    new StaleFiles(memberDirectory, wal).resume();
    requireDirectories();
    Optional<StoreIdentity> existing = readIdentity();
    DataDirectory directory;
    if (existing.isEmpty() || existing.get().state() == StoreIdentity.State.BOOTSTRAPPING) {
      BootstrapInfo bootstrap = beginBootstrap(existing, pin, bootstrapper);
      StoreIdentity identity =
          new StoreIdentity(
              bootstrap.clusterId(),
              bootstrap.self(),
              UUID.randomUUID(),
              StoreIdentity.State.BOOTSTRAPPING);
      directory =
          new DataDirectory(
              memberDirectory, wal, lockFile, pin, syncMode, identity, Optional.of(bootstrap));
      identity.writeTo(directory.files(memberDirectory));
    } else {
      directory =
          new DataDirectory(
              memberDirectory, wal, lockFile, pin, syncMode, existing.get(), Optional.empty());
      requireLogAndDatabase(directory);
      Files.deleteIfExists(wal.resolve(RestoreStagingArea.NAME)); // it lets a restore clear the log
    }
    FileOperations.deleteTree(directory.tempDirectory());
    PrivateFiles.createDirectories(directory.tempDirectory());
    createEtcdGuardFile(directory, wal);
    createEtcdGuardFile(directory, memberDirectory.resolve(WAL)); // etcd's default location
    restrictPermissions();
    return directory;
  }

  private Optional<StoreIdentity> readIdentity() throws IOException, DataDirectoryException {
    return StoreIdentity.read(memberDirectory.resolve(StoreIdentity.FILE_NAME));
  }

  /// Determines the member and cluster, and deletes the files of an interrupted bootstrap.
  private BootstrapInfo beginBootstrap(
      Optional<StoreIdentity> existing, DirectoryPin pin, DataDirectory.Bootstrapper bootstrapper)
      throws IOException, DataDirectoryException {
    checkNoOrphanedData(existing);
    BootstrapInfo bootstrap = bootstrapper.resolve();
    // That can take any amount of time, in which the real files may have arrived.
    pin.check();
    if (!readIdentity().equals(existing)) {
      throw new DirectoryChangedException(memberDirectory);
    }
    checkNoOrphanedData(existing);
    if (existing.isPresent()) {
      log.atWarn().log("data directory was only partially initialized; reinitializing it");
      for (String name : entries(wal).stream().sorted().toList()) { // etcd's guard file stays
        FileOperations.deleteTree(wal.resolve(name));
      }
      FileOperations.deleteTree(database(memberDirectory));
    }
    return bootstrap;
  }

  /// Fails if the log or database path is not a directory. A member never creates such a file, and
  /// bootstrapping would delete it.
  private void requireDirectories() throws IOException, DataDirectoryException {
    for (Path requiredPath : List.of(wal, database(memberDirectory))) {
      if (FileOperations.exists(requiredPath) && !Files.isDirectory(requiredPath)) {
        throw new DataDirectoryException(
            "data directory cannot be used: " + requiredPath + " is not a directory");
      }
    }
  }

  /// Fails if there is a log or database, other than that of an interrupted bootstrap, but no
  /// identity file, which means that the directory is corrupt or belongs to another application.
  private void checkNoOrphanedData(Optional<StoreIdentity> existing)
      throws IOException, DataDirectoryException {
    if (existing.isPresent()
        && SegmentedLog.isUnused(
            DirectoryFiles.openDirectory(wal), entries(wal), existing.get().toLogIdentity())) {
      return;
    }
    for (Path requiredPath : List.of(wal, database(memberDirectory))) {
      if (hasEntries(requiredPath)) {
        String message =
            "data directory has "
                + requiredPath
                + " but no identity file for it; a volume is missing, or the directory is corrupt"
                + " or belongs to another application";
        throw FileOperations.exists(wal.resolve(ETCD_GUARD_FILE))
            ? DataDirectoryException.stale(message)
            : new DataDirectoryException(message);
      }
    }
  }

  private static void requireLogAndDatabase(DataDirectory directory)
      throws IOException, DataDirectoryException {
    String incomplete = "data directory is incomplete: %s is missing or empty";
    if (!hasEntries(directory.wal())) {
      throw DataDirectoryException.stale(incomplete.formatted(directory.wal()));
    }
    if (!hasEntries(directory.database()) && !new DamageMarker(directory.path()).exists()) {
      throw new DataDirectoryException(
          StorageException.corruption("%s", incomplete.formatted(directory.database())));
    }
  }

  /// Durably creates a log directory and its guard file if they do not exist.
  private static void createEtcdGuardFile(DataDirectory directory, Path logDirectory)
      throws IOException {
    if (!FileOperations.exists(logDirectory.resolve(ETCD_GUARD_FILE))) {
      LogFiles files = directory.files(logDirectory);
      files.create(ETCD_GUARD_FILE).close();
      files.forceDirectory();
    }
  }

  /// Makes an existing log directory accessible only to its owner. Its segments could be
  /// world-readable, and with `--wal-dir` they are not protected by the permissions on `member`.
  private void restrictPermissions() {
    try {
      PrivateFiles.restrict(wal);
    } catch (IOException e) {
      log.atWarn().addKeyValue("error", e).log("failed to set log directory permissions to 700");
    }
  }
}
