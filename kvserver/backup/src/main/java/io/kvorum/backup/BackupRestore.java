package io.kvorum.backup;

import io.kvorum.common.FileOperations;
import io.kvorum.common.Threads;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.MemberListFile;
import io.kvorum.replica.data.RestoreStagingArea;
import io.kvorum.replica.limits.MemoryDefaults;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.standby.FenceIds;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.RevisionBump;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.IntSummaryStatistics;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Creates a new member's data directory from a backup (decision 18).
///
/// Members restored from the same file, with the same initial cluster, revision, and bump, have
/// identical state and form one cluster.
///
/// @param toRevision the revision whose keys are restored, if not the backup's latest
/// @param revisionBump the amount added to the backup's latest revision, which clients may have
///   seen even if it is not restored. If non-zero, the store is also compacted at the new revision,
///   so that clients' watchers and caches detect the restore, and the cluster raises the revision
///   to the [floor][RevisionBump] when it forms
public record BackupRestore(
    Path file, DigestPolicy digest, OptionalLong toRevision, long revisionBump, Target target) {
  /// The log position of every restored member. Members bootstrapped without a backup start empty
  /// at (1, 1); a restored leader lacks the entry after that, so it sends them a snapshot
  /// (raft-M14).
  public static final EntryId RESTORED_ENTRY_ID = new EntryId(1, 2);

  /// The member to create.
  ///
  /// @param bootstrap the IDs and initial members of the new cluster
  /// @param logDirectory the Raft log directory, if it is outside the data directory
  public record Target(BootstrapInfo bootstrap, Path dataDirectory, Optional<Path> logDirectory) {
    /// Durably creates the member, or else nothing, and returns what `store` returns.
    public long create(long requiredBytes, LogOptions logOptions, StoreBuilder store)
        throws IOException, DataDirectoryException {
      Optional<Path> internalLogDir = relativeLogDirectory();
      Optional<Path> externalLogDir = internalLogDir.isPresent() ? Optional.empty() : logDirectory;
      try (RestoreStagingArea staging = RestoreStagingArea.open(dataDirectory, externalLogDir)) {
        Optional<Path> log =
            internalLogDir.map(staging.stagedDataDirectory()::resolve).or(() -> externalLogDir);
        long revision;
        checkFreeSpace(requiredBytes);
        try (DataDirectory directory =
            DataDirectory.open(staging.stagedDataDirectory(), log, () -> bootstrap)) {
          staging.markLogDirectory();
          revision = store.createIn(directory);
          createLog(directory, bootstrap, RESTORED_ENTRY_ID, logOptions);
          MemberListFile.update(directory, bootstrap.members());
        }
        staging.commit();
        return revision;
      } catch (StoreOpenException | StorageException e) {
        throw new DataDirectoryException(e);
      }
    }

    /// Returns the log directory relative to the data directory, if it is under `member`. Such a
    /// log is staged and moved into place along with the other files.
    private Optional<Path> relativeLogDirectory() {
      Path data = dataDirectory.toAbsolutePath().normalize();
      return logDirectory
          .map(log -> log.toAbsolutePath().normalize())
          .filter(log -> log.startsWith(data.resolve(DataDirectory.MEMBER_DIRECTORY)))
          .map(data::relativize);
    }

    /// Fails early if the disk is too small.
    private void checkFreeSpace(long requiredBytes) throws IOException, DataDirectoryException {
      long usableBytes = FileOperations.usableBytes(dataDirectory);
      if (usableBytes < requiredBytes) {
        throw new DataDirectoryException(
            "no space left in %s: the backup requires %d bytes, but only %d are available"
                .formatted(dataDirectory, requiredBytes, usableBytes));
      }
    }
  }

  /// Creates and closes a member's store at [#RESTORED_ENTRY_ID], and returns its revision.
  @FunctionalInterface
  public interface StoreBuilder {
    long createIn(DataDirectory directory) throws IOException;
  }

  /// Creates the member, which is durable on return. If this fails or the process is killed, no
  /// member is created.
  ///
  /// @param logOptions options for the new log
  /// @param progress called periodically with the number of bytes restored
  /// @return the store's current revision
  /// @throws CorruptBackupException if the file is not a complete backup
  /// @throws IOException if the backup does not contain `toRevision`, or on an I/O error
  /// @throws DataDirectoryException if the directories are unusable
  public long run(LogOptions logOptions, LongConsumer progress)
      throws IOException, DataDirectoryException {
    return run(logOptions, progress, ignored -> {});
  }

  /// Like [#run(LogOptions, LongConsumer)], and passes warnings for the operator to `warnings`.
  public long run(LogOptions logOptions, LongConsumer progress, Consumer<String> warnings)
      throws IOException, DataDirectoryException {
    if (toRevision.isPresent()) {
      checkContains(toRevision.getAsLong());
    }
    return target.create(
        Files.size(file),
        logOptions,
        directory -> {
          try (BackupFile backup = BackupFile.open(file, digest)) {
            try {
              return restoreStore(
                  directory,
                  target.bootstrap(),
                  backup,
                  toRevision,
                  revisionBump,
                  progress,
                  warnings);
            } finally {
              backup.awaitDigestCheck();
            }
          }
        });
  }

  /// Fails before anything is written. The digest is checked later, along with the restore.
  private void checkContains(long revision) throws IOException {
    try (BackupFile backup = BackupFile.open(file, DigestPolicy.IGNORED)) {
      long oldest = Math.max(1, backup.compactedRevision());
      long latest = backup.latestRevision();
      if (revision < oldest || revision > latest) {
        throw new RevisionNotInBackupException(revision, oldest, latest);
      }
    }
  }

  /// Creates the log for a store that is at `applied`, which completes the data directory.
  public static void createLog(
      DataDirectory directory, BootstrapInfo bootstrapInfo, EntryId applied, LogOptions logOptions)
      throws IOException {
    directory.pin().check();
    SegmentedLog.create(
        DirectoryFiles.openDirectory(directory.wal()),
        directory.identity().toLogIdentity(),
        logOptions,
        new SnapshotMetadata(applied, ClusterState.toConfiguration(bootstrapInfo.members())));
    directory.markBootstrapped();
  }

  /// Returns the options for loading a store.
  public static StoreOptions storeOptions(DataDirectory directory) {
    return StoreOptions.defaults()
        .withNativeBudgetBytes(MemoryDefaults.detect().storageBytes())
        .withNativeLibraryDirectory(directory.tempDirectory())
        .withFlushBytes(Long.MAX_VALUE); // flushed on close
  }

  /// Creates the store from a backup and returns its current revision.
  public static long restoreStore(
      DataDirectory directory,
      BootstrapInfo bootstrapInfo,
      BackupFile backup,
      OptionalLong toRevision,
      long revisionBump,
      LongConsumer progress,
      Consumer<String> warnings)
      throws IOException {
    long lastRevision = toRevision.orElse(backup.latestRevision());
    long compacted =
        revisionBump == 0 ? backup.compactedRevision() : backup.latestRevision() + revisionBump;
    IntSummaryStatistics keySizes = new IntSummaryStatistics();
    try (BackgroundRead<Long> fingerprint =
            new BackgroundRead<>(
                Threads.threadPerTask("fingerprint-backup"),
                () -> backup.fingerprint(compacted, lastRevision));
        MvccStore store =
            StoreRestorer.create(
                directory.database(),
                storeOptions(directory),
                backup,
                new StoreRestorer.Revisions(compacted, lastRevision),
                RESTORED_ENTRY_ID.index(),
                progress,
                keySizes)) {
      if (keySizes.getMax() > RequestSizes.DEFAULT_MAX_KEY_BYTES) {
        warnings.accept(
            "the backup has keys of up to %d bytes; they are restored, but writing them again requires --max-key-bytes=%d on every member"
                .formatted(keySizes.getMax(), keySizes.getMax()));
      }
      if (FenceIds.isFenced(new EtcdDatabase(backup).alarms())) {
        warnings.accept(
            "a standby had fenced this cluster, and the restored one is not fenced; if that standby was promoted, it has newer data, and only one of them may take writes");
      }
      ApplyBatch batch = store.newBatch();
      // Drop the backup's alarms, which refer to members of another cluster.
      if (revisionBump == 0) {
        ClusterState.bootstrap(batch, bootstrapInfo.members(), fingerprint.get());
      } else {
        ClusterState.bootstrapWithBump(batch, bootstrapInfo.members(), fingerprint.get());
      }
      batch.commit(RESTORED_ENTRY_ID.index(), RESTORED_ENTRY_ID.term());
      return store.currentRevision();
    }
  }
}
