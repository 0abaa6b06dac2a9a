package io.kvorum.backup;

import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.UnusableLogException;
import io.kvorum.replica.apply.LogReplayer;
import io.kvorum.replica.command.IncompatibleVersionException;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.LockFiles;
import io.kvorum.replica.data.SnapshotFiles;
import io.kvorum.replica.data.StoreAndLog;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.replica.limits.MemoryDefaults;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Creates a backup from a stopped member's files without modifying them (decision 18).
///
/// The database can lag behind the log, and the persisted commit index can lag behind acknowledged
/// writes. The entire log is therefore replayed, as with `--force-new-cluster`, on a scratch copy
/// next to the backup file.
///
/// @param logDirectory the Raft log directory, if it is outside the data directory
public record OfflineBackup(
    Path dataDirectory, Optional<Path> logDirectory, ByteProgress progress) {
  private static final String LOST_LOG_REMEDY =
      ". If the log is lost, 'kvorum snapshot save --without-log' saves the database alone";

  /// The number of log bytes read into memory at a time.
  private static final long READ_BATCH_BYTES = 4 << 20;

  /// Directory entries that are not copied. Copying `LOCK` would release the lock when the file is
  /// closed.
  private static final Set<String> EXCLUDED_ENTRIES =
      Set.of("LOCK", "tmp", "wal", DataDirectory.LOST_AND_FOUND, "importing");

  public OfflineBackup(Path dataDirectory, Optional<Path> logDirectory) {
    this(dataDirectory, logDirectory, ByteProgress.IGNORED);
  }

  /// Durably writes the backup, renaming it into place only when it is complete.
  ///
  /// @throws DataDirectoryException if the member is running or its files are unusable
  public void saveTo(Path file, LogOptions logOptions) throws IOException, DataDirectoryException {
    var unused = save(file, Optional.of(logOptions));
  }

  /// Like [#saveTo], for a member whose log is lost or damaged. The backup lacks the writes since
  /// the database was last flushed, which a graceful shutdown does.
  ///
  /// @return the revision of the backup
  public long saveDatabaseTo(Path file) throws IOException, DataDirectoryException {
    return save(file, Optional.empty());
  }

  /// @param logOptions empty to ignore the log
  private long save(Path file, Optional<LogOptions> logOptions)
      throws IOException, DataDirectoryException {
    Path memberDirectory = dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY);
    if (StoreIdentity.read(memberDirectory.resolve(StoreIdentity.FILE_NAME))
        .filter(identity -> identity.state() == StoreIdentity.State.MEMBER)
        .isEmpty()) {
      throw new DataDirectoryException(
          dataDirectory + " is not the data directory of a Kvorum member");
    }
    Path parent = Objects.requireNonNull(file.toAbsolutePath().getParent()).toRealPath();
    Path wal = logDirectory.orElse(memberDirectory.resolve("wal"));
    if (logOptions.isPresent() && !DataDirectory.hasEntries(wal)) {
      throw new DataDirectoryException(
          "no WAL found in " + wal + "; pass the member's --wal-dir" + LOST_LOG_REMEDY);
    }
    if (parent.startsWith(memberDirectory.toRealPath())
        || (FileOperations.exists(wal) && parent.startsWith(wal.toRealPath()))) {
      throw new DataDirectoryException(
          "cannot save a backup inside the member's data or WAL directory: " + parent);
    }
    progress.report(0, 0);
    Path scratch = Files.createTempDirectory(parent, "kvorum-save-");
    try {
      Path lock = memberDirectory.resolve("LOCK");
      try (FileChannel channel = FileChannel.open(lock, StandardOpenOption.READ)) {
        LockFiles.lockShared(channel, lock);
        copy(memberDirectory, scratch.resolve(DataDirectory.MEMBER_DIRECTORY));
        if (logOptions.isPresent()) {
          copy(wal, scratch.resolve(DataDirectory.MEMBER_DIRECTORY).resolve("wal"));
        }
      }
      Path tempFile = scratch.resolve("backup");
      long revision =
          logOptions.isPresent()
              ? replayAndSave(scratch, tempFile, logOptions.get())
              : saveDatabase(scratch, tempFile);
      FileOperations.renameDurably(tempFile, file);
      return revision;
    } catch (UnusableLogException e) {
      throw new DataDirectoryException(e.getMessage() + LOST_LOG_REMEDY);
    } catch (StoreOpenException | StorageException | IncompatibleVersionException e) {
      throw new DataDirectoryException(e);
    } finally {
      FileOperations.deleteTree(scratch);
    }
  }

  private long saveDatabase(Path scratch, Path file) throws IOException, DataDirectoryException {
    Path database = DataDirectory.database(scratch.resolve(DataDirectory.MEMBER_DIRECTORY));
    try (MvccStore store = MvccStore.open(database, storeOptions(scratch))) {
      return write(store, scratch, file);
    }
  }

  private long replayAndSave(Path scratch, Path file, LogOptions logOptions)
      throws IOException, DataDirectoryException {
    try (DataDirectory directory =
            DataDirectory.open(
                scratch,
                Optional.empty(),
                () -> {
                  throw new DataDirectoryException(
                      dataDirectory + " changed while it was being read");
                });
        StoreAndLog storage =
            StoreAndLog.open(
                directory,
                SnapshotFiles.open(directory),
                storeOptions(directory.tempDirectory()),
                logOptions)) {
      MvccStore store = storage.store();
      long lastIndex = storage.openedLog().recoveredLog().lastIndex();
      LogReplayer replayer = new LogReplayer(store);
      while (store.appliedIndex() < lastIndex) {
        replayer.apply(
            storage
                .openedLog()
                .log()
                .read(store.appliedIndex() + 1, lastIndex + 1, READ_BATCH_BYTES));
      }
      return write(store, directory.tempDirectory(), file);
    }
  }

  private static StoreOptions storeOptions(Path tempDirectory) {
    return StoreOptions.defaults()
        .withNativeBudgetBytes(MemoryDefaults.detect().storageBytes())
        .withNativeLibraryDirectory(tempDirectory);
  }

  private long write(MvccStore store, Path tempDirectory, Path file)
      throws IOException, DataDirectoryException {
    if (store.appliedIndex() == 0) {
      throw new DataDirectoryException(
          "the member in " + dataDirectory + " has not received any data yet");
    }
    new OnlineBackupSource(store, tempDirectory).writeTo(file, progress);
    return store.currentRevision();
  }

  private static void copy(Path from, Path to) throws IOException {
    PrivateFiles.createDirectories(to);
    try (Stream<Path> entries = Files.list(from)) {
      for (Path entry : entries.toList()) {
        String name = String.valueOf(entry.getFileName());
        if (EXCLUDED_ENTRIES.contains(name) || name.startsWith(DataDirectory.ETCD_ORIGINALS)) {
          continue;
        }
        if (Files.isDirectory(entry)) {
          copy(entry, to.resolve(name));
        } else if (name.endsWith(".sst") || name.endsWith(".blob")) {
          linkOrCopy(entry, to.resolve(name)); // these files are immutable
        } else {
          Files.copy(entry, to.resolve(name));
        }
      }
    }
  }

  private static void linkOrCopy(Path from, Path to) throws IOException {
    try {
      Files.createLink(to, from);
    } catch (FileSystemException e) {
      Files.copy(from, to);
    }
  }
}
