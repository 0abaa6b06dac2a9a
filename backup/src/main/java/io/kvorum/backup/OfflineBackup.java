package io.kvorum.backup;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.rocks.StorageFailure;
import io.kvorum.mvcc.rocks.StoreUnusable;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.PrivateFiles;
import io.kvorum.raft.snapshot.SnapshotFolder;
import io.kvorum.replica.apply.LogReplay;
import io.kvorum.replica.command.ProgramOutdated;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataFailure;
import io.kvorum.replica.data.SnapshotFiles;
import io.kvorum.replica.data.StateAndLog;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.replica.limits.MemoryShares;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Writes a backup from the files of a stopped member, without changing them (decision 45).
///
/// The database may lag behind the log, and the stored commit index behind the acknowledged writes.
/// So the whole log is replayed, as `--force-new-cluster` does, on a scratch copy next to the
/// backup.
///
/// @param logDirectory the directory of the Raft log, if it is not inside the data directory
public record OfflineBackup(Path dataDirectory, Optional<Path> logDirectory) {
  /// How much of the log is in memory at a time.
  private static final long READ_BYTES = 4 << 20;

  /// Entries that are not copied. Closing a copied `LOCK` would also release the lock on it.
  private static final Set<String> SKIPPED =
      Set.of("LOCK", "tmp", "wal", DataDirectory.LOST_AND_FOUND, EtcdImport.IN_PROGRESS);

  /// Writes the backup durably. The file gets its name only when it is complete.
  ///
  /// @throws DataFailure if the member is running, or if its files cannot be used
  public void saveTo(Path file, LogOptions logOptions) throws IOException, DataFailure {
    Path member = dataDirectory.resolve(DataDirectory.MEMBER);
    if (StoreIdentity.read(member.resolve(StoreIdentity.FILE_NAME))
        .filter(identity -> identity.state() == StoreIdentity.State.MEMBER)
        .isEmpty()) {
      throw new DataFailure(dataDirectory + " is not the data directory of a Kvorum member");
    }
    Path parent = Objects.requireNonNull(file.toAbsolutePath().getParent()).toRealPath();
    Path wal = logDirectory.orElse(member.resolve("wal"));
    if (!DataDirectory.hasEntries(wal)) {
      throw new DataFailure("there is no log in " + wal + "; pass the member's --wal-dir");
    }
    if (parent.startsWith(member.toRealPath()) || parent.startsWith(wal.toRealPath())) {
      throw new DataFailure("cannot save a backup among the member's own files, in " + parent);
    }
    Path scratch = Files.createTempDirectory(parent, "kvorum-save-");
    try {
      Path lock = member.resolve("LOCK");
      try (FileChannel channel = FileChannel.open(lock, StandardOpenOption.READ)) {
        DataDirectory.lockShared(channel, lock);
        copy(member, scratch.resolve(DataDirectory.MEMBER));
        copy(wal, scratch.resolve(DataDirectory.MEMBER).resolve("wal"));
      }
      Path part = scratch.resolve("backup");
      replayAndSave(scratch, part, logOptions);
      Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
      DataDirectory.syncDirectory(parent);
    } catch (StoreUnusable | StorageFailure | ProgramOutdated e) {
      throw new DataFailure(e);
    } finally {
      SnapshotFolder.deleteTree(scratch);
    }
  }

  private void replayAndSave(Path scratch, Path file, LogOptions logOptions)
      throws IOException, DataFailure {
    try (DataDirectory directory =
            DataDirectory.open(
                scratch,
                Optional.empty(),
                () -> {
                  throw new DataFailure(dataDirectory + " changed while it was being read");
                });
        StateAndLog opened =
            StateAndLog.open(
                directory,
                SnapshotFiles.open(directory),
                StoreOptions.defaults()
                    .withNativeBudgetBytes(MemoryShares.ofMachine().storageBytes())
                    .withNativeLibraryDirectory(directory.temporary()),
                logOptions)) {
      MvccStore store = opened.store();
      long lastIndex = opened.recovery().recovered().lastIndex();
      LogReplay replay = new LogReplay(store);
      while (store.appliedIndex() < lastIndex) {
        replay.apply(
            opened.recovery().log().read(store.appliedIndex() + 1, lastIndex + 1, READ_BYTES));
      }
      if (store.appliedIndex() == 0) {
        throw new DataFailure("the member in " + dataDirectory + " has not received any data yet");
      }
      new StoreBackups(store, directory.temporary()).writeTo(file);
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    PrivateFiles.createDirectories(to);
    try (Stream<Path> entries = Files.list(from)) {
      for (Path entry : entries.toList()) {
        String name = String.valueOf(entry.getFileName());
        if (SKIPPED.contains(name) || name.startsWith(EtcdImport.ORIGINAL)) {
          continue;
        }
        if (Files.isDirectory(entry)) {
          copy(entry, to.resolve(name));
        } else if (name.endsWith(".sst")) {
          linkOrCopy(entry, to.resolve(name)); // RocksDB never modifies these
        } else {
          Files.copy(entry, to.resolve(name));
        }
      }
    }
  }

  private static void linkOrCopy(Path from, Path to) throws IOException {
    try {
      Files.createLink(to, from);
    } catch (FileSystemException otherFileSystem) {
      Files.copy(from, to);
    }
  }
}
