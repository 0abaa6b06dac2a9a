package io.kvorum.adoption;

import io.kvorum.adoption.WalSummary.MembershipChange;
import io.kvorum.backup.BackupFile;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.backup.EtcdDatabase;
import io.kvorum.backup.StoreRestorer;
import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.EntryId;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.proto.peer.AdoptionReport;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.standby.FenceIds;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.ClusterMetaKey;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/// The state of a stopped etcd member: its database, and the entries in its WAL that the database
/// has not applied.
///
/// @param snap the directory with etcd's database and snapshots
record EtcdMember(Path snap, EtcdDatabase database, EtcdWal wal) implements AutoCloseable {
  /// The newest release of etcd whose files can be adopted.
  private static final ApiVersion LATEST_VERSION = new ApiVersion(3, 7);

  /// Opens the member's database, which is normally `snap/db`. If etcd was stopped while it
  /// installed a snapshot from its leader, that file is older than the snapshot in the WAL, and the
  /// database that the leader sent, `snap/INDEX.snap.db`, is opened instead. The caller closes
  /// `wal`.
  static EtcdMember open(Path snap, EtcdWal wal) throws IOException {
    EtcdMember member = openFile(snap, snap.resolve("db"), wal);
    long snapshotIndex = wal.summary().snapshot().id().index();
    try {
      if (member.database().appliedEntry().index() >= snapshotIndex) {
        return member;
      }
    } catch (IOException e) {
      member.close();
      throw e;
    }
    member.close();
    Path received = snap.resolve("%016x.snap.db".formatted(snapshotIndex));
    if (!FileOperations.exists(received)) {
      throw new IOException("the database is older than the snapshot at index " + snapshotIndex);
    }
    return openFile(snap, received, wal);
  }

  private static EtcdMember openFile(Path snap, Path file, EtcdWal wal) throws IOException {
    return new EtcdMember(snap, new EtcdDatabase(BackupFile.open(file, DigestPolicy.IGNORED)), wal);
  }

  /// Describes the member to its peers.
  ///
  /// @throws IOException if the files are of another version, or contradict each other
  AdoptionReport report() throws IOException {
    Optional<ApiVersion> version = database.version();
    if (database.appliedEntry().term() == 0) {
      throw new IOException("the database is empty, or was written by a release before etcd 3.5");
    }
    if (version.isPresent() && version.get().compareTo(LATEST_VERSION) > 0) {
      throw new IOException("the database was written by etcd " + version.get());
    }
    checkNotCorrupt(database.alarms());
    WalSummary log = wal.summary();
    EntryId last = lastEntry();
    return AdoptionReport.newBuilder()
        .setClusterId(log.clusterId())
        .setMemberId(log.memberId())
        .setLastTerm(last.term())
        .setLastIndex(last.index())
        .setAppliedIndex(database.appliedEntry().index())
        .setRevision(database.file().latestRevision())
        .setMembership(EtcdMembership.read(database, log, snap))
        .setMembershipChangeIndex(
            log.membershipChanges().stream().mapToLong(MembershipChange::index).max().orElse(0))
        .build();
  }

  /// Returns the member's last entry. That is usually the last one in the WAL, but etcd applies
  /// committed entries while it is still writing them, so the database can be ahead.
  ///
  /// @throws IOException if the WAL does not continue from the entry that the database has applied
  EntryId lastEntry() throws IOException {
    WalSummary log = wal.summary();
    EntryId applied = database.appliedEntry();
    if (log.last().index() < applied.index() && log.last().term() <= applied.term()) {
      return applied;
    }
    if (!log.contains(applied) && log.firstIndex() != applied.index() + 1) {
      throw new IOException(
          "the database is at entry %s, but the WAL, which ends at %s, does not have that entry"
              .formatted(applied, log.last()));
    }
    return log.last();
  }

  private static void checkNotCorrupt(Alarms alarms) throws IOException {
    if (FenceIds.isFenced(alarms)) {
      throw new IOException(
          "a standby has fenced it with a CORRUPT alarm; if that standby was promoted, this data is out of date, and must not take writes again");
    }
    if (alarms.isActive(AlarmType.CORRUPT)) {
      throw new IOException("the CORRUPT alarm is active");
    }
  }

  /// Creates a store that has applied the whole log, and returns its revision.
  ///
  /// @param beforeReplay receives the store while it has only the contents of the database
  /// @param keySizes receives the size of each key in the database
  long convert(
      Path directory,
      StoreOptions options,
      Membership membership,
      long minLeaseTtlSeconds,
      Consumer<MvccStore> beforeReplay,
      IntConsumer keySizes)
      throws IOException {
    BackupFile file = database.file();
    EntryId applied = database.appliedEntry();
    EntryId last = lastEntry();
    var revisions = new StoreRestorer.Revisions(file.compactedRevision(), file.latestRevision());
    try (MvccStore store =
        StoreRestorer.create(
            directory, options, file, revisions, applied.index(), bytes -> {}, keySizes)) {
      ApplyBatch batch = store.newBatch();
      batch.putMeta(ClusterMetaKey.MEMBERSHIP.key(), membership.toByteString());
      batch.putMeta(ClusterMetaKey.ALARMS.key(), database.alarms().encode());
      for (LeaseRecord lease : store.leases()) {
        // Reset each lease to its full TTL, because its owner cannot renew it during the switch.
        if (lease.remainingMillis() > 0) {
          batch.putLease(new LeaseRecord(lease.id(), lease.ttlSeconds(), 0, lease.generation()));
        }
      }
      batch.commit(applied.index(), applied.term());
      beforeReplay.accept(store);
      wal.forEachEntryAfter(applied.index(), new TailReplayer(store, minLeaseTtlSeconds));
      store.newBatch().commit(last.index(), last.term());
      checkNotCorrupt(ClusterState.load(store::meta).alarms());
      return store.currentRevision();
    }
  }

  @Override
  public void close() throws IOException {
    database.file().close();
  }
}
