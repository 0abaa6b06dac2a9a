package io.kvorum.adoption;

import io.kvorum.adoption.proto.EtcdRoles;
import io.kvorum.adoption.proto.WalState;
import io.kvorum.backup.EtcdDatabase;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proto.peer.RevertRecord;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.UUID;

/// Writes an etcd member's files from a backup: the database, a [V2Snapshot], and a WAL without
/// entries. To etcd, they look as if the member had just installed a snapshot at the backup's last
/// entry, so it keeps its member ID and its peers.
final class EtcdExporter {
  /// The number of records in an exported WAL: the checksum, the identity, the initial empty
  /// snapshot, the backup's snapshot, and the Raft state. Any more show that etcd has run on it.
  static final int WAL_RECORDS = 5;

  private EtcdExporter() {}

  /// Durably writes the files. The WAL comes last, because etcd can start as soon as it exists.
  /// There must be no WAL yet.
  static void export(EtcdDatabase backup, RevertRecord member, EtcdDirectory files)
      throws IOException {
    EntryId last = backup.appliedEntry();
    Membership membership = backup.membership();
    EtcdRoles.Builder roles = EtcdRoles.newBuilder();
    for (Member each : membership.getMembersList()) {
      if (each.getLearner()) {
        roles.addLearners(each.getId());
      } else {
        roles.addVoters(each.getId());
      }
    }

    Path snap = files.snap();
    files.clearSnap();
    PrivateFiles.createDirectoriesDurably(snap);
    backup.copyWithoutVersion(snap.resolve("db.part"));
    FileOperations.rename(snap.resolve("db.part"), snap.resolve("db"));
    new V2Snapshot(snap, last).write(membership, roles.build());

    WalEncoder wal = new WalEncoder(new MemberId(member.getMemberId()), clusterId(member, last));
    wal.addSnapshot(last, roles.build());
    wal.addState(WalState.newBuilder().setTerm(last.term()).setCommitIndex(last.index()));
    EtcdDirectory.write(files.wal().resolve(EtcdWal.FIRST_FILE), wal.bytes());
  }

  /// Returns etcd's new cluster ID. It is derived from the backup's last entry, so members that
  /// were reverted with different backups reject each other.
  private static long clusterId(RevertRecord member, EntryId last) {
    ByteBuffer input = ByteBuffer.allocate(3 * Long.BYTES);
    input.putLong(member.getClusterId()).putLong(last.term()).putLong(last.index());
    return UUID.nameUUIDFromBytes(input.array()).getMostSignificantBits();
  }
}
