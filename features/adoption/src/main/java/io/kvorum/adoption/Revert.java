package io.kvorum.adoption;

import io.kvorum.backup.BackupFile;
import io.kvorum.backup.BackupVerifier;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.backup.EtcdDatabase;
import io.kvorum.backup.OfflineBackup;
import io.kvorum.common.DiskBudget;
import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.CheckpointMetadata;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.peer.KnownPeers;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.replica.data.AdoptionRecord;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.IncarnationFile;
import io.kvorum.replica.data.LockedDirectory;
import io.kvorum.replica.data.RollbackMarker;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.replica.proto.peer.RevertRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/// Hands a stopped member's data directory back to etcd, for `kvorum snapshot revert` (decision
/// 29). There are three ways:
///
/// - [#tryCancelSwitch] puts etcd's original files back, if the member has stored nothing since the
///   adoption.
/// - [#toBackup] writes new files for etcd from a backup, which must be the same for all members.
/// - [#toOwnState] does the same for a cluster with one member, and takes the backup itself.
///
/// Each member is reverted on its own, yet the cluster must not lose an acknowledged write. Every
/// such write is in the logs of a quorum, so it is enough that each member refuses any state that
/// is behind its own log. For example, if A and B have acknowledged entry 90, a backup from C that
/// ends at 89 is accepted only by C, which cannot form a quorum in etcd.
///
/// With a backup, Kvorum's files are quarantined, after their identity and last entry have been
/// saved in a [RevertRecord]. From then on, neither server starts until etcd's files are complete.
/// The record allows the command to be repeated, even with another backup, until etcd has used
/// them.
public final class Revert {
  private final EtcdDirectory files;

  /// @param logDirectory the Raft log directory, if it is outside the data directory
  public Revert(Path dataDirectory, Optional<Path> logDirectory) {
    Path defaultWal = dataDirectory.resolve(DataDirectory.MEMBER_DIRECTORY).resolve("wal");
    this.files = new EtcdDirectory(dataDirectory, logDirectory.orElse(defaultWal));
  }

  /// Gives etcd the state in `backup`, which must be at least as up to date as this member's log.
  ///
  /// @return the revision of the backup
  public long toBackup(Path backup) throws IOException, DataDirectoryException {
    try (LockedDirectory directory = lock();
        BackupFile file = BackupFile.open(backup, DigestPolicy.IGNORED)) {
      Optional<StoreIdentity> identity = directory.identity();
      RevertRecord member = identity.isPresent() ? createRecord(identity.get()) : readRecord();
      var unused = BackupVerifier.verify(backup, DigestPolicy.REQUIRED);
      EtcdDatabase database = new EtcdDatabase(file);
      checkBackup(database, member);
      directory.pin().check();
      if (identity.isPresent()) {
        EtcdDirectory.write(files.revertRecord(), member.toByteString());
        var unusedName = directory.quarantine();
      }
      removeUnusedWal();
      EtcdExporter.export(database, member, files);
      files.removeGuard();
      return file.latestRevision();
    }
  }

  /// Puts etcd's original files back, provided that the member has stored no entry beyond the
  /// adopted log. If a quorum of members can do this, Kvorum has not acknowledged any write.
  ///
  /// @return false if the member has stored such an entry, or if there is no adoption to cancel
  public boolean tryCancelSwitch() throws IOException, DataDirectoryException {
    try (LockedDirectory directory = lock()) {
      Optional<StoreIdentity> identity = directory.identity();
      Optional<EntryId> adopted = AdoptionRecord.adoptedEntry(files.dataDirectory());
      boolean isUnused =
          identity.isEmpty()
              ? files.isImporting()
              : adopted.isPresent()
                  && files.hasOriginals()
                  && lastEntry(identity.get()).compareTo(adopted.get()) <= 0;
      if (!isUnused) {
        return false;
      }
      directory.pin().check();
      if (adopted.isPresent() || files.hasKvorumFiles()) {
        files.stageOriginals();
        var unusedName = directory.quarantine();
      }
      files.enableEtcd();
      return true;
    }
  }

