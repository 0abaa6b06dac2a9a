package io.kvorum.backup.adoption;

import com.google.protobuf.ByteString;
import io.kvorum.backup.EtcdDatabase;
import io.kvorum.common.FileOperations;
import io.kvorum.raft.EntryId;
import io.kvorum.replica.membership.MemberListJson;
import io.kvorum.replica.proto.peer.RevertRecord;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/// Writes the files of an etcd member that has just installed a backup as a snapshot.
final class EtcdExporter {
  /// The number of records in the WAL, until etcd appends to it.
  static final int WAL_RECORDS = 5;

  private EtcdExporter() {}

  /// Durably writes the files, of which the WAL is the last. There must be no WAL yet.
  static void export(EtcdDatabase backup, RevertRecord member, EtcdDirectory files)
      throws IOException {
    EntryId last = backup.appliedEntry();
    Membership membership = backup.membership();
    WireMessage roles = WireMessage.EMPTY;
    for (Member each : membership.getMembersList()) {
      roles = roles.with(each.getLearner() ? 2 : 1, each.getId());
    }

    Path snap = files.snap();
    files.clearSnap();
    EtcdDirectory.createDirectory(snap);
    backup.copyWithoutVersion(snap.resolve("db.part"));
    FileOperations.rename(snap.resolve("db.part"), snap.resolve("db"));
    EtcdDirectory.write(
        snap.resolve(EtcdDirectory.snapshotName(last)), v2Snapshot(last, roles, membership));

    WireMessage empty = WireMessage.EMPTY;
    WireMessage metadata = empty.with(1, member.getMemberId()).with(2, clusterId(member, last));
    WireMessage snapshot = empty.with(1, last.index()).with(2, last.term()).with(3, roles.encode());
    WireMessage state = empty.with(1, last.term()).with(3, last.index());
    EtcdDirectory.write(
        files.wal().resolve(EtcdWal.FIRST_FILE),
        WalRecord.encode(
            List.of(
                new WalRecord(WalRecord.CRC, ByteString.EMPTY),
                new WalRecord(WalRecord.METADATA, metadata.encode()),
                new WalRecord(WalRecord.SNAPSHOT, empty.with(1, 0).with(2, 0).encode()),
                new WalRecord(WalRecord.SNAPSHOT, snapshot.encode()),
                new WalRecord(WalRecord.STATE, state.encode()))));
  }

  /// Derives the ID from the backup, so that members with different backups reject each other.
  private static long clusterId(RevertRecord member, EntryId last) {
    ByteBuffer input = ByteBuffer.allocate(3 * Long.BYTES);
    input.putLong(member.getClusterId()).putLong(last.term()).putLong(last.index());
    return UUID.nameUUIDFromBytes(input.array()).getMostSignificantBits();
  }

  /// etcd 3.5 and 3.6 require a snapshot of their v2 store, which lists the members.
  private static ByteString v2Snapshot(EntryId last, WireMessage roles, Membership membership) {
    String members =
        directory("/0/members", membership.getMembersList().stream().map(EtcdExporter::member));
    String removed =
        directory(
            "/0/removed_members",
            membership.getRemovedList().stream()
                .map(id -> value("/0/removed_members/" + Long.toHexString(id), "")));
    String store =
        "{\"Root\":{\"Path\":\"/\",\"Children\":{%s,%s}}}"
            .formatted(directory("/0", Stream.of(members, removed)), directory("/1", Stream.of()));
    WireMessage metadata =
        WireMessage.EMPTY.with(1, roles.encode()).with(2, last.index()).with(3, last.term());
    ByteString snapshot =
        WireMessage.EMPTY
            .with(1, ByteString.copyFrom(store, StandardCharsets.UTF_8))
            .with(2, metadata.encode())
            .encode();
    CRC32C crc = new CRC32C();
    crc.update(snapshot.asReadOnlyByteBuffer());
    return WireMessage.EMPTY.with(1, crc.getValue()).with(2, snapshot).encode();
  }

  /// etcd reads different fields from each of the two values.
  private static String member(Member member) {
    String path = "/0/members/" + Long.toHexString(member.getId());
    Function<String, String> child = name -> value(path + name, MemberListJson.write(member));
    return directory(path, Stream.of("/attributes", "/raftAttributes").map(child));
  }

  private static String directory(String path, Stream<String> children) {
    return node(path, children.collect(Collectors.joining(",", "\"Children\":{", "}")));
  }

  private static String value(String path, String json) {
    return node(path, "\"Value\":\"" + json.replace("\\", "\\\\").replace("\"", "\\\"") + "\"");
  }

  private static String node(String path, String content) {
    return "\"%s\":{\"Path\":\"%s\",%s}"
        .formatted(path.substring(path.lastIndexOf('/') + 1), path, content);
  }
}
