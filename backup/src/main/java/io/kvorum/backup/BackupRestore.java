package io.kvorum.backup;

import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.rocks.StorageFailure;
import io.kvorum.mvcc.rocks.StoreUnusable;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.SnapshotMarker;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataFailure;
import io.kvorum.replica.data.Foundation;
import io.kvorum.replica.data.RestoreFolder;
import io.kvorum.replica.limits.MemoryShares;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.LongConsumer;

/// Creates the data directory of a new member from a backup (decision 33).
///
/// All members that are restored from the same file, with the same cluster and the same raise, have
/// the same state, and form one cluster.
///
/// @param revisionRaise by how much the newest revision rises. If it is not 0, the store is
///   compacted there, so that watchers and caches of clients notice that something has happened
public record BackupRestore(Path file, DigestRule digest, long revisionRaise, Target target) {
  /// The largest raise. With it, revisions still have room to grow.
  public static final long MOST_RAISE = 1L << 61;

  /// The entry whose state every restored member has. Founders without a backup begin with the
  /// empty state at (1, 1). A restored leader sends them a snapshot, because it does not have the
  /// entry after that one (raft-M14).
  private static final EntryId RESTORED = new EntryId(1, 2);

  /// The member that is created.
  ///
  /// @param bootstrap the IDs and the initial members of the new cluster
  /// @param logDirectory the directory of the Raft log, if it is not inside the data directory
  public record Target(Foundation bootstrap, Path dataDirectory, Optional<Path> logDirectory) {}

  /// Creates the member, durably on return. If this fails or the process is killed, there is no
  /// member.
  ///
  /// @param logOptions how the log is created
  /// @param progress is told from time to time how many bytes of the file were restored
  /// @return the newest revision of the store
  /// @throws io.kvorum.backup.DamagedBackup if the file is no complete backup
  /// @throws DataFailure if the directories cannot be used
  public long run(LogOptions logOptions, LongConsumer progress) throws IOException, DataFailure {
    Foundation foundation = target.bootstrap();
    Optional<Path> innerLog = logInsideMember();
    Optional<Path> outerLog = innerLog.isPresent() ? Optional.empty() : target.logDirectory();
    try (RestoreFolder folder = RestoreFolder.open(target.dataDirectory(), outerLog)) {
      Optional<Path> log = innerLog.map(folder.unfinished()::resolve).or(() -> outerLog);
      long revision;
      requireSpace();
      try (BackupFile backup = BackupFile.open(file, digest);
          DataDirectory directory =
              DataDirectory.open(folder.unfinished(), log, () -> foundation)) {
        folder.claimLog();
        try {
          revision = fill(directory, foundation, backup, revisionRaise, progress);
        } finally {
          backup.requireDigest();
        }
        createLog(directory, foundation, logOptions);
      }
      folder.complete();
      return revision;
    } catch (StoreUnusable | StorageFailure e) {
      throw new DataFailure(e);
    }
  }

  /// The log directory relative to the data directory, if it is inside `member`. Such a log is
  /// created with the other files, and moves into place with them.
  private Optional<Path> logInsideMember() {
    Path data = target.dataDirectory().toAbsolutePath().normalize();
    return target
        .logDirectory()
        .map(log -> log.toAbsolutePath().normalize())
        .filter(log -> log.startsWith(data.resolve(DataDirectory.MEMBER)))
        .map(data::relativize);
  }

  /// Refuses a disk that cannot even hold a copy of the file.
  private void requireSpace() throws IOException, DataFailure {
    long needed = Files.size(file);
    long usable = Files.getFileStore(target.dataDirectory()).getUsableSpace();
    if (usable < needed) {
      throw new DataFailure(
          "no space left in %s: the backup has %d bytes, and only %d are free"
              .formatted(target.dataDirectory(), needed, usable));
    }
  }

  /// Creates the log that follows a restored store. This completes the directory.
  static void createLog(DataDirectory directory, Foundation foundation, LogOptions logOptions)
      throws IOException {
    SegmentedLog.create(
        DirectoryFiles.at(directory.wal()),
        directory.identity().ofLog(),
        logOptions,
        new SnapshotMarker(RESTORED, ClusterState.votersOf(foundation.members())));
    directory.founded();
  }

  /// Creates the store from a backup, and returns its newest revision.
  static long fill(
      DataDirectory directory,
      Foundation foundation,
      BackupFile backup,
      long revisionRaise,
      LongConsumer progress)
      throws IOException {
    StoreOptions options =
        StoreOptions.defaults()
            .withNativeBudgetBytes(MemoryShares.ofMachine().storageBytes())
            .withNativeLibraryDirectory(directory.temporary())
            .withFlushBytes(Long.MAX_VALUE); // it is flushed when it is closed
    long compacted =
        revisionRaise == 0 ? backup.compactedRevision() : backup.newestRevision() + revisionRaise;
    try (MvccStore store =
        RestoredStore.create(
            directory.database(), options, backup, compacted, RESTORED.index(), progress)) {
      ApplyBatch batch = store.newBatch();
      // The alarms of the backup are dropped: they describe members of another cluster.
      ClusterState.found(batch, foundation.members());
      ClusterState.putBackupFingerprint(batch, backup.fingerprint(compacted));
      batch.commit(RESTORED.index(), RESTORED.term());
      return store.head();
    }
  }
}