  /// Throws if a peer has reported that this member's volume was rolled back. Such a member has
  /// forgotten entries that it acknowledged, so it must not count toward the quorum that accepts a
  /// backup.
  private void checkNotRejected(StoreIdentity identity) throws IOException, DataDirectoryException {
    KnownPeers peers =
        KnownPeers.open(DirectoryFiles.openDirectory(files.member()), identity.storeUuid());
    if (new RollbackMarker(files.dataDirectory()).exists()
        || peers.all().values().stream().anyMatch(KnownPeers.KnownPeer::rejects)) {
      throw new DataDirectoryException(
          "a peer has reported that this member's volume was rolled back; revert the other members, and replace this one once etcd is running");
    }
  }

  /// Returns the last entry that the member has logged or applied. The store can be ahead of the
  /// log if the log's volume has been rolled back.
  private EntryId lastEntry(StoreIdentity identity) throws IOException, DataDirectoryException {
    checkNotRejected(identity);
    EntryId logged =
        SegmentedLog.readLast(DirectoryFiles.openDirectory(files.wal()), identity.toLogIdentity());
    Path scratch = Files.createTempDirectory(files.member(), "inspecting-");
    try {
      CheckpointMetadata store =
          CheckpointMetadata.inspect(DataDirectory.database(files.member()), scratch);
      return Collections.max(
          List.of(logged, new EntryId(store.appliedTerm(), store.appliedIndex())));
    } catch (StoreOpenException | StorageException e) {
      if (StorageException.kindOf(e) != StorageException.Kind.CORRUPTION) {
        throw new IOException("cannot read the member's database", e);
      }
      return logged; // a damaged store's position is unknown
    } finally {
      FileOperations.deleteTree(scratch);
    }
  }

  /// Gives etcd the member's own state, provided that it is the only member.
  ///
  /// @return its revision
  public long toOwnState(LogOptions logOptions) throws IOException, DataDirectoryException {
    Path backup = files.dataDirectory().resolve("revert.db");
    if (!FileOperations.exists(files.revertRecord())) {
      new OfflineBackup(files.dataDirectory(), Optional.of(files.wal())).saveTo(backup, logOptions);
    } else if (!FileOperations.exists(backup)) {
      throw new DataDirectoryException("the member has already been reverted, or needs a backup");
    }
    int memberCount;
    try (BackupFile file = BackupFile.open(backup, DigestPolicy.IGNORED)) {
      memberCount = new EtcdDatabase(file).membership().getMembersCount();
    }
    if (memberCount > 1) {
      Files.delete(backup);
      throw new DataDirectoryException(
          "the cluster has %d members, which all need the same backup; stop them, and save one with"
                  .formatted(memberCount)
              + " 'kvorum snapshot save --data-dir' on the member that stopped last");
    }
    long revision = toBackup(backup);
    Files.delete(backup);
    return revision;
  }

  private LockedDirectory lock() throws IOException, DataDirectoryException {
    if (!FileOperations.isDirectory(files.member()) || !FileOperations.isDirectory(files.wal())) {
      throw notAMember();
    }
    files.checkNotShared();
    return LockedDirectory.lock(files.dataDirectory(), files.wal()).orElseThrow(this::notAMember);
  }

  private DataDirectoryException notAMember() {
    return new DataDirectoryException(
        "%s is not the data directory of a Kvorum member with its log in %s"
            .formatted(files.dataDirectory(), files.wal()));
  }

  /// Describes Kvorum's files, so that a backup can still be checked against them once they have
  /// been quarantined.
  private RevertRecord createRecord(StoreIdentity identity)
      throws IOException, DataDirectoryException {
    // A member other than the source is empty until its first snapshot arrives, but it may have
    // acknowledged entries under etcd. The backup must therefore cover the adopted log too.
    EntryId last =
        Collections.max(
            List.of(
                lastEntry(identity),
                AdoptionRecord.adoptedEntry(files.dataDirectory()).orElse(EntryId.NONE)));
    Incarnation incarnation = IncarnationFile.read(files.dataDirectory(), files.wal());
    return RevertRecord.newBuilder()
        .setClusterId(identity.clusterId())
        .setMemberId(identity.memberId().value())
        .setIncarnation(incarnation.isCommitted() ? incarnation.toString() : "")
        .setLastTerm(last.term())
        .setLastIndex(last.index())
        .setLogDirectory(relativeLogDirectory())
        .build();
  }

  private String relativeLogDirectory() throws IOException {
    return files.dataDirectory().toRealPath().relativize(files.wal().toRealPath()).toString();
  }

  private RevertRecord readRecord() throws IOException, DataDirectoryException {
    if (!FileOperations.exists(files.revertRecord())) {
      throw notAMember();
    }
    RevertRecord member = RevertRecord.parseFrom(Files.readAllBytes(files.revertRecord()));
    if (!member.getLogDirectory().equals(relativeLogDirectory())) {
      throw notAMember(); // only the real log directory shows whether etcd has used the database
    }
    return member;
  }

  private void checkBackup(EtcdDatabase backup, RevertRecord member)
      throws IOException, DataDirectoryException {
    boolean isListed =
        backup.membership().getMembersList().stream()
            .anyMatch(each -> each.getId() == member.getMemberId());
    if (!isListed
        || !(member.getIncarnation().isEmpty()
            || member.getIncarnation().equals(backup.incarnation()))) {
      throw new DataDirectoryException("the backup is not of this member's cluster");
    }
    EntryId last = new EntryId(member.getLastTerm(), member.getLastIndex());
    if (backup.appliedEntry().compareTo(last) < 0) {
      throw new DataDirectoryException(
          "the backup ends at entry %s, but this member has entries up to %s; stop all members, save"
                  .formatted(backup.appliedEntry(), last)
              + " a backup here with 'kvorum snapshot save --data-dir', and revert all with that");
    }
    if (files.revisionInPlace() > backup.file().latestRevision()) {
      throw new DataDirectoryException(
          "%s is at revision %d, and newer than the backup; mount the log volume that etcd has used with it, or restore that file with --skip-hash-check"
              .formatted(files.member().resolve("snap/db"), files.revisionInPlace()));
    }
    long requiredBytes = backup.file().bytes() + DiskBudget.CONVERSION_RESERVE_BYTES;
    long usableBytes = FileOperations.usableBytes(files.member());
    if (usableBytes < requiredBytes) {
      throw new DataDirectoryException(
          "no space left in %s: etcd requires %d bytes, but only %d are available"
              .formatted(files.dataDirectory(), requiredBytes, usableBytes));
    }
  }

  /// Deletes the WAL that an earlier run of this command wrote, if there is one, so that etcd
  /// cannot start while its other files are replaced.
  ///
  /// @throws DataDirectoryException if etcd has run on the directory since then
  private void removeUnusedWal() throws IOException, DataDirectoryException {
    List<Path> paths = files.walFilesInPlace();
    if (paths.isEmpty()) {
      if (!FileOperations.exists(files.wal().resolve(DataDirectory.ETCD_GUARD_FILE))) {
        throw notAMember(); // etcd has lost its WAL, so the database may be all that is left
      }
      return;
    }
    try (EtcdWal wal = EtcdWal.open(paths)) {
      if (wal.summary().recordCount() != EtcdExporter.WAL_RECORDS) {
        throw new DataDirectoryException(
            "etcd has used " + files.dataDirectory() + " since it was reverted");
      }
      files.createGuard();
      Files.delete(paths.getFirst());
      FileOperations.syncDirectory(files.wal());
    }
  }
}
